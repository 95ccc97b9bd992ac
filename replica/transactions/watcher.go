package transactions

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"kafsck/batch"
	"kafsck/internal/budget"
	"kafsck/logdir"
	"kafsck/replica/block"
	"kafsck/replica/watch"
)

const (
	// maxOpen limits how many open transactions are tracked at once. They take about 50 MB.
	maxOpen = 1 << 18
	// maxClosed limits the size of Watcher.lastMarker. When it is reached the map is cleared, so the next marker
	// of each producer is not compared with its previous one.
	maxClosed = 1 << 17
)

// Watcher tracks transactions during a walk.
type Watcher struct {
	log *watch.Log
	*Tally
	each func(*Transaction) bool // receives each finished transaction; may be nil
	open map[int64]*Transaction
	// earlier holds, for an open transaction that spans producer epochs, its part before the last epoch.
	earlier map[int64]*Transaction
	// lastMarker holds the last marker of each producer that has no open transaction.
	lastMarker map[int64]lastMarker
	waiting    []*Transaction // transactions whose AfterMs the next marker will set
	lost       lostMarkers
	spare      *Transaction // a finished transaction, reused to avoid an allocation

	seg     int
	prevEnd int64 // position after the last batch of the segment
	next    int64 // offset after the last batch; -1 before the first
	holes   int64 // number of unreadable ranges so far
	gaps    int64 // number of gaps in the offsets so far
	stopped bool

	firstPosition   int64 // position at which the walk begins in its first segment
	restartSeg      int   // segment of the last marker that noteRestart considered
	restartPosition int64
}

type lastMarker struct {
	coordinatorEpoch int32
	ms               int64
}

// NewWatcher returns a watcher that writes its results to sum. If each is not nil, it is called with every finished
// transaction, which is valid only during the call. Tracking stops when each returns false.
func NewWatcher(l *watch.Log, sum *Tally, each func(*Transaction) bool) *Watcher {
	*sum = Tally{NewestMarkerMs: -1, EndMs: -1, FirstUnknown: -1, FirstUnreplicated: -1}
	return &Watcher{log: l, Tally: sum, each: each, open: map[int64]*Transaction{}, earlier: map[int64]*Transaction{}, lastMarker: map[int64]lastMarker{}, next: -1}
}

// Begin implements watch.Watcher.
func (w *Watcher) Begin(seg int) error {
	w.seg, w.prevEnd, w.firstPosition = seg, w.firstPosition, 0
	w.lost.begin(w.log.Segments[seg])
	if seg == 0 && w.prevEnd == 0 {
		return w.loadEarlierTransactions()
	}
	return nil
}

// Message implements watch.Watcher.
func (w *Watcher) Message(position, size int64, h *batch.LegacyHeader) error {
	return w.advance(position, size, h.Offset, h.Offset, h.Codec() != batch.None)
}

// advance records the position and offsets of a batch, and handles any damage or gap before it. wrapper is true
// for a compressed message of format 0 or 1, whose base offset is unknown.
func (w *Watcher) advance(position, size, base, last int64, wrapper bool) error {
	var err error
	switch {
	case position != w.prevEnd:
		w.holes++
		err = w.hole(position-w.prevEnd, w.next, base)
	case w.next >= 0 && base > w.next && !wrapper:
		w.gaps++
		w.Gaps++
		err = w.hole(0, w.next, base)
	}
	w.prevEnd = position + size
	w.next = max(w.next, block.AddOffset(last, 1))
	return err
}

// Batch implements watch.Watcher.
func (w *Watcher) Batch(position int64, h *batch.Header, raw []byte) error {
	if err := w.advance(position, h.Size(), h.BaseOffset, block.LastOffset(h), false); err != nil {
		return err
	}
	w.EndMs = h.MaxTimestamp
	if h.ProducerID < 0 || w.stopped {
		return nil
	}
	switch {
	case !h.Attributes.Control():
		w.applyData(position, h)
	case h.RecordCount == 0:
		if t := w.open[h.ProducerID]; t != nil {
			t.Emptied = h.BaseOffset
		}
	default:
		c, timestamp, ok := watch.Marker(h, raw)
		if !ok {
			if w.Unknown++; w.Unknown == 1 {
				w.FirstUnknown = h.BaseOffset
			}
			return nil
		}
		return w.applyMarker(position, h, &c, timestamp)
	}
	return nil
}

// full reports whether maxOpen is reached, and records the overflow if so.
func (w *Watcher) full() bool {
	full := len(w.open) >= budget.Scale(maxOpen)
	w.Overflow = w.Overflow || full
	return full
}

// applyData adds a data batch to its producer's transaction, and starts one if none is open. It follows Kafka's
// ProducerAppendInfo.appendDataBatch.
func (w *Watcher) applyData(position int64, h *batch.Header) {
	t := w.open[h.ProducerID]
	if !h.Attributes.Transactional() {
		if t != nil {
			t.Mixed = true
		}
		return
	}
	if t == nil {
		if w.full() {
			return
		}
		if t, w.spare = w.spare, nil; t == nil {
			t = new(Transaction)
		}
		*t = Transaction{ProducerID: h.ProducerID, FirstEpoch: h.ProducerEpoch, State: Open, First: h.BaseOffset, Marker: -1, MarkerEpoch: -1,
			CoordinatorEpoch: -1, CoordinatorBefore: -1, FirstMs: h.MaxTimestamp, MarkerMs: -1, BeforeMs: -1, AfterMs: -1, Emptied: -1, Segment: w.seg, Position: position, holes: w.holes, gaps: w.gaps}
		if m, known := w.lastMarker[h.ProducerID]; known {
			t.CoordinatorEpoch, t.CoordinatorBefore, t.BeforeMs = m.coordinatorEpoch, m.coordinatorEpoch, m.ms
			delete(w.lastMarker, h.ProducerID)
		}
		w.open[h.ProducerID] = t
	}
	w.noteEpoch(t, h.ProducerEpoch)
	t.ProducerEpoch, t.Last, t.LastMs = h.ProducerEpoch, block.LastOffset(h), h.MaxTimestamp
	t.AppendTime = h.Attributes.TimestampType() == batch.LogAppendTime
	w.awaitMarker(t)
	t.Batches++
	t.Records += int64(max(h.RecordCount, 0))
}

// awaitMarker arranges for the next marker of any producer to set t.AfterMs.
func (w *Watcher) awaitMarker(t *Transaction) {
	t.AfterMs = -1
	if !t.waits {
		t.waits, w.waiting = true, append(w.waiting, t)
	}
}

// applyMarker ends a producer's transaction. It follows Kafka's ProducerAppendInfo.appendEndTxnMarker.
func (w *Watcher) applyMarker(position int64, h *batch.Header, c *batch.Control, timestamp int64) error {
	w.noteRestart(position, h.BaseOffset, timestamp)
	t := w.open[h.ProducerID]
	if t == nil {
		t = &Transaction{ProducerID: h.ProducerID, ProducerEpoch: h.ProducerEpoch, FirstEpoch: h.ProducerEpoch, First: -1, Last: -1,
			CoordinatorBefore: -1, FirstMs: -1, LastMs: -1, BeforeMs: -1, AfterMs: -1, Emptied: -1, Segment: w.seg, Position: position, holes: w.holes, gaps: w.gaps}
		if m, known := w.lastMarker[h.ProducerID]; known {
			t.CoordinatorBefore, t.BeforeMs = m.coordinatorEpoch, m.ms
		}
	}
	delete(w.open, h.ProducerID)
	if len(w.lastMarker) >= budget.Scale(maxClosed) {
		clear(w.lastMarker)
	}
	w.lastMarker[h.ProducerID] = lastMarker{c.CoordinatorEpoch, timestamp}
	w.NewestMarkerMs = max(w.NewestMarkerMs, timestamp)
	for _, x := range w.waiting {
		x.AfterMs, x.waits = timestamp, false
	}
	w.waiting = w.waiting[:0]
	t.State, t.Marker, t.MarkerEpoch, t.CoordinatorEpoch, t.MarkerMs = Committed, h.BaseOffset, h.ProducerEpoch, c.CoordinatorEpoch, timestamp
	if c.Type == batch.ControlAbort {
		t.State = Aborted
	}
	if err := w.setDoubt(t); err != nil {
		return err
	}
	w.finish(t)
	w.spare = t
	return nil
}

// finish counts a transaction that has ended, and passes it to w.each.
func (w *Watcher) finish(t *Transaction) {
	w.noteInterruptions(t)
	w.noteCarriedOver(t)
	s := w.Tally
	switch {
	case t.First < 0:
		s.MarkerOnly++
	case t.State == Aborted:
		s.Aborted++
	default:
		s.Committed++
	}
	if t.FromIndex {
		s.AbortedByIndex++
	}
	if t.Doubtful() {
		s.Doubtful++
	}
	if t.SpansEpochs() {
		s.Spanned++
	}
	if t.CoordinatorBefore > t.CoordinatorEpoch {
		s.Regressed++
	}
	hw := w.log.HighWatermark
	markerUnreplicated := hw != nil && t.First >= 0 && t.Marker >= *hw
	if markerUnreplicated && (s.FirstUnreplicated < 0 || t.First < s.FirstUnreplicated) {
		s.FirstUnreplicated = t.First
	}
	if w.each != nil && !w.each(t) {
		w.stopped = true
	}
}

// noteInterruptions records whether the log had damage or gaps since the transaction began.
func (w *Watcher) noteInterruptions(t *Transaction) {
	t.Damaged, t.Gap = w.holes > t.holes, w.gaps > t.gaps
}

// End implements watch.Watcher. After the last segment it lists the open transactions.
func (w *Watcher) End(seg int) error {
	segments := w.log.Segments
	if rest := segments[seg].Log.Size - w.prevEnd; rest > 0 {
		w.holes++
		to := int64(math.MaxInt64)
		if seg+1 < len(segments) {
			to = segments[seg+1].BaseOffset
		}
		if err := w.hole(rest, w.next, to); err != nil {
			return err
		}
	}
	if seg < len(segments)-1 {
		return nil
	}
	if err := w.forgetEndedBelowStart(); err != nil {
		return err
	}
	w.Open = make([]Transaction, 0, len(w.open))
	for t := range maps.Values(w.open) {
		w.noteInterruptions(t)
		t.waits = false
		w.Open = append(w.Open, *t)
	}
	slices.SortFunc(w.Open, func(a, b Transaction) int {
		return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.ProducerID, b.ProducerID))
	})
	return nil
}

// NextNeeded implements watch.BulkWatcher. The watcher needs only batches that have a producer id.
func (w *Watcher) NextNeeded(next int64) (position, offset int64) {
	if w.next != next {
		return 0, 0
	}
	return math.MaxInt64, math.MaxInt64
}

// Bulk implements watch.BulkWatcher.
func (w *Watcher) Bulk(x *watch.Bulk) {
	w.prevEnd, w.next, w.EndMs = x.End, x.Next, x.MaxTimestamp
}

// Skip implements watch.Watcher. The skipped bytes may have ended any open transaction, so all are forgotten.
func (w *Watcher) Skip(u *logdir.UnreadRange) error {
	clear(w.open)
	clear(w.earlier)
	clear(w.lastMarker)
	w.waiting, w.prevEnd, w.next = nil, u.End(), u.To
	return nil
}
