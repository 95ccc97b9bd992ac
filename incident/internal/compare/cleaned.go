package compare

import (
	"slices"

	"kafsck/diff"
	"kafsck/incident/internal/model"
	"kafsck/internal/admin/clusterstate"
	"kafsck/internal/base/lists"
	"kafsck/kraft"
	"kafsck/replica"
)

// endOfCompaction returns the change of cleanup.policy with which a topic stopped being compacted, or nil.
func endOfCompaction(p *model.Partition) *kraft.ConfigChange {
	var next *kraft.ConfigChange
	for _, c := range slices.Backward(p.PolicyChanges()) {
		if c.Value != nil && (clusterstate.Setting{Value: *c.Value}).Has(model.CompactPolicy) {
			return next
		}
		next = &c
	}
	return nil
}

// mayHaveRemovedBatches reports whether the cleaner can explain a gap inside a segment, and nothing could show that it ran.
// It removed entire batches and left the others as they were, and then the partition was copied without its log directory.
func mayHaveRemovedBatches(p *model.Partition) bool {
	live := p.ReadableLive()
	if p.Metadata.Topic != nil || slices.ContainsFunc(live, func(c *model.Copy) bool { return !c.Log.Partition.IsLoose() }) {
		return false
	}
	return slices.ContainsFunc(live, func(c *model.Copy) bool {
		gap, found := lists.Find(c.Log.Anomalies.Kept, func(a replica.Anomaly) bool { return a.Kind == replica.Gap })
		return found && !model.HasUnreadableBytes(c) && hasKeyFrom(c, gap.To)
	})
}

// hasKeyFrom reports whether the first record from an offset on has a key. A compacted topic accepts no others.
func hasKeyFrom(c *model.Copy, offset int64) bool {
	for r, err := range diff.Records(c.Content(), []replica.Span{{From: offset, To: c.Log.LogEndOffset}}) {
		return err == nil && r.Key != nil
	}
	return false
}

// findEarlierCompaction finds how far the cleaner came on a topic that is no longer compacted. A follower inherits the
// gaps of its leader, so the furthest cleaner counts for all copies.
func findEarlierCompaction(p *model.Partition) {
	if p.Compacted() {
		return
	}
	cleaned := cleanerOffset(p)
	if cleaned <= 0 {
		return
	}
	for _, c := range p.ReadableLive() {
		p.Ruling.CompactedBelow = max(p.Ruling.CompactedBelow, withCleanedSegments(c.Log, cleaned))
	}
	for c := range p.ReadableCopies {
		c.Log.SetCompactedBelow(p.Ruling.CompactedBelow)
	}
}

// cleanerOffset returns the highest line of a partition in cleaner-offset-checkpoint, which Kafka keeps when the policy
// changes. A replica that was moved since has no line, so the time of the change decides then.
func cleanerOffset(p *model.Partition) (offset int64) {
	for _, c := range p.ReadableLive() {
		line, _ := c.Log.Partition.LogDir.CleanerOffsets.Line(c.Log.Partition)
		offset = max(offset, line)
	}
	if offset > 0 {
		return offset
	}
	change := endOfCompaction(p)
	if change == nil {
		return 0
	}
	for _, c := range p.ReadableLive() {
		offset = max(offset, endOfSegmentsUntil(c.Log, change.TimeMs))
	}
	return offset
}

// endOfSegmentsUntil returns the offset from which every segment has a record that is later than a time.
func endOfSegmentsUntil(l *replica.Log, ms int64) int64 {
	end := l.LogEndOffset
	for i, s := range slices.Backward(l.Segments) {
		if s.Log.Size > 0 && l.SegmentTime(i) <= ms {
			break
		}
		end = s.BaseOffset
	}
	return max(end, 1) // 0 would say that the topic was never compacted
}

// withCleanedSegments raises the cleaner's offset past the segments that were cleaned although they lie above it. A
// truncation moves that offset back to the start of the active segment (LogManager.truncateTo), and a follower can
// fetch from a leader whose cleaner is further than its own.
func withCleanedSegments(l *replica.Log, cleaned int64) int64 {
	end := cleaned
	for _, a := range l.Anomalies.Kept {
		isAbove := a.Kind == replica.Gap && a.To > end
		if isAbove && (l.Sparse || l.Segments[a.Segment].BaseOffset <= cleaned) {
			end = max(end, endOfBatches(l, a.Segment))
		}
	}
	return end
}

// endOfBatches returns the offset after the last batch of a segment.
func endOfBatches(l *replica.Log, segment int) int64 {
	if segment+1 == len(l.Segments) {
		return l.LogEndOffset
	}
	for _, a := range l.Anomalies.Kept {
		if a.Kind == replica.SegmentGap && a.Segment == segment+1 {
			return a.From
		}
	}
	return l.Segments[segment+1].BaseOffset
}
