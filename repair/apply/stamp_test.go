package apply

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"path"
	"slices"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/repair/plan"
)

// stamped returns a log in which every batch of format 2 has a stamp, and a CRC that was computed from all its bytes.
func stamped(log []byte, s plan.Stamp) []byte {
	be := binary.BigEndian
	log = slices.Clone(log)
	for _, b := range split(log) {
		if b[16] < 2 {
			continue
		}
		if id := int64(be.Uint64(b[43:])); id >= 0 {
			be.PutUint64(b[43:], uint64(id+s.AddToProducerID))
		}
		be.PutUint32(b[12:], uint32(s.LeaderEpoch))
		be.PutUint32(b[17:], crc32.Checksum(b[21:], crc32.MakeTable(crc32.Castagnoli)))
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
	log := slices.Concat(byMagic[2], byMagic[0], byMagic[1], joinedLog(t, unpackStage(t, "way-back", "stray/stray/broker-1"), "orders-0.*"), byMagic[0])
	stamp := plan.Stamp{LeaderEpoch: 0x01020304, AddToProducerID: 1<<40 + 255}
	want := stamped(log, stamp)
	for size := 1; size < 100; size++ {
		s := newStamper(&stamp, plan.Piece{Length: int64(len(log))})
		got := slices.Clone(log)
		for at := 0; at < len(got); at += size {
			must(t, s.stamp(bytes.NewReader(log), got[at:min(at+size, len(got))], int64(at)))
		}
		if !bytes.Equal(got, want) {
			t.Fatalf("chunks of %d bytes give another result", size)
		}
	}
}
