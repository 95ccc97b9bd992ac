package tests

import (
	"slices"
	"testing"

	"kafsck/logdir"
	"kafsck/replica/internal/block"
	"kafsck/replica/internal/headers"
	"kafsck/replica/internal/transactions"
	"kafsck/replica/internal/walk"
	"kafsck/replica/internal/watch"
)

func TestWatcher(t *testing.T) {
	p := partition(t, `topic t-0 ; segment 0 ; batch pid=1 pepoch=0 seq=0 txn ; batch pid=2 pepoch=0 seq=0 txn
segment 2 ; marker commit pid=1 pepoch=0
segment 3 ; batch pid=3 pepoch=0 seq=0 txn ; marker abort pid=2 pepoch=0`)
	type outcome struct {
		producer, first, marker int64
		state                   transactions.State
	}
	for name, c := range map[string]struct {
		skip []logdir.UnreadRange
		want []outcome
	}{
		"full": {want: []outcome{{1, 0, 2, transactions.Committed}, {2, 1, 4, transactions.Aborted}, {3, 3, -1, transactions.Open}}},
		// Producer 1 must not appear to hang because its marker was skipped.
		"quick": {[]logdir.UnreadRange{{Segment: 1, Length: p.Segments[1].Log.Size, From: 2, To: 3}}, []outcome{{2, -1, 4, transactions.Aborted}, {3, 3, -1, transactions.Open}}},
	} {
		var sum transactions.Tally
		var got []outcome
		add := func(x *transactions.Transaction) bool {
			got = append(got, outcome{x.ProducerID, x.First, x.Marker, x.State})
			return true
		}
		watcher := transactions.NewWatcher(&watch.Log{Partition: p, Segments: p.Segments, OwnsDirectory: true}, &sum, add)
		w := walk.Walker{Segments: p.Segments, Corrector: &headers.Corrector{Segments: p.Segments}, Watchers: []watch.Watcher{watcher}, Skip: c.skip}
		err := w.Run(walk.SegmentStart(0), func(*block.Block) bool { return true })
		for i := range sum.Open {
			add(&sum.Open[i])
		}
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, %v", name, got, err)
		}
	}
}
