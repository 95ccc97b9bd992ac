package transactions

import (
	"slices"
	"testing"

	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/block"
	"kafsck/replica/headers"
	"kafsck/replica/walk"
	"kafsck/replica/watch"
)

func TestWatcher(t *testing.T) {
	p := partition(t, `topic t-0 ; segment 0 ; batch pid=1 pepoch=0 seq=0 txn ; batch pid=2 pepoch=0 seq=0 txn
segment 2 ; marker commit pid=1 pepoch=0
segment 3 ; batch pid=3 pepoch=0 seq=0 txn ; marker abort pid=2 pepoch=0`)
	type outcome struct {
		producer, first, marker int64
		state                   State
	}
	for name, c := range map[string]struct {
		skip []logdir.UnreadRange
		want []outcome
	}{
		"full": {want: []outcome{{1, 0, 2, Committed}, {2, 1, 4, Aborted}, {3, 3, -1, Open}}},
		// Producer 1 must not appear to hang because its marker was skipped.
		"quick": {[]logdir.UnreadRange{{Segment: 1, Length: p.Segments[1].Log.Size, From: 2, To: 3}}, []outcome{{2, -1, 4, Aborted}, {3, 3, -1, Open}}},
	} {
		var sum Tally
		var got []outcome
		add := func(x *Transaction) bool {
			got = append(got, outcome{x.ProducerID, x.First, x.Marker, x.State})
			return true
		}
		watcher := NewWatcher(&watch.Log{Partition: p, Segments: p.Segments, OwnsDirectory: true}, &sum, add)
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

func partition(t *testing.T, spec string) *logdir.Partition {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(logtest.FS(t, "broker 1\n"+spec)), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return slices.Collect(c.AllPartitions())[0]
}
