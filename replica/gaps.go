package replica

import (
	"math"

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

// CleanerOffset returns the offset from which this replica's own cleaner has not touched the log, by its checkpoint. It is
// the largest int64 if that file is lost.
func (l *Log) CleanerOffset() int64 {
	file := l.Partition.LogDir.CleanerOffsets
	if line, isListed := file.Line(l.Partition); isListed {
		return line
	}
	if file == nil || file.Malformed != nil {
		return math.MaxInt64
	}
	return 0
}
