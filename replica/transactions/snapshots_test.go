package transactions

import (
	"fmt"
	"testing"

	"kafsck/replica/block"
	"kafsck/replica/headers"
	"kafsck/replica/walk"
	"kafsck/replica/watch"
	"kafsck/segment"
)

func TestOnlyASnapshotKeepsATransactionOpenBelowTheLogStart(t *testing.T) {
	// Producers 1 and 2 have lost their markers, at offsets 2 and 3. Producer 3 has never had one.
	const log = `topic t-0 ; segment 0 ; batch pid=1 pepoch=0 seq=0 txn ; batch pid=2 pepoch=0 seq=0 txn
segment 4 ; batch base=4 pid=3 pepoch=0 seq=0 txn`
	valid := segment.AppendSnapshot(nil, []segment.ProducerEntry{{ProducerID: 1, CurrentTxnFirstOffset: -1}, {ProducerID: 2, CurrentTxnFirstOffset: 1}})
	for name, c := range map[string]struct {
		logStart, snapshotOffset int64
		snapshot                 []byte
		want                     string
	}{
		"the snapshot has one open":     {5, 5, valid, "[2 3]"},
		"above the log start":           {0, 5, valid, "[1 2 3]"},
		"a snapshot above the log end":  {4, 6, valid, "[1 2 3]"},
		"a snapshot before the batches": {4, 0, segment.AppendSnapshot(nil, nil), "[1 2 3]"},
		"a damaged snapshot":            {4, 5, valid[:len(valid)-1], "[1 2 3]"},
	} {
		p := partition(t, fmt.Sprintf("%s\nfile %020d.snapshot hex=%x", log, c.snapshotOffset, c.snapshot))
		segments := p.Segments[:2]
		var sum Tally
		watcher := NewWatcher(&watch.Log{Partition: p, Segments: segments, OwnsDirectory: true, CheckpointedStart: c.logStart}, &sum, nil)
		w := walk.Walker{Segments: segments, Corrector: &headers.Corrector{Segments: segments}, Watchers: []watch.Watcher{watcher}}
		err := w.Run(walk.SegmentStart(0), func(*block.Block) bool { return true })
		var producers []int64
		for _, x := range sum.Open {
			producers = append(producers, x.ProducerID)
		}
		if got := fmt.Sprint(producers); err != nil || got != c.want {
			t.Errorf("%s: got the open transactions of %s, want %s: %v", name, got, c.want, err)
		}
	}
}
