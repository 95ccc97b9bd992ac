package transactions

import (
	"slices"

	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/readfile"
	"kafsck/replica/watch"
	"kafsck/segment"
)

// loadEarlierTransactions finds transactions that began before the first segment, because retention deletes
// segments regardless of open transactions. It reads two producer snapshots. The oldest lists all such
// transactions, but a broker restart may have deleted it. The newest lists those that were still open at its
// offset.
func (w *Watcher) loadEarlierTransactions() error {
	l := w.log
	base := l.Segments[0].BaseOffset
	if base == 0 || !l.OwnsDirectory {
		return nil
	}
	list := slices.DeleteFunc(l.Snapshots(), func(f *logdir.File) bool { return f.BaseOffset < base })
	for i, f := range list {
		if i > 0 && i < len(list)-1 {
			continue
		}
		var snap *segment.ProducerSnapshot
		var open []segment.ProducerEntry
		err := readfile.With(f, func(r rofs.File) error {
			var err error
			snap, err = segment.WalkSnapshot(r, f.Size, func(e segment.ProducerEntry) {
				if first := e.CurrentTxnFirstOffset; first >= 0 && first < base {
					open = append(open, e)
				}
			})
			return err
		})
		if err != nil {
			return err
		}
		if snap.Problem != nil {
			if snap.Problem.Limit() {
				l.SkipCheck(f.Path, watch.SnapshotTooLarge(snap.Problem))
			}
			continue // Kafka deletes a malformed snapshot
		}
		for _, e := range open {
			if w.open[e.ProducerID] != nil || w.full() {
				continue
			}
			t := &Transaction{ProducerID: e.ProducerID, ProducerEpoch: e.ProducerEpoch, FirstEpoch: e.ProducerEpoch, State: Open,
				First: e.CurrentTxnFirstOffset, Last: -1, Marker: -1, FromSnapshot: true, MarkerEpoch: -1, CoordinatorEpoch: e.CoordinatorEpoch, CoordinatorBefore: e.CoordinatorEpoch,
				FirstMs: -1, LastMs: e.Timestamp, MarkerMs: -1, BeforeMs: -1, AfterMs: -1, Emptied: -1, Segment: -1, Position: -1}
			if e.HasBatch() {
				t.Last = e.LastOffset
			}
			w.open[e.ProducerID] = t
			w.awaitMarker(t)
		}
	}
	return nil
}
