package walk

import (
	"math"

	"kafsck/batch"
	"kafsck/replica/headers"
	"kafsck/replica/watch"
	"kafsck/segment"
)

// fastPath is the state of the walk while each batch continues the offsets and the leader epoch of the
// previous one. No correction can apply to such a batch, so it does not wait for its successor, and no block
// is built for it. That keeps the cost of a small batch close to the cost of its CRC.
type fastPath struct {
	active bool
	next   int64 // base offset that the next batch must have
	end    int64 // position after the last batch
	bytes  int64 // taken since the fast path was entered

	// The next batch that the watchers must see is the first one that starts at or after neededPosition, or
	// that reaches neededOffset.
	neededPosition, neededOffset int64
	// unseen summarizes the batches that the watchers have not received yet.
	unseen watch.Bulk
}

// enterFastPath activates the fast path, unless the blocks read so far need the general path to continue.
func (w *Walker) enterFastPath() {
	allowed := w.Counter != nil && !w.correctsEveryBatch()
	nothingWaits := !w.hasPending && len(w.holes) == 0
	predecessorKnown := w.prevEpoch >= 0 && w.prevEnd >= w.Segments[w.seg].BaseOffset
	w.fast = fastPath{active: allowed && nothingWaits && predecessorKnown, next: w.prevEnd}
}

// correctsEveryBatch reports whether even a batch that continues the previous one must go to the corrector.
func (w *Walker) correctsEveryBatch() bool { return w.NoFastPath || len(w.Corrector.Doubts) > 0 }

// flushFastPath brings the watchers and the general path up to date, and deactivates the fast path.
func (w *Walker) flushFastPath() {
	if w.fast.bytes > 0 {
		w.flushUnseen(w.fast.end, w.fast.next)
		w.prevEnd = w.fast.next
	}
	w.fast = fastPath{}
}

// takeFast takes as many batches of a run as qualify for the fast path, starting at the index first. It
// returns their number.
func (w *Walker) takeFast(run *segment.Run, first int) (n int, err error) {
	x, list := &w.fast, run.Sound[first:]
	if !x.active {
		return 0, nil
	}
	watched := len(w.Watchers) > 0
	for ; n < len(list); n++ {
		h, position := &list[n].Header, list[n].Pos
		next := h.BaseOffset + int64(h.LastOffsetDelta) + 1
		if h.BaseOffset != x.next || h.PartitionLeaderEpoch != w.prevEpoch || next <= x.next { // the last test catches an overflow
			break
		}
		x.next = next
		if headers.Unusual(h) {
			headers.ReportImpossible(w.Anomalies, w.seg, position, h)
		}
		if watched && !x.summarize(h, position) {
			if err := w.notifyFast(run, first+n); err != nil {
				return n, err
			}
		}
		if w.Records != nil {
			w.Records.Batch(w.seg, position, run.Raw(first+n))
		}
	}
	if n > 0 {
		x.end = list[n-1].Pos + list[n-1].Header.Size()
		x.bytes += x.end - list[0].Pos
		w.Counter.Batches(w.seg, list[:n])
	}
	return n, nil
}

// summarize adds a batch to x.unseen and returns true, unless a watcher needs to see the batch.
func (x *fastPath) summarize(h *batch.Header, position int64) bool {
	if position >= x.neededPosition || x.next > x.neededOffset || h.ProducerID >= 0 || h.RecordCount-1 != h.LastOffsetDelta {
		return false
	}
	u := &x.unseen
	if u.Batches == 0 {
		u.MaxTimestamp = h.MaxTimestamp
	}
	u.Batches++
	u.LastPosition = position
	u.LargestBatch = max(u.LargestBatch, h.Size())
	u.MaxTimestamp = max(u.MaxTimestamp, h.MaxTimestamp)
	return true
}

// notifyFast passes batch i of a run to the watchers, and asks them which batch they need next.
func (w *Walker) notifyFast(run *segment.Run, i int) error {
	b, x := &run.Sound[i], &w.fast
	w.flushUnseen(b.Pos, b.Header.BaseOffset)
	raw := run.Raw(i)
	for _, watcher := range w.Watchers {
		if err := watcher.Batch(b.Pos, &b.Header, raw); err != nil {
			return err
		}
	}
	if len(w.bulkWatchers) > 0 {
		x.neededPosition, x.neededOffset = math.MaxInt64, math.MaxInt64
	}
	for _, watcher := range w.bulkWatchers {
		position, offset := watcher.NextNeeded(x.next)
		x.neededPosition, x.neededOffset = min(x.neededPosition, position), min(x.neededOffset, offset)
	}
	return nil
}

// flushUnseen passes the summarized batches to the watchers. end and next are the position and the offset
// after the last of them.
func (w *Walker) flushUnseen(end, next int64) {
	x := &w.fast
	if x.unseen.Batches == 0 {
		return
	}
	w.bulk = x.unseen
	w.bulk.End, w.bulk.Next = end, next
	for _, watcher := range w.bulkWatchers {
		watcher.Bulk(&w.bulk)
	}
	x.unseen, x.neededPosition, x.neededOffset = watch.Bulk{}, 0, 0
}

// asBulkWatchers returns the watchers as BulkWatchers, or nil if any of them needs to see every batch.
func asBulkWatchers(list []watch.Watcher) (out []watch.BulkWatcher) {
	for _, w := range list {
		b, ok := w.(watch.BulkWatcher)
		if !ok {
			return nil
		}
		out = append(out, b)
	}
	return out
}
