package producers

import (
	"math"

	"kafsck/batch"
	"kafsck/internal/budget"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/txnindex"
	"kafsck/replica/watch"
)

// Watcher rebuilds the producer state during a walk, and compares the .snapshot and .txnindex files with it.
type Watcher struct {
	*watch.Log
	state       *Producers
	floor       int64 // the checkpointed log start offset; Kafka's recovery ignores batches below it
	seg         int
	prevEnd     int64            // position after the last batch of the segment
	afterDamage bool             // unreadable bytes directly precede the current batch
	damaged     bool             // the log has unreadable bytes somewhere before the current batch
	held        *anomaly.Anomaly // postponed until the next batch confirms the offset that it refers to

	txns  txnindex.Cursor
	snaps snapshotQueue

	txnsBad   int // wrong entries in the current .txnindex
	txnsStale int // its entries beyond the log end

	later     []laterStart
	nextLater int64 // the lowest offset in later, or math.MaxInt64
}

// NewWatcher returns a watcher that adds what it finds to l.Anomalies. Close must be called after the walk.
func NewWatcher(l *watch.Log) *Watcher {
	w := &Watcher{Log: l, state: newProducers(), floor: l.CheckpointedStart, nextLater: math.MaxInt64}
	w.snaps.collect(l)
	w.state.share = budget.PerJob(manyProducers)
	return w
}

// State returns the producer state after the batches seen so far.
func (w *Watcher) State() *Producers { return w.state }

// Count returns the number of producers in State.
func (w *Watcher) Count() int { return w.state.table.count }

// Close releases the lock on largeState if this log holds it, so that another log with many
// producers can be read.
func (w *Watcher) Close() { w.state.unlockLargeState() }

// Begin implements watch.Watcher.
func (w *Watcher) Begin(seg int) error {
	w.seg, w.prevEnd = seg, 0
	if w.state.Overflow {
		return nil
	}
	return w.beginTxns(w.Segments[seg])
}

// Message implements watch.Watcher.
func (w *Watcher) Message(position, size int64, h *batch.LegacyHeader) error {
	w.prevEnd = position + size
	base := h.Offset
	if h.Codec() != batch.None && w.state.First >= 0 {
		base = min(base, w.state.Next)
	}
	w.advance(base, h.Offset, true)
	return nil
}

// advance records the offsets of a batch, and notes if the log's first batch starts after its segment does.
func (w *Watcher) advance(base, last int64, hasAllRecords bool) {
	if w.state.First < 0 && base > w.Segments[0].BaseOffset {
		w.state.Complete = false
	}
	w.state.advance(base, last, hasAllRecords)
}

// Batch implements watch.Watcher.
func (w *Watcher) Batch(position int64, h *batch.Header, raw []byte) error {
	state := w.state
	if w.afterDamage = position != w.prevEnd; w.afterDamage {
		w.damaged = true
		state.breaks++
	}
	w.prevEnd = position + h.Size()
	last := block.LastOffset(h)
	if w.held != nil {
		w.reportHeld(h.BaseOffset)
	}
	if last >= w.snaps.at {
		if err := w.snaps.checkUpTo(w, last); err != nil {
			return err
		}
	}
	w.advance(h.BaseOffset, last, int64(h.RecordCount) == int64(h.LastOffsetDelta)+1)
	if last >= w.nextLater {
		w.checkLaterStarts(h, last)
	}
	if h.ProducerID >= 0 {
		if p := state.producer(h.ProducerID); p == nil {
			// The .txnindex cannot be checked once a producer is untracked.
			w.txns.Stop()
			w.later, w.nextLater = nil, math.MaxInt64
			return nil
		} else if !h.Attributes.Control() {
			w.checkSequence(p, position, h)
			state.applyData(p, h)
		} else if c, timestamp, ok := watch.Marker(h, raw); ok {
			w.checkMarker(p, position, h, &c)
			done := state.applyMarker(p, h, &c, timestamp)
			if done.aborted {
				return w.checkTxns(h, last, &done)
			}
		} else if h.RecordCount == 0 { // the cleaner emptied this control batch, so its type is unknown
			if err := w.skipTxns(h, last); err != nil {
				return err
			}
		} else if raw != nil {
			w.reportInvalidMarker(position, h, raw)
		}
	}
	if last >= w.txns.At {
		return w.checkTxns(h, last, nil)
	}
	return nil
}

// End implements watch.Watcher.
func (w *Watcher) End(seg int) error {
	if w.prevEnd < w.Segments[seg].Log.Size {
		w.state.Complete, w.damaged = false, true // the segment ends with unreadable bytes
		w.state.breaks++
	}
	if w.held != nil {
		w.reportHeld(math.MaxInt64)
	}
	w.endLater()
	if err := w.endTxns(); err != nil {
		return err
	}
	if seg == len(w.Segments)-1 {
		w.reportOverflow()
		return w.snaps.checkRest(w)
	}
	return nil
}

// newAnomaly returns an anomaly in the current segment, with unknown offsets.
func (w *Watcher) newAnomaly(kind anomaly.Kind) anomaly.Anomaly {
	return anomaly.Anomaly{Kind: kind, Segment: w.seg, From: -1, To: -1, Epoch: -1}
}

// NextNeeded implements watch.BulkWatcher.
func (w *Watcher) NextNeeded(next int64) (position, offset int64) {
	if w.state.First < 0 || w.state.Next != next {
		return 0, 0
	}
	return math.MaxInt64, min(w.snaps.at, w.txns.At)
}

// Bulk implements watch.BulkWatcher.
func (w *Watcher) Bulk(x *watch.Bulk) {
	w.afterDamage, w.prevEnd = false, x.End
	w.state.Next = x.Next
}

// Skip implements watch.Watcher. Any producer may have written in the skipped bytes, so all are forgotten.
// The .txnindex entries and snapshots for those offsets are not checked, except for the newest snapshot,
// which is the one that a broker loads.
func (w *Watcher) Skip(u *logdir.UnreadRange) error {
	if w.held != nil {
		w.reportHeld(u.From)
	}
	s := w.state
	s.table, s.last, s.ongoing, s.head, s.opened = producerTable{}, nil, nil, 0, 0
	s.Complete, s.Next = false, u.To
	w.damaged, w.later, w.nextLater = true, nil, math.MaxInt64
	for q := &w.snaps; len(q.list) > 1 && q.at <= u.To; q.next() {
		q.list = q.list[1:]
	}
	if u.Segment != w.seg {
		return nil
	}
	w.prevEnd = u.End()
	for w.txns.OK && w.txns.At < u.To {
		if err := w.nextTxn(); err != nil {
			return err
		}
	}
	return nil
}
