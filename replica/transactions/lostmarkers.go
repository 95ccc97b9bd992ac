package transactions

import (
	"encoding/binary"
	"math"

	"kafsck/batch"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/readfile"
	"kafsck/replica/txnindex"
	"kafsck/segment"
)

// markerSize is the size in bytes of a batch with a transaction marker: a header of 61 bytes and one record of 17
// (EndTransactionMarker.CURRENT_END_TXN_SCHEMA_RECORD_SIZE).
const markerSize = 78

// lostMarkers tracks where damage may hide transaction markers. In this example the numbers are producer ids:
//
//	| 4001 | 4000 | damaged | COMMIT 4000 | 4001 | COMMIT 4001 |
//
// The damaged bytes may have held a marker of producer 4001. Its later COMMIT then does not apply to its first
// batch. Every ABORT marker has an entry in the .txnindex, so an intact .txnindex without such an entry proves
// that nothing was aborted there.
type lostMarkers struct {
	index     txnindex.Cursor
	begun     bool // the first .txnindex entry has been loaded
	untrusted bool // an entry is malformed or contradicts the log, so the file is not trusted

	anyTo    int64 // end offset of the last damage that may hide a marker of either type
	commitTo int64 // end offset of the last damage that can only hide a COMMIT marker
	gapTo    int64 // end offset of the last gap in the offsets
}

func (m *lostMarkers) begin(s *logdir.Segment) {
	m.begun, m.untrusted = false, s.TxnIndex != nil && s.TxnIndex.Size%segment.TxnEntrySize != 0
	m.index.Open(s.TxnIndex, s.BaseOffset)
}

// advance moves to the first .txnindex entry whose marker is at or after an offset.
func (m *lostMarkers) advance(offset int64) error {
	for !m.begun || m.index.At < offset {
		m.begun = true
		if err := m.take(); err != nil {
			return err
		}
	}
	return nil
}

// take moves to the next .txnindex entry. After a malformed entry it ignores the rest of the file.
func (m *lostMarkers) take() error {
	c := &m.index
	ok, err := c.Take()
	if err != nil || !ok {
		return err
	}
	e := &c.Entry
	wrongVersion := e.Refused() || e.Version != 0
	wrongOffsets := e.LastOffset <= c.Accepted || e.FirstOffset > e.LastOffset || e.FirstOffset < 0
	if wrongVersion || wrongOffsets {
		m.untrusted = true
		c.Stop()
		return nil
	}
	c.Accepted = e.LastOffset
	return nil
}

// hole handles the offsets [from, to), for which no batch can be read. size is the number of unreadable bytes in
// their place, or 0 for a gap in the offsets.
func (w *Watcher) hole(size, from, to int64) error {
	m := &w.lost
	if len(w.open) == 0 || to <= from || w.stopped {
		return nil
	}
	if err := m.advance(from); err != nil {
		return err
	}
	for m.index.At < to && !m.untrusted {
		w.abortedByIndex(&m.index.Entry)
		if err := m.take(); err != nil {
			return err
		}
	}
	switch {
	case size == 0:
		m.gapTo = to
		return nil
	case size < markerSize:
		return nil
	}
	if one, err := w.oneBatch(size, from, to); one || err != nil {
		return err
	}
	// The absence of an entry proves something only if the .txnindex was written up to this point.
	reaches := m.index.OK || w.log.Closed(w.seg) || w.log.Partition.LogDir.CleanShutdown
	if m.index.File != nil && !m.untrusted && reaches {
		m.commitTo = to
	} else {
		m.anyTo = to
	}
	return nil
}

// oneBatch reports whether the damaged bytes are a single batch with several offsets, judging by its header. Such
// a batch cannot be a marker, which has exactly one offset.
func (w *Watcher) oneBatch(size, from, to int64) (bool, error) {
	if size < batch.HeaderSize || to-from < 2 || to == math.MaxInt64 {
		return false, nil
	}
	var head [batch.HeaderSize]byte
	err := readfile.With(w.log.Segments[w.seg].Log, func(f rofs.File) error {
		_, err := f.ReadAt(head[:], w.prevEnd)
		return err
	})
	if err != nil {
		return false, err
	}
	base, length := int64(binary.BigEndian.Uint64(head[:])), int64(int32(binary.BigEndian.Uint32(head[8:])))
	last := int64(int32(binary.BigEndian.Uint32(head[23:])))
	return base == from && length+12 == size && last == to-from-1, nil
}

// abortedByIndex ends a transaction whose marker is unreadable but is listed in the .txnindex.
func (w *Watcher) abortedByIndex(e *segment.AbortedTxn) {
	m := &w.lost
	t := w.open[e.ProducerID]
	switch {
	case t == nil || t.First > e.LastOffset:
		return
	case t.First < e.FirstOffset && max(m.anyTo, m.commitTo, m.gapTo) <= t.First:
		m.untrusted = true // the entry's first offset matches no transaction in the log
		m.index.Stop()
		return
	}
	delete(w.open, e.ProducerID)
	t.State, t.Marker, t.FromIndex = Aborted, e.LastOffset, true
	t.CoordinatorEpoch, t.CoordinatorBefore = -1, -1
	if t.First < e.FirstOffset {
		t.DoubtTo = e.FirstOffset
	}
	w.finish(t)
}

// setDoubt sets t.DoubtTo and t.GapTo if an unreadable or missing marker may have ended the first part of the
// transaction.
func (w *Watcher) setDoubt(t *Transaction) error {
	m := &w.lost
	doubt := max(m.anyTo, m.commitTo)
	if t.First < 0 || max(doubt, m.gapTo) <= t.First {
		return nil
	}
	if t.State == Committed {
		doubt = m.anyTo // a hidden COMMIT marker would not change the outcome
	} else {
		if err := m.advance(t.Marker); err != nil {
			return err
		}
		if e := &m.index.Entry; !m.untrusted && m.index.At == t.Marker && e.ProducerID == t.ProducerID {
			if e.FirstOffset > t.First {
				t.DoubtTo = e.FirstOffset
			}
			return nil // the entry settles where the aborted transaction began
		}
	}
	t.DoubtTo, t.GapTo = doubt, m.gapTo
	return nil
}
