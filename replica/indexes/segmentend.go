package indexes

import (
	"fmt"
	"math"

	"github.com/dustin/go-humanize"

	"kafsck/logdir"
	"kafsck/replica/anomaly"
	"kafsck/replica/watch"
	"kafsck/segment"
)

// End implements watch.Watcher. It checks the entries after the last batch, and the sizes of the files.
func (w *Watcher) End(int) error {
	if w.hasPending {
		next := int64(math.MaxInt64)
		if w.seg+1 < len(w.log.Segments) {
			next = w.log.Segments[w.seg+1].BaseOffset
		}
		if err := w.checkPending(next); err != nil {
			return err
		}
	}
	s := w.log.Segments[w.seg]
	tail := w.prevEnd < s.Log.Size // the segment ends with unreadable bytes
	if err := w.checkTrailingOffsetEntries(s.Log.Size); err != nil {
		return err
	}
	if err := w.checkTrailingTimeEntries(tail); err != nil {
		return err
	}
	lastOffsetKnown := !w.hole && !tail && w.backwards < 2
	if c := &w.index; lastOffsetKnown && c.anyGood && c.good.val > w.prevLast {
		w.reportWrong(c, c.good, anomaly.IndexWrongOffset, fmt.Sprintf("at most offset %d, the segment's last offset", w.prevLast))
	}
	w.checkSpan(w.prevEnd)
	w.checkFinalTime(tail)
	w.checkSizes(s)
	w.reportStale(&w.index)
	w.reportStale(&w.times)
	return nil
}

// checkTrailingOffsetEntries checks the .index entries that remain after the last batch. An entry that points into
// unreadable bytes is ignored, since a batch may have started there.
func (w *Watcher) checkTrailingOffsetEntries(size int64) error {
	c := &w.index
	for c.ok {
		e := c.cur
		inside := e.key < 0 || e.key > w.lastPos && e.key < w.prevEnd
		if err := w.finishEntry(c, e, e.key < size && !inside, anomaly.IndexPointsNowhere, fmt.Sprintf("a position below %d, the size of the .log", size)); err != nil {
			return err
		}
	}
	return nil
}

func (w *Watcher) checkTrailingTimeEntries(tail bool) error {
	c := &w.times
	for c.ok {
		e := c.cur
		unknown := tail || w.hole || w.backwards == 2 || e.key <= w.prevLast
		reported := len(w.log.Anomalies.Kept)
		if err := w.finishEntry(c, e, unknown, anomaly.TimeIndexWrong, fmt.Sprintf("at most offset %d, the segment's last offset", w.prevLast)); err != nil {
			return err
		}
		// If the segment has reached that timestamp, only the offset is wrong, and it is not that of a lost batch.
		if kept := w.log.Anomalies.Kept; len(kept) > reported && e.val <= w.maxTime {
			kept[reported].From = -1
			kept[reported].To = -1
		}
	}
	return nil
}

// checkFinalTime checks that the last .timeindex entry of a closed segment has the segment's largest timestamp.
// Retention depends on that entry.
func (w *Watcher) checkFinalTime(tail bool) {
	c := &w.times
	maxTimeKnown := !w.hole && !tail && w.backwards != 2
	otherwiseIntact := c.bad == 0 && c.anyGood && c.shape.ZeroEntries == 0
	if !w.closed || !maxTimeKnown || !otherwiseIntact || c.good.val >= w.maxTime {
		return
	}
	w.reportWrong(c, c.good, anomaly.TimeIndexWrong, fmt.Sprintf("the segment's largest timestamp, %d, in the last entry", w.maxTime))
}

// checkSizes reports index files that are missing, misaligned, empty or padded with zeros.
func (w *Watcher) checkSizes(s *logdir.Segment) {
	empty := ""
	if s.Log.Size == 0 {
		empty = "the segment is empty, and a broker creates this file only when it needs it"
	}
	log := w.log
	active := w.seg == len(log.Segments)-1 && !log.Superseded
	for _, c := range []*cursor{&w.index, &w.times} {
		missing, full := anomaly.IndexMissing, anomaly.IndexFullOfZeros
		needed := w.batches > 1 // a broker does not index the first batch of a segment
		if c == &w.times {
			missing, full = anomaly.TimeIndexMissing, anomaly.TimeIndexFullOfZeros
			needed = w.maxTime >= 0
		}
		a := anomaly.Anomaly{Segment: w.seg, File: c.file, From: -1, To: -1, Epoch: -1}
		if c.file == nil {
			a.Kind, a.Detail = missing, empty
			log.Anomalies.Add(a)
			continue
		}
		shape := &c.shape
		if shape.Remainder > 0 {
			x := a
			x.Kind, x.Position, x.Length = anomaly.IndexMisaligned, c.file.Size-shape.Remainder, shape.Remainder
			x.Want, x.Got = fmt.Sprintf("a multiple of %d bytes", c.width), humanize.Comma(c.file.Size)+" bytes"
			log.Anomalies.Add(x)
		}
		a.Position, a.Length = shape.Entries*c.width, shape.ZeroEntries*c.width
		switch {
		case c == &w.index && c.file.Size == 0 && s.Log.Size == 0 && active && w.seg > 0:
			a.Kind = anomaly.ZeroCapacityIndex
		case c.file.Size == 0 && c == &w.times && needed && w.closed:
			a.Kind = anomaly.TimeIndexEmpty
		case shape.ZeroEntries == 0:
			continue
		case shape.Entries == 0 && needed && w.closed && w.prevEnd > segment.DefaultIndexInterval:
			// A smaller .log needs no entry yet, so its index may legitimately contain only zeros.
			a.Kind, a.Detail = full, humanize.Comma(c.file.Size)+" bytes of zeros, although the .log has "+humanize.Comma(s.Log.Size)+" bytes"
		default:
			a.Kind = anomaly.IndexNotTrimmed
		}
		log.Anomalies.Add(a)
	}
}

// reportStale reports all wrong entries of an active segment's index as one anomaly.
func (w *Watcher) reportStale(c *cursor) {
	if c.bad == 0 || w.closed {
		return
	}
	count := humanize.Comma(c.bad)
	if c.bad >= watch.MaxBadEntries {
		count += " or more"
	}
	stale := &c.stale
	w.log.Anomalies.Add(anomaly.Anomaly{Kind: anomaly.IndexStale, Segment: w.seg, File: c.file, Position: stale.number * c.width, Length: (c.shape.Entries - stale.number) * c.width, From: -1, To: -1, Epoch: -1,
		Got: fmt.Sprintf("entry %d: %d, %d", stale.number, stale.key, stale.val), Detail: "entries that contradict the batches or point past the end of the log: " + count})
}
