package compare

import (
	"context"

	"kafsck/incident/internal/model"
	"kafsck/incident/internal/reader"
	"kafsck/replica"
)

// dropReplacedSegments rereads compacted logs that were copied in the middle of a swap: the
// cleaner's new segment stands beside old ones that it replaces.
func dropReplacedSegments(ctx context.Context, inc *model.Inputs, p *model.Partition) {
	if !p.Compacted() {
		return
	}
	for _, c := range p.ReadableLive() {
		for c.Hot() && c.Readable() {
			source, found := c.Log.WithoutOverlappingSegment()
			if !found {
				break
			}
			c.Log.Release()
			// Files beside the log that cannot be read were reported by the first pass.
			if c.Log, _, c.Err = reader.ReadLog(inc, ctx, source, nil); c.Err != nil {
				p.ReadFailed(c.Dir, c.Err)
			}
		}
	}
}

// CleanedMeanwhile reports whether the cleaner may have replaced the segments of some offsets while
// they were copied, and records them as undetermined if so.
func CleanedMeanwhile(p *model.Partition, c *model.Copy, from, to int64) bool {
	if !c.Hot() || !p.Compacted() || model.DamagedAt(c, from, to) {
		return false
	}
	AddUndetermined(p, c, from, to, "the log cleaner replaced segments during the copy, or the copy is incomplete")
	return true
}

// DeletedMeanwhile reports whether retention may have deleted the segments of some offsets after
// older ones had been copied. Unless a log start confirms it, they are recorded as undetermined.
func DeletedMeanwhile(p *model.Partition, c *model.Copy, from, to int64) bool {
	if !c.Hot() || !c.Log.Anomalies.Any(func(a replica.Anomaly) bool {
		return a.Kind == replica.SegmentGap && a.From <= from && to <= a.To
	}) {
		return false
	}
	var start int64
	for _, other := range p.ReadableLive() {
		start = max(start, other.Log.LogStartOffset)
	}
	if start > 0 && start < to {
		AddUndetermined(p, c, from, to, "retention deleted a segment during the copy, or that segment is lost")
	}
	return start > 0
}
