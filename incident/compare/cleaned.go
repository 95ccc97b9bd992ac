package compare

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/diff"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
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
		gap, found := lists.Find(c.Log.Anomalies.Kept, func(a anomaly.Anomaly) bool { return a.Kind == anomaly.Gap })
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
	p.Ruling.CompactedBelow = compactedBelow(p)
	if p.Ruling.CompactedBelow == 0 {
		return
	}
	for c := range p.ReadableCopies {
		c.Log.SetCompactedBelow(p.Ruling.CompactedBelow)
	}
}

// compactedBelow returns the offset above which no replica's cleaner explains a gap, or 0 if nothing shows that one has run.
func compactedBelow(p *model.Partition) (below int64) {
	line, hasLine := highestCleanerLine(p)
	beforeChange := cleanableBeforeChange(p)
	cleaned := line
	hasLostLine := slices.ContainsFunc(p.ReadableLive(), func(c *model.Copy) bool { return c.Log.Partition.Cleaner().IsLost() })
	if line == 0 || p.AbsentReplicas().Any() || hasLostLine { // a replica that was moved has no line, and an unknown one may be higher
		cleaned = max(line, beforeChange)
	}
	if cleaned == 0 && !hasLine {
		return 0
	}
	below = 1 // 0 would say that the topic was never compacted
	for _, c := range p.ReadableLive() {
		below = max(below, withCleanedSegments(p, c, cleaned, beforeChange))
	}
	return below
}

// highestCleanerLine returns the highest line of a partition in cleaner-offset-checkpoint, which Kafka keeps when the
// policy changes. Like Kafka, it ignores one above the log end. One at the log start says that nothing was cleaned.
func highestCleanerLine(p *model.Partition) (offset int64, hasLine bool) {
	for _, c := range p.ReadableLive() {
		cleaner := c.Log.Partition.Cleaner()
		line := cleaner.Proved
		hasLine = hasLine || cleaner.IsListed()
		if line <= c.Log.LogEndOffset && line != c.Log.LogStartOffset {
			offset = max(offset, line)
		}
	}
	return offset, hasLine
}

// cleanableBeforeChange returns the end of the segments that existed while the topic was compacted, or 0 if the metadata do
// not show when that ended.
func cleanableBeforeChange(p *model.Partition) (offset int64) {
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
// fetch from a leader whose cleaner is further than its own. That does not excuse a batch that another replica has, unless
// it is from the time of compaction.
func withCleanedSegments(p *model.Partition, c *model.Copy, cleaned, beforeChange int64) int64 {
	l := c.Log
	end := cleaned
	gaps, _ := gapsIn(l, cleaned, l.LogEndOffset)
	for _, a := range gaps {
		if a.Kind != anomaly.Gap || a.To <= end {
			continue
		}
		isInSegmentOfLine := cleaned > 0 && l.Segments[a.Segment].BaseOffset <= cleaned
		mayBeInherited := l.Sparse && (a.From < beforeChange || !isOnOtherReplica(p, c, a))
		if isInSegmentOfLine || mayBeInherited {
			end = max(end, endOfBatches(l, a.Segment))
		}
	}
	return end
}

// gapsIn returns the gaps that overlap the offsets [from, to). The pass lists only the first ones, and a quick run or a
// bundle cannot supply the others.
func gapsIn(l *replica.Log, from, to int64) (gaps []anomaly.Anomaly, isComplete bool) {
	list := l.Anomalies.Kept
	isComplete = len(lists.Filter(list, replica.IsGap)) == l.Anomalies.Counts[anomaly.Gap]+l.Anomalies.Counts[anomaly.SegmentGap]
	if !isComplete && len(l.Unread) == 0 && !l.FromBundle() {
		if all, err := l.AnomaliesIn(from, to); err == nil { // the comparison reports a failed read
			list = all
			isComplete = true
		}
	}
	isSkipped := slices.ContainsFunc(l.Unread, func(u logdir.UnreadRange) bool { return u.From < to && from < u.To })
	return lists.Filter(list, func(a anomaly.Anomaly) bool { return replica.IsGap(a) && a.From < to && from < a.To }), isComplete && !isSkipped
}

// isOnOtherReplica reports whether another replica of the same history is known to have all offsets of a gap.
func isOnOtherReplica(p *model.Partition, c *model.Copy, gap anomaly.Anomaly) bool {
	return slices.ContainsFunc(p.ReadableLive(), func(other *model.Copy) bool {
		l := other.Log
		covers := l.LogStartOffset <= gap.From && gap.To <= l.LogEndOffset
		if other == c || !covers || l.DivergesFrom(c.Log) {
			return false
		}
		gaps, isComplete := gapsIn(l, gap.From, gap.To)
		return isComplete && len(gaps) == 0
	})
}

// endOfBatches returns the offset after the last batch of a segment.
func endOfBatches(l *replica.Log, segment int) int64 {
	if segment+1 == len(l.Segments) {
		return l.LogEndOffset
	}
	for _, a := range l.Anomalies.Kept {
		if a.Kind == anomaly.SegmentGap && a.Segment == segment+1 {
			return a.From
		}
	}
	return l.Segments[segment+1].BaseOffset
}
