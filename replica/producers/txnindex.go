package producers

import (
	"fmt"
	"math"
	"slices"

	"github.com/dustin/go-humanize"

	"kafsck/batch"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/watch"
	"kafsck/segment"
)

// beginTxns opens a segment's .txnindex and loads its first entry.
func (w *Watcher) beginTxns(s *logdir.Segment) error {
	w.txns.Open(s.TxnIndex, s.BaseOffset)
	w.txnsBad, w.txnsStale = 0, 0
	if f := s.TxnIndex; f != nil {
		if n := f.Size % segment.TxnEntrySize; n > 0 {
			a := w.newAnomaly(anomaly.TxnIndexMalformed)
			a.File, a.Position, a.Length = f, f.Size-n, n
			a.Want, a.Got, a.Detail = fmt.Sprintf("a multiple of %d bytes", segment.TxnEntrySize), humanize.Comma(f.Size)+" bytes", "the last entry is incomplete, and Kafka ignores it"
			w.Anomalies.Add(a)
		}
	}
	return w.nextTxn()
}

// nextTxn moves to the next well-formed entry, and reports the malformed ones that it passes.
func (w *Watcher) nextTxn() error {
	c := &w.txns
	for {
		ok, err := c.Take()
		if err != nil || !ok {
			return err
		}
		t := &c.Entry
		var want, got, why string
		switch {
		case t.Refused():
			want, got, why = "version 0", fmt.Sprintf("version 0x%04x", uint16(t.Version)), "Kafka fails on this entry and does not read the rest of the file"
		case t.LastOffset < c.Base:
			want, got, why = fmt.Sprintf("last offset %d or above, the base offset of the segment", c.Base), fmt.Sprint(t.LastOffset), "the entry refers to an offset before this segment, so Kafka recovers the segment"
		case t.LastOffset <= c.Accepted:
			want, got, why = fmt.Sprintf("a last offset above the previous entry's %d", c.Accepted), fmt.Sprint(t.LastOffset), "the entries are out of order"
		case t.FirstOffset > t.LastOffset:
			want, got, why = fmt.Sprintf("a first offset of at most %d, the entry's last offset", t.LastOffset), fmt.Sprint(t.FirstOffset), "the transaction ends before it begins"
		case t.Version != 0:
			c.Accepted = t.LastOffset
			w.badTxn(anomaly.TxnIndexMalformed, "version 0", fmt.Sprintf("version 0x%04x", uint16(t.Version)), "Kafka 4.4 fails on this entry, but earlier releases accept it")
			return nil
		default:
			c.Accepted = t.LastOffset
			return nil
		}
		w.badTxn(anomaly.TxnIndexMalformed, want, got, why)
		if t.Refused() {
			c.Stop()
			return nil
		}
	}
}

// txnAnomaly returns an anomaly that is located at the current .txnindex entry.
func (w *Watcher) txnAnomaly(kind anomaly.Kind, want, got, why string) anomaly.Anomaly {
	c := &w.txns
	a := w.newAnomaly(kind)
	a.File, a.Position, a.Length = c.File, c.Entry.Pos(), segment.TxnEntrySize
	a.From, a.To = c.Entry.FirstOffset, block.AddOffset(c.Entry.LastOffset, 1)
	a.Want, a.Got, a.Detail = want, got, why
	return a
}

// badTxn reports the current .txnindex entry as wrong.
func (w *Watcher) badTxn(kind anomaly.Kind, want, got, why string) {
	c := &w.txns
	w.Anomalies.Add(w.txnAnomaly(kind, want, got, why))
	if w.txnsBad++; w.txnsBad == watch.MaxBadEntries {
		w.NotCompared(w.seg, c.File, c.Entry.Pos(), fmt.Sprintf("the check stopped after %d wrong entries", watch.MaxBadEntries))
		c.Stop()
	}
}

// checkTxns checks the .txnindex entries up to the last offset of a batch. If the batch is an ABORT marker, done
// is the transaction that it aborted. Otherwise done is nil.
func (w *Watcher) checkTxns(h *batch.Header, last int64, done *completed) error {
	c := &w.txns
	for c.OK && c.At <= last {
		t := &c.Entry
		switch {
		case done != nil && t.LastOffset == h.BaseOffset && t.ProducerID == h.ProducerID:
			w.compareTxn(h, done)
			done = nil
		case w.state.wentBackwards:
		case h.BaseOffset <= t.LastOffset:
			w.badTxn(anomaly.TxnIndexMismatch, fmt.Sprintf("an ABORT marker of producer %d at offset %d", t.ProducerID, t.LastOffset), describe(h), "the log has no such marker")
		case w.state.Complete: // the log has no gaps, yet no batch has the marker's offset
			w.badTxn(anomaly.TxnIndexMismatch, fmt.Sprintf("an ABORT marker of producer %d at offset %d", t.ProducerID, t.LastOffset), "no batch there", "the log has no such marker")
		case !w.afterDamage:
			w.reportLostMarker()
		}
		if err := w.nextTxn(); err != nil {
			return err
		}
	}
	if done == nil || done.firstRecords < 0 || c.Stopped || w.state.wentBackwards {
		// An aborted transaction needs no entry if it has no records in this log. Either it wrote none, or the
		// cleaner removed them together with the entry.
		return nil
	}
	// Nor does one whose records were all deleted before its marker came, because a restart forgets it.
	if start := w.CheckpointedStart; 0 <= done.last && done.last < start && start < h.BaseOffset {
		return nil
	}
	kind := anomaly.TxnIndexMismatch
	if !c.OK && !w.Closed(w.seg) {
		kind = anomaly.TxnIndexBehind
	}
	a := w.newAnomaly(kind)
	a.File, a.From, a.To = c.File, done.first, block.AddOffset(h.BaseOffset, 1)
	if c.File != nil {
		a.Position = c.Read * segment.TxnEntrySize
		if c.OK {
			a.Position = c.Entry.Pos()
		}
	}
	a.Want, a.Got, a.Detail = fmt.Sprintf("an entry for the transaction of producer %d that began at offset %d and was aborted at %d", h.ProducerID, done.first, h.BaseOffset), "none", "an aborted transaction has no entry"
	w.held = &a
	return nil
}

// reportHeld reports the anomaly that was postponed at a marker. next is the base offset of the following
// batch. If next shows that the marker's own offset is wrong, nothing is reported.
func (w *Watcher) reportHeld(next int64) {
	if next >= w.held.To {
		w.Anomalies.Add(*w.held)
	}
	w.held = nil
}

// reportLostMarker handles an entry whose marker would lie in a gap. That is an anomaly only if records of the
// transaction remain.
func (w *Watcher) reportLostMarker() {
	t := &w.txns.Entry
	p := w.state.Get(t.ProducerID)
	if p == nil || !p.open() || p.TxnFirstRecords < t.FirstOffset || p.TxnFirstRecords > t.LastOffset {
		return
	}
	w.badTxn(anomaly.TxnDataWithoutMarker, fmt.Sprintf("an ABORT marker of producer %d at offset %d, because records of its transaction remain", t.ProducerID, t.LastOffset),
		fmt.Sprintf("records from offset %d, no marker", p.TxnFirstRecords), "the ABORT marker is missing from the log")
}

func describe(h *batch.Header) string {
	kind := "a batch of records"
	if h.Attributes.Control() {
		kind = "a control batch"
	}
	if h.ProducerID < 0 {
		return fmt.Sprintf("%s at offset %d without producer id", kind, h.BaseOffset)
	}
	return fmt.Sprintf("%s of producer %d at offset %d that is not an ABORT marker", kind, h.ProducerID, h.BaseOffset)
}

// compareTxn compares the current .txnindex entry with the transaction that its marker aborted.
func (w *Watcher) compareTxn(h *batch.Header, done *completed) {
	t, s := &w.txns.Entry, w.state
	switch {
	case s.wentBackwards:
		return
	case !s.Complete:
		// The transaction may have begun in batches that were compacted or damaged. But it cannot begin after its
		// first remaining record.
		if !w.damaged && done.firstRecords >= 0 && t.FirstOffset > done.firstRecords {
			w.badTxn(anomaly.TxnIndexMismatch, fmt.Sprintf("first offset at most %d", done.firstRecords), fmt.Sprint(t.FirstOffset), "the entry has the wrong first offset")
		}
		return
	case t.FirstOffset < s.First: // the transaction began before the first batch of the log
	case done.first < 0:
		w.badTxn(anomaly.TxnIndexMismatch, fmt.Sprintf("no entry, because producer %d had no open transaction at offset %d", h.ProducerID, h.BaseOffset), fmt.Sprintf("a transaction from offset %d", t.FirstOffset), "the log has no such transaction")
		return
	case t.FirstOffset != done.first && done.first >= w.floor:
		w.badTxn(anomaly.TxnIndexMismatch, fmt.Sprintf("first offset %d", done.first), fmt.Sprint(t.FirstOffset), "the entry has the wrong first offset")
		return
	}
	next := h.BaseOffset + 1
	switch {
	case t.LastStableOffset == done.lastStable, t.LastStableOffset >= 0 && t.LastStableOffset < max(s.First, w.floor): // an older transaction was already open at the start of the log
	case done.lastStable == next && t.LastStableOffset > next:
		// A follower writes the entries for a fetch response after appending all of it. The last stable offset can
		// therefore belong to a transaction that begins after the marker. Check that when the walk gets there.
		if len(w.later) < watch.MaxBadEntries {
			w.later = append(w.later, laterStart{t.LastStableOffset, w.txnAnomaly(anomaly.TxnIndexMismatch, fmt.Sprintf("last stable offset %d, or the first offset of a transaction after the marker", next), fmt.Sprint(t.LastStableOffset), "the entry has the wrong last stable offset")})
			w.nextLater = min(w.nextLater, t.LastStableOffset)
		}
	case done.lastStable < w.floor:
	default:
		w.badTxn(anomaly.TxnIndexMismatch, fmt.Sprintf("last stable offset %d", done.lastStable), fmt.Sprint(t.LastStableOffset), "the entry has the wrong last stable offset")
	}
}

// laterStart is a .txnindex entry whose last stable offset is after its marker. The entry is right only if a
// transaction begins at that offset, in the same segment. A last stable offset that is too high makes Kafka stop
// searching the index too early, so consumers see aborted records (TransactionIndex.collectAbortedTxns).
type laterStart struct {
	offset   int64
	mismatch anomaly.Anomaly // reported unless a transaction begins at offset
}

// checkLaterStarts resolves the pending laterStart entries up to the last offset of a batch. It must be called
// before the batch changes the producer state.
func (w *Watcher) checkLaterStarts(h *batch.Header, last int64) {
	begins := int64(-1)
	if h.Attributes.Transactional() && !h.Attributes.Control() && h.ProducerID >= 0 {
		if p := w.state.Get(h.ProducerID); p == nil || !p.open() {
			begins = h.BaseOffset
		}
	}
	w.nextLater = math.MaxInt64
	w.later = slices.DeleteFunc(w.later, func(l laterStart) bool {
		if l.offset > last {
			w.nextLater = min(w.nextLater, l.offset)
			return false
		}
		if l.offset != begins {
			w.reportMissingStart(l)
		}
		return true
	})
}

// endLater reports the laterStart entries whose offset the segment did not reach. It ignores the active segment
// after an unclean shutdown, because the end of that segment may be lost and recovery rebuilds its index.
func (w *Watcher) endLater() {
	for _, l := range w.later {
		if w.Closed(w.seg) || w.Partition.LogDir.CleanShutdown {
			w.reportMissingStart(l)
		}
	}
	w.later, w.nextLater = w.later[:0], math.MaxInt64
}

// reportMissingStart reports a laterStart entry, unless the transaction may have begun in a batch that is missing
// or damaged.
func (w *Watcher) reportMissingStart(l laterStart) {
	if w.state.Complete && !w.state.wentBackwards && !w.damaged {
		w.Anomalies.Add(l.mismatch)
	}
}

// skipTxns accepts the entry for an emptied control batch, which may have been an ABORT marker.
func (w *Watcher) skipTxns(h *batch.Header, last int64) error {
	for w.txns.OK && w.txns.At <= last && w.txns.At >= h.BaseOffset {
		if err := w.nextTxn(); err != nil {
			return err
		}
	}
	return nil
}

// endTxns checks the .txnindex entries that remain after the last batch of the segment.
func (w *Watcher) endTxns() error {
	c := &w.txns
	first := int64(-1)
	for c.OK {
		want := fmt.Sprintf("last offset below %d, the end of the segment", w.state.Next)
		switch {
		case !w.Closed(w.seg):
			if w.txnsStale++; w.txnsStale == 1 {
				first = c.Entry.Number
			}
		case w.state.Complete:
			w.badTxn(anomaly.TxnIndexMismatch, want, fmt.Sprint(c.Entry.LastOffset), "the entry refers to an offset after this segment")
		case w.prevEnd == w.Segments[w.seg].Log.Size:
			w.reportLostMarker()
		}
		if w.txnsStale > watch.MaxBadEntries {
			break
		}
		if err := w.nextTxn(); err != nil {
			return err
		}
	}
	if first >= 0 {
		a := w.newAnomaly(anomaly.IndexStale)
		a.File, a.Position = c.File, first*segment.TxnEntrySize
		a.Length = c.File.Size - a.Position
		a.Detail = "these entries describe transactions after the log end offset"
		w.Anomalies.Add(a)
	}
	return nil
}
