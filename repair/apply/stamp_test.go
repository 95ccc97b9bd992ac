package apply

import (
	"bytes"
	"encoding/binary"
	"path"
	"slices"
	"testing"

	"kafsck/internal/testing/fixture"
	"kafsck/repair"
)

// withEpoch returns a log in which every batch of format 2 has a leader epoch.
func withEpoch(log []byte, epoch uint32) []byte {
	log = slices.Clone(log)
	for _, b := range split(log) {
		if b[16] >= 2 {
			binary.BigEndian.PutUint32(b[12:], epoch)
		}
	}
	return log
}

// TestStampInAnyChunks reads a log that has all three message formats in chunks of many sizes, so that a chunk ends
// at every byte of some header.
func TestStampInAnyChunks(t *testing.T) {
	t.Parallel()
	byMagic := map[byte][]byte{}
	for name, f := range fixture.Tree(t, "old-formats") {
		if batches := split(f.Data); path.Ext(name) == ".log" && len(batches) > 2 && len(batches[0]) > 16 {
			byMagic[batches[0][16]] = slices.Concat(batches[:2]...)
		}
	}
	if len(byMagic[0]) == 0 || len(byMagic[1]) == 0 || len(byMagic[2]) == 0 {
		t.Fatal("the recording lacks a message format")
	}
	log := slices.Concat(byMagic[2], byMagic[0], byMagic[1], byMagic[2])
	const epoch = 0x01020304
	want := withEpoch(log, epoch)
	for size := 1; size < 100; size++ {
		s := newStamper(&repair.Edit{LeaderEpoch: new(int32(epoch)), Pieces: []repair.Piece{{Length: int64(len(log))}}})
		got := slices.Clone(log)
		for at := 0; at < len(got); at += size {
			must(t, s.stamp(bytes.NewReader(log), got[at:min(at+size, len(got))], int64(at)))
		}
		if !bytes.Equal(got, want) {
			t.Fatalf("chunks of %d bytes give another result", size)
		}
	}
}
