package transactions

import (
	"maps"
	"slices"

	"kafsck/internal/lists"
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
		open, _, err := w.openIn(f)
		if err != nil {
			return err
		}
		for _, e := range open {
			if e.CurrentTxnFirstOffset >= base || w.open[e.ProducerID] != nil || w.full() {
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

// forgetEndedBelowStart removes the transactions that have lost their marker, but cannot block a consumer. Kafka replays no batch
// below the log start (UnifiedLog.rebuildProducerState), so it has such a transaction open only if its newest snapshot says so.
func (w *Watcher) forgetEndedBelowStart() error {
	l := w.log
	snapshots := lists.Filter(l.Snapshots(), func(f *logdir.File) bool { return f.BaseOffset <= w.next })
	if len(snapshots) == 0 || !l.OwnsDirectory {
		return nil
	}
	newest := lists.Last(snapshots)
	below := min(l.CheckpointedStart, newest.BaseOffset)
	ended := maps.Clone(w.open)
	maps.DeleteFunc(ended, func(_ int64, t *Transaction) bool {
		w.noteInterruptions(t)
		// A marker that was never written is missing on the other replicas too, whose snapshots can differ.
		mayHaveHadMarker := t.Gap || t.Damaged
		return !mayHaveHadMarker || t.FromSnapshot || t.Last >= below
	})
	if len(ended) == 0 {
		return nil
	}
	open, isValid, err := w.openIn(newest)
	if !isValid {
		return err
	}
	for _, e := range open {
		delete(ended, e.ProducerID)
	}
	for id := range ended {
		delete(w.open, id)
	}
	return nil
}

// openIn returns the producers that have an open transaction in a snapshot. Kafka deletes a snapshot that is not valid.
func (w *Watcher) openIn(f *logdir.File) (open []segment.ProducerEntry, isValid bool, err error) {
	var snap *segment.ProducerSnapshot
	err = readfile.With(f, func(r rofs.File) error {
		var err error
		snap, err = segment.WalkSnapshot(r, f.Size, func(e segment.ProducerEntry) {
			if e.CurrentTxnFirstOffset >= 0 {
				open = append(open, e)
			}
		})
		return err
	})
	if err != nil {
		return nil, false, err
	}
	if snap.Problem == nil {
		return open, true, nil
	}
	if snap.Problem.Limit() {
		w.log.SkipCheck(f.Path, watch.SnapshotTooLarge(snap.Problem))
	}
	return nil, false, nil
}
