package compare

import (
	"context"
	"fmt"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// dropReplacedSegments rereads compacted logs that were copied in the middle of a swap: the
// cleaner's new segment stands beside old ones that it replaces.
func dropReplacedSegments(ctx context.Context, inc *model.Inputs, p *model.Partition) {
	if !p.Compacted() {
		return
	}
	for _, c := range p.ReadableLive() {
		for c.Readable() && (c.Hot() || mayBeHot(c)) {
			source, found := c.Log.WithoutOverlappingSegment()
			if !found {
				break
			}
			if !c.Hot() {
				noteReplacedSegment(p, c, source)
			}
			c.Log.Release()
			// Files beside the log that cannot be read were reported by the first pass.
			if c.Log, _, c.Err = reader.ReadLog(inc, ctx, source, nil); c.Err != nil {
				p.ReadFailed(c.Dir, c.Err)
			}
		}
	}
}

// mayBeHot reports whether a copy lacks the other files of its broker, which would show whether that was running.
func mayBeHot(c *model.Copy) bool {
	d := c.Log.Partition.LogDir
	wasDown := d.CleanShutdown || c.Activity().IsStatedDown() || c.Disk.Window.LostPower
	return (d.Bare || d.Partial) && !wasDown
}

// noteReplacedSegment names the segment of a copy that rest leaves out.
func noteReplacedSegment(p *model.Partition, c *model.Copy, rest replica.Source) {
	subject := check.Subject{Partition: p.Name, TopicID: p.TopicID, Broker: c.Broker.Name}
	for _, s := range c.Log.Segments {
		if !slices.Contains(rest.Segments, s) {
			p.Findings = append(p.Findings, finding.Finding{Code: finding.SegmentOverlap, Severity: finding.Note, At: subject.At(s.Log.Path), Count: 1,
				Summary: fmt.Sprintf("segment %d overlaps the one before it and is left out; that is normal if the broker was running and its cleaner replaced the segment", s.BaseOffset),
				Next:    "If the broker was not running, check its entire log directory."})
		}
	}
}

// CleanedMeanwhile reports whether the cleaner may have replaced the segments of some offsets while
// they were copied, and records them as undetermined if so.
func CleanedMeanwhile(p *model.Partition, c *model.Copy, from, to int64) bool {
	if !p.SeemsHot(c) || !p.Compacted() {
		return false
	}
	if model.DamagedAt(c, from, to) || isInActiveSegment(c.Log, from) {
		return false
	}
	AddUndetermined(p, c, from, to, "the log cleaner replaced segments during the copy, or the copy is incomplete").MayLackKeys = true
	return true
}

// isInActiveSegment reports whether an offset is in a segment that was still active when it was copied, so that no cleaner had
// touched it. A roll trims the index, which then has at most one entry for each batch.
func isInActiveSegment(l *replica.Log, offset int64) bool {
	const entryBytes = 8
	last := lists.Last(l.Segments)
	isUntrimmed := last.Index != nil && last.Index.Size > entryBytes*(l.LogEndOffset-last.BaseOffset)
	return isUntrimmed && last.BaseOffset <= offset && l.Partition.Cleaner().Proved <= last.BaseOffset
}

// DeletedMeanwhile reports whether retention may have deleted the segments of some offsets after
// older ones had been copied. Unless a log start confirms it, they are recorded as undetermined.
func DeletedMeanwhile(p *model.Partition, c *model.Copy, from, to int64) bool {
	if !c.Hot() || !c.Log.Anomalies.Any(func(a anomaly.Anomaly) bool {
		return a.Kind == anomaly.SegmentGap && a.From <= from && to <= a.To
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
