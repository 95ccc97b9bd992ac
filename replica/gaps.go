package replica

import (
	"math"

	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
)

// IsGap reports whether an anomaly is a range of missing offsets, inside a segment or between two.
func IsGap(a anomaly.Anomaly) bool { return a.Kind == anomaly.Gap || a.Kind == anomaly.SegmentGap }

// SetCompactedBelow states that the topic is no longer compacted, and that the cleaner has only worked below an offset.
// A log that has a gap there becomes Sparse.
func (l *Log) SetCompactedBelow(offset int64) {
	l.compactedBelow = offset
	l.Sparse = l.Sparse || l.Anomalies.Any(func(a anomaly.Anomaly) bool { return IsGap(a) && a.From < offset })
}

// SetDenseFrom states that no gap below an offset means missing records. Package incident does so for each log, from what
// all inputs say about compaction and deletions.
func (l *Log) SetDenseFrom(offset int64) { l.denseFrom = offset }

// DenseFrom returns the offset from which a gap means missing records. Below it, compaction explains a gap, or the log
// start hides it from every consumer.
func (l *Log) DenseFrom() int64 {
	if l.Sparse && l.compactedBelow == 0 {
		return math.MaxInt64 // nothing shows how far the cleaner came
	}
	return max(l.compactedBelow, l.denseFrom, l.LogStartOffset)
}

// IsUnexplainedGap reports whether an anomaly is a gap that reaches above DenseFrom.
func (l *Log) IsUnexplainedGap(a anomaly.Anomaly) bool { return IsGap(a) && a.To > l.DenseFrom() }

// comparesByRecord reports whether the cleaner may have made two replicas differ at an offset.
func (l *Log) comparesByRecord(offset int64) bool { return l.byRecord || offset < l.compactedBelow }

// CleanedBelow bounds the offset below which a cleaner has worked on the log. Kafka writes a deleted checkpoint anew with only
// the logs that it cleans next, and a follower copies the gaps of its leader. So without a line, the batches set the bounds.
func (l *Log) CleanedBelow() logdir.Bounds {
	cleaner := l.Partition.Cleaner()
	if cleaner.IsListed() {
		return cleaner.Bounds
	}
	return logdir.Bounds{Proved: l.ThinnedBelow, Possible: max(cleaner.Possible, l.GapsBelow())}
}

// GapsBelow returns the offset after all that looks like the work of a cleaner: its line, any gap, and any batch that lacks records.
func (l *Log) GapsBelow() int64 {
	offset := max(l.Partition.Cleaner().Proved, l.ThinnedBelow)
	for _, gap := range lists.Filter(l.Anomalies.Kept, IsGap) {
		offset = max(offset, gap.To)
	}
	if len(l.Lineage) > 0 && l.Lineage[0].From > l.LogStartOffset {
		offset = max(offset, l.Lineage[0].From)
	}
	return offset
}
