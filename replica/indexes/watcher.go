package indexes

import (
	"fmt"
	"math"

	"github.com/dustin/go-humanize"

	"kafsck/batch"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/watch"
	"kafsck/segment"
)

// maxSpan is the largest plausible distance in bytes between two .index entries, not counting the largest batch. A
// follower appends one fetch response at a time, and replica.fetch.response.max.bytes is 10 MiB by default.
const maxSpan = 16 << 20

// extent holds the fields of a batch or message that the indexes refer to.
type extent struct {
	pos, end   int64 // bytes in the .log
	base, last int64 // offsets, both inclusive, according to the header
	maxTime    int64 // in ms; -1 if there is none
}

// Watcher compares the .index and .timeindex of each segment with the segment's batches. The package comment lists
// the rules.
//
// No CRC covers a base offset, and a wrong one must not make correct index entries look wrong. So when a batch
// does not continue the offsets of the previous one, the watcher postpones it until it has seen the next batch.
type Watcher struct {
	log     *watch.Log
	index   cursor
	times   cursor
	base    int64 // base offset of the segment
	seg     int
	closed  bool // the broker has finished writing the index files: see watch.Log.Closed
	batches int64

	pending    extent // the postponed batch, valid if hasPending
	hasPending bool
	lastPos    int64 // position of the last batch that was checked
	prevEnd    int64 // position after that batch
	prevLast   int64 // highest offset so far in the segment
	maxTime    int64 // largest timestamp so far in the segment
	hole       bool  // the segment has unreadable bytes before this point
	hasFormat0 bool  // the segment has format 0 messages, whose indexed timestamps are not stored in the log
	backwards  int   // 1 if the last batch went backwards; 2 after two in a row, which disables offset checks

	prevEntry int64 // position in the previous .index entry
	biggest   int64 // size of the largest batch since that entry
}

// NewWatcher returns a watcher that adds what it finds to l.Anomalies.
func NewWatcher(l *watch.Log) *Watcher {
	w := &Watcher{log: l}
	w.index = cursor{width: segment.IndexEntrySize, strict: true, log: l, scan: scanOffsets(&w.base)}
	w.times = cursor{width: segment.TimeEntrySize, log: l, scan: scanTimes(&w.base)}
	return w
}

// Begin implements watch.Watcher.
func (w *Watcher) Begin(seg int) error {
	s := w.log.Segments[seg]
	w.seg, w.base, w.closed = seg, s.BaseOffset, w.log.Closed(seg)
	w.batches, w.hasPending, w.hole, w.hasFormat0, w.backwards = 0, false, false, false, 0
	w.lastPos, w.prevEnd, w.prevLast, w.maxTime = -1, 0, s.BaseOffset-1, -1
	w.prevEntry, w.biggest = 0, 0
	if err := w.index.open(s.Index, segment.ShapeOfIndex); err != nil {
		return err
	}
	if err := w.times.open(s.TimeIndex, segment.ShapeOfTimeIndex); err != nil {
		return err
	}
	if err := w.nextIndex(); err != nil {
		return err
	}
	return w.nextTime()
}

// Batch implements watch.Watcher.
func (w *Watcher) Batch(position int64, h *batch.Header, _ []byte) error {
	last := block.LastOffset(h)
	if !w.hasPending && h.BaseOffset == w.prevLast+1 && last > w.prevLast {
		return w.checkBatch(position, position+h.Size(), h.BaseOffset, last, h.MaxTimestamp, false)
	}
	return w.checkOrPostpone(extent{position, position + h.Size(), h.BaseOffset, last, h.MaxTimestamp})
}

// Message implements watch.Watcher.
func (w *Watcher) Message(position, size int64, h *batch.LegacyHeader) error {
	w.hasFormat0 = w.hasFormat0 || h.Magic == 0
	base := h.Offset
	if h.Codec() != batch.None && base > w.prevLast && !w.hasPending {
		base = w.prevLast + 1 // a compressed message stores only its last offset
	}
	return w.checkOrPostpone(extent{position, position + size, base, h.Offset, h.Timestamp})
}

// checkOrPostpone first checks the postponed batch, if there is one. It then checks s if s continues the offsets
// so far, and postpones it otherwise.
func (w *Watcher) checkOrPostpone(s extent) error {
	if w.hasPending {
		w.hasPending = false
		if err := w.checkPending(s.base); err != nil {
			return err
		}
	}
	if s.base == w.prevLast+1 && s.last > w.prevLast {
		return w.checkBatch(s.pos, s.end, s.base, s.last, s.maxTime, false)
	}
	w.pending, w.hasPending = s, true
	return nil
}

// checkPending checks the postponed batch. next is the base offset in the header of the following batch.
func (w *Watcher) checkPending(next int64) error {
	b := w.pending
	corrected := w.correctOffsets(&b, next)
	return w.checkBatch(b.pos, b.end, b.base, b.last, b.maxTime, corrected)
}

// checkBatch checks the index entries up to a batch. corrected is true if base and last differ from the header's
// offsets.
func (w *Watcher) checkBatch(pos, end, base, last, maxTime int64, corrected bool) error {
	w.batches++
	if pos != w.prevEnd {
		w.hole = true
	}
	if !corrected && w.backwards == 1 {
		w.backwards = 0
	}
	if w.index.at <= pos && (corrected || !w.acceptOffsetEntry(pos)) {
		if err := w.checkOffsetEntries(pos, corrected); err != nil {
			return err
		}
	}
	if size := end - pos; size > w.biggest {
		w.biggest = size
	}
	if w.times.at <= last && (corrected || !w.acceptTimeEntry(last, maxTime)) {
		if err := w.checkTimeEntries(base, last, maxTime, corrected); err != nil {
			return err
		}
	}
	w.lastPos, w.prevEnd = pos, end
	if last > w.prevLast {
		w.prevLast = last
	}
	if maxTime > w.maxTime {
		w.maxTime = maxTime
	}
	return nil
}

// acceptOffsetEntry is the fast path of checkOffsetEntries. If the current .index entry is plainly correct for the
// batch at pos, it moves on to the next entry and returns true.
func (w *Watcher) acceptOffsetEntry(pos int64) bool {
	c := &w.index
	pointsHere := c.cur.key == pos && c.cur.val > w.prevLast
	previousFits := !c.anyGood || c.good.val <= w.prevLast && c.cur.val > c.good.val
	if w.backwards != 0 || !pointsHere || !previousFits || !c.canStep() {
		return false
	}
	w.checkSpan(pos)
	c.step()
	return true
}

// acceptTimeEntry is the fast path of checkTimeEntries, as acceptOffsetEntry is for the .index.
func (w *Watcher) acceptTimeEntry(last, maxTime int64) bool {
	c := &w.times
	namesThisBatch := c.cur.key == last && last > w.prevLast
	timeFits := c.cur.val == max(w.maxTime, maxTime) && (!c.anyGood || c.cur.val > c.good.val)
	if w.backwards != 0 || !namesThisBatch || !timeFits || !c.canStep() {
		return false
	}
	c.step()
	return true
}

// correctOffsets replaces the offsets of a batch if they cannot be right between its neighbours, and reports
// whether it did. If two batches in a row go backwards, the log itself is out of order. The walk reports that, and
// the watcher stops comparing offsets in this segment.
func (w *Watcher) correctOffsets(b *extent, next int64) bool {
	switch {
	case b.base <= w.prevLast || b.last < b.base:
		if w.backwards == 1 {
			w.backwards = 2
		}
		w.backwards = max(w.backwards, 1)
	case b.base > w.prevLast+1 && b.last >= next && next > w.prevLast: // the batch jumps ahead, and the next one does not follow it
	default:
		return false
	}
	// If there is no room before the next batch, this batch is a duplicate and gets no offsets.
	span := max(b.last-b.base, 0)
	b.base = w.prevLast + 1
	b.last = max(min(b.base+span, next-1), w.prevLast)
	return true
}

// checkOffsetEntries checks the .index entries up to the batch at pos.
func (w *Watcher) checkOffsetEntries(pos int64, corrected bool) error {
	c := &w.index
	for c.ok && c.cur.key <= pos {
		e := c.cur
		if e.key < pos {
			inside := e.key < 0 || e.key > w.lastPos && e.key < w.prevEnd
			if err := w.finishEntry(c, e, !inside, anomaly.IndexPointsNowhere, "a position where a batch begins"); err != nil {
				return err
			}
			continue
		}
		kind, want := w.wrongOffset(&e)
		if err := w.finishEntry(c, e, corrected, kind, want); err != nil {
			return err
		}
	}
	return nil
}

// wrongOffset checks the offset of an entry that points at the start of a batch, and returns an empty kind if it
// is right. It also reports the previous entry if that entry's offset was not reached before this position.
func (w *Watcher) wrongOffset(e *entry) (anomaly.Kind, string) {
	if w.backwards == 2 {
		return "", ""
	}
	c := &w.index
	if c.anyGood && c.good.val > w.prevLast && !w.hole {
		w.reportWrong(c, c.good, anomaly.IndexWrongOffset, fmt.Sprintf("at most offset %d, the last offset before the next entry's position", w.prevLast))
		c.good.val = w.prevLast // already reported, and must not make the next entry look wrong too
	}
	switch {
	case e.val > w.prevLast:
		return "", ""
	case c.anyGood && e.val <= c.good.val:
		return anomaly.IndexOutOfOrder, fmt.Sprintf("an offset above the previous entry's %d", c.good.val)
	}
	return anomaly.IndexWrongOffset, fmt.Sprintf("an offset above %d, the last offset before that position", w.prevLast)
}

// checkTimeEntries checks the .timeindex entries up to the last offset of a batch.
func (w *Watcher) checkTimeEntries(base, last, maxTime int64, corrected bool) error {
	c := &w.times
	for c.ok && c.cur.key <= last {
		e := c.cur
		// below is the largest timestamp of the batches that end at or before the entry's offset.
		// upTo also includes the batch that contains the offset.
		below, upTo := w.maxTime, w.maxTime
		if base <= e.key {
			upTo = max(upTo, maxTime)
		}
		if last == e.key {
			below = upTo
		}
		if err := w.checkTimeEntry(e, below, upTo, corrected || e.key <= w.prevLast); err != nil {
			return err
		}
	}
	return nil
}

func (w *Watcher) checkTimeEntry(e entry, below, upTo int64, passed bool) error {
	c := &w.times
	kind, want := anomaly.Kind(""), ""
	switch {
	case w.backwards == 2:
	case c.anyGood && e.val <= c.good.val:
		kind, want = anomaly.TimeIndexOutOfOrder, fmt.Sprintf("a timestamp above the previous entry's %d", c.good.val)
	case below > e.val || upTo < e.val && !w.hole && !w.hasFormat0:
		kind, want = anomaly.TimeIndexWrong, fmt.Sprintf("timestamp %d, the largest up to offset %d", upTo, e.key)
	}
	return w.finishEntry(c, e, passed, kind, want)
}

// finishEntry records the result for the current entry and moves to the next. The entry is wrong if kind is set,
// and is ignored if unknown is true.
func (w *Watcher) finishEntry(c *cursor, e entry, unknown bool, kind anomaly.Kind, want string) error {
	tooManyWrong := false
	switch {
	case unknown:
	case kind == "":
		if c.isHeld {
			c.isHeld = false
			tooManyWrong = !w.outOfOrder(c, c.held, e)
		}
		if c == &w.index {
			w.checkSpan(e.key)
		}
		c.good, c.anyGood = e, true
	case c.isHeld:
		tooManyWrong = !w.outOfOrder(c, e, c.held)
	default:
		tooManyWrong = !w.reportWrong(c, e, kind, want)
	}
	if tooManyWrong {
		c.stop()
		return nil
	}
	if c == &w.index {
		return w.nextIndex()
	}
	return w.nextTime()
}

func (w *Watcher) nextIndex() error {
	return w.index.advance(func(e entry) bool { return w.outOfOrder(&w.index, e, w.index.good) })
}

func (w *Watcher) nextTime() error {
	return w.times.advance(func(e entry) bool { return w.outOfOrder(&w.times, e, w.times.good) })
}

func (w *Watcher) outOfOrder(c *cursor, e, other entry) bool {
	if c == &w.index {
		return w.reportWrong(c, e, anomaly.IndexOutOfOrder, fmt.Sprintf("positions in order (entry %d has %d)", other.number, other.key))
	}
	return w.reportWrong(c, e, anomaly.TimeIndexOutOfOrder, fmt.Sprintf("offsets in order (entry %d has %d)", other.number, other.key))
}

// reportWrong reports a wrong entry. In an active segment, where stale entries are normal, it only counts the
// entry. It returns false once the file has too many wrong entries to continue.
func (w *Watcher) reportWrong(c *cursor, e entry, kind anomaly.Kind, want string) bool {
	c.bad++
	if !w.closed {
		if c.bad == 1 || e.number < c.stale.number {
			c.stale = e
		}
		return c.bad < watch.MaxBadEntries
	}
	offset, got := e.val, fmt.Sprintf("offset %d at position %d", e.val, e.key)
	if c == &w.times {
		offset, got = e.key, fmt.Sprintf("timestamp %d for offset %d", e.val, e.key)
	}
	end := block.AddOffset(offset, 1)
	if c == &w.index {
		end = max(end, w.servedUpTo(e))
	}
	w.log.Anomalies.Add(anomaly.Anomaly{Kind: kind, Segment: w.seg, File: c.file, Position: e.number * c.width, Length: c.width, From: offset, To: end, Epoch: -1,
		Want: want, Got: got, Detail: fmt.Sprintf("entry %d", e.number)})
	if c.bad == watch.MaxBadEntries {
		w.log.NotCompared(w.seg, c.file, e.number*c.width, fmt.Sprintf("the check stopped after %d wrong entries", watch.MaxBadEntries))
	}
	return c.bad < watch.MaxBadEntries
}

// servedUpTo returns the end of the offsets that Kafka looks up through an .index entry, or 0 if that is not known yet.
func (w *Watcher) servedUpTo(e entry) int64 {
	c := &w.index
	if e.number == c.cur.number {
		_, _ = c.peek() // the next advance reports a failed read
	}
	if len(c.chunk) == 0 {
		return 0
	}
	segmentEnd := int64(math.MaxInt64)
	if w.seg+1 < len(w.log.Segments) {
		segmentEnd = w.log.Segments[w.seg+1].BaseOffset
	}
	switch next := e.number + 1 - c.chunk[0].number; {
	case 0 <= next && next < int64(len(c.chunk)):
		return min(c.chunk[next].val, segmentEnd)
	case e.number+1 == c.shape.Entries && segmentEnd < math.MaxInt64:
		return segmentEnd
	}
	return 0
}

// checkSpan reports if too many bytes of the .log lie between the previous .index entry and the position to.
func (w *Watcher) checkSpan(to int64) {
	length := to - w.prevEntry
	index := &w.index
	// Damage in either file could explain the distance, and is reported separately.
	undamaged := !w.hole && index.bad == 0
	hasEntries := index.file != nil && index.shape.Entries > 0
	if length-w.biggest > maxSpan && w.closed && undamaged && hasEntries {
		w.log.Anomalies.Add(anomaly.Anomaly{Kind: anomaly.IndexSpanMissing, Segment: w.seg, File: index.file, Position: index.cur.number * index.width, Length: 0, From: -1, To: -1, Epoch: -1,
			Want: "an entry about every " + humanize.Comma(int64(maxSpan)) + " bytes or more often", Got: fmt.Sprintf("none for position %d to %d of the .log", w.prevEntry, to)})
	}
	w.prevEntry, w.biggest = to, 0
}

// NextNeeded implements watch.BulkWatcher. The watcher needs only the batches that index entries refer to.
func (w *Watcher) NextNeeded(next int64) (position, offset int64) {
	if w.hasPending || w.backwards != 0 || w.prevLast+1 != next {
		return 0, 0
	}
	return w.index.at, w.times.at
}

// Bulk implements watch.BulkWatcher.
func (w *Watcher) Bulk(x *watch.Bulk) {
	w.batches += x.Batches
	w.lastPos, w.prevEnd, w.prevLast = x.LastPosition, x.End, x.Next-1
	w.maxTime = max(w.maxTime, x.MaxTimestamp)
	w.biggest = max(w.biggest, x.LargestBatch)
}
