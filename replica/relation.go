package replica

import (
	"cmp"

	"kafsck/epoch"
)

// LeaderEpochs returns what the log knows about its leader epochs, for [epoch.Relate].
func (l *Log) LeaderEpochs() epoch.Log {
	return epoch.Log{Batches: l.Lineage, Checkpoint: l.Credible(), End: l.LogEndOffset}
}

// DivergesFrom reports whether leader epochs prove that the log has records which are not in the history of other.
func (l *Log) DivergesFrom(other *Log) bool {
	return epoch.Relate(l.LeaderEpochs(), other.LeaderEpochs()).Kind == epoch.Diverged
}

// SharedEnd returns the offset after the last intact batch that belongs to the history of other. If there is no such
// batch, it returns the base offset of the first segment. The log must have a segment.
func (l *Log) SharedEnd(other *Log) int64 {
	return max(epoch.Relate(epoch.Log{Batches: l.Lineage}, other.LeaderEpochs()).SharedEnd, l.Segments[0].BaseOffset)
}

// CompareRecency orders logs by the latest leader that they followed, and then by their ends. The epoch comes first
// because a longer log of an earlier epoch may have records that Kafka has discarded.
func CompareRecency(a, b *Log) int {
	return cmp.Or(cmp.Compare(a.LatestEpoch(), b.LatestEpoch()), cmp.Compare(a.LogEndOffset, b.LogEndOffset))
}
