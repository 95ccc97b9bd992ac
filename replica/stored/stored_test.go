package stored

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"
	"testing/fstest"

	"kafsck/batch"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica"
)

func discover(t *testing.T, tree fstest.MapFS) *logdir.Case {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(tree), "copies", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestEndsAgreeWithAFullRead compares the ends of files that brokers wrote with a pass over all batches.
func TestEndsAgreeWithAFullRead(t *testing.T) {
	segments, open := 0, 0
	for _, recording := range []string{"transactions", "compaction", "old-formats"} {
		for dir := range discover(t, fixture.Tree(t, recording)).AllPartitions() {
			sources, err := replica.View(dir)
			if err != nil {
				t.Fatal(err)
			}
			full, err := replica.Read(t.Context(), sources[0], replica.Options{Transactions: true})
			if err != nil {
				t.Fatal(err)
			}
			l, err := Read(t.Context(), dir, dir.LogDir.CleanShutdown)
			if err == nil {
				err = l.ReadTransactions(t.Context())
			}
			if err != nil {
				t.Fatal(err)
			}
			for i, s := range l.Segments {
				if segments++; l.Files[i].TimeIndex != nil && s.MaxTimestamp != full.SegmentTime(i) {
					t.Errorf("%s: segment %d is dated %d, its batches %d", dir.Dir, s.Base, s.MaxTimestamp, full.SegmentTime(i))
				}
			}
			want := int64(-1)
			if first := full.FirstUnstableOffset(); first < l.Segments[len(l.Segments)-1].Base {
				want, open = first, open+1
			}
			if l.LogEnd != full.LogEndOffset || l.OpenTransaction != want {
				t.Errorf("%s: end %d and transaction %d, want %d and %d", dir.Dir, l.LogEnd, l.OpenTransaction, full.LogEndOffset, want)
			}
		}
	}
	if segments < 100 || open == 0 {
		t.Errorf("only %d segments and %d open transactions were compared", segments, open)
	}
}

func TestLastEntryOfPreallocatedIndexes(t *testing.T) {
	const width = 8
	for _, count := range []int{1, 511, 512, 513, 5000} {
		for _, used := range []int{0, 1, 2, 511, 512, 513, 1024, 2500, 4487, 4488, 4489, 4999, 5000} {
			if used > count {
				continue
			}
			data := make([]byte, count*width)
			for i := range used {
				binary.BigEndian.PutUint64(data[i*width:], uint64(i+1))
			}
			c := discover(t, fstest.MapFS{"t-0/00000000000000000000.log": {}, "t-0/00000000000000000000.index": {Data: data}})
			entry, unused, err := lastEntry(c.Brokers[0].Dirs[0].Partitions[0].Segments[0].Index, width, nil)
			if want := data[max(used-1, 0)*width : used*width]; err != nil || !bytes.Equal(entry, want) || unused != int64(count-used)*width {
				t.Errorf("%d of %d entries: got %x and %d unused bytes, %v", used, count, entry, unused, err)
			}
		}
	}
}

// After a power cut the indexes of the active segment can be empty. The skipped bytes are zeroed here, so a read of them
// would end the log early.
func TestCollectDoesNotReadWhatAQuickReadSkipped(t *testing.T) {
	const name = "00000000000000000000"
	data := slices.Clone(fixture.Tree(t, "unclean-election")["stage-b/broker-1/unclean-demo-0/"+name+".log"].Data)
	var starts []int64
	var last batch.Header
	for at := int64(0); at < int64(len(data)); at += last.Size() {
		var err error
		if last, err = batch.ParseHeader(data[at:]); err != nil {
			t.Fatal(err)
		}
		starts = append(starts, at)
	}
	skipped := logdir.UnreadRange{File: name + ".log", Position: starts[1], Length: starts[len(starts)-1] - starts[1]}
	clear(data[skipped.Position:skipped.End()])
	c := discover(t, fstest.MapFS{"t-0/" + name + ".log": {Data: data}, "t-0/" + name + ".index": {}, "t-0/" + name + ".timeindex": {}})
	got, err := Collect(t.Context(), c.Brokers[0].Dirs[0].Partitions[0], []logdir.UnreadRange{skipped})
	if err != nil || got.End != last.NextOffset() || got.Segments[0][2] != last.MaxTimestamp {
		t.Errorf("got %+v and %v, want the end %d and the time %d", got, err, last.NextOffset(), last.MaxTimestamp)
	}
}
