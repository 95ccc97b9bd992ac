package replica

import (
	"kafsck/epoch"
	"kafsck/internal/lists"
)

// Credible returns leader-epoch-checkpoint as evidence: Corrected if intact batches contradict an entry, and otherwise the
// file as it is stored.
func (l *Log) Credible() epoch.Cache {
	if l.Corrected != nil {
		return l.Corrected
	}
	return l.Checkpoint
}

// CredibleLoaded is Loaded for the entries of Credible.
func (l *Log) CredibleLoaded() epoch.Cache {
	if l.Corrected != nil {
		return l.Epochs().loaded
	}
	return l.Loaded
}

// SetReportedEpochs gives a log that has no leader-epoch-checkpoint the entries that its running broker has reported.
func (l *Log) SetReportedEpochs(entries epoch.Cache) {
	l.Checkpoint = entries
	l.Loaded = entries
}

// load returns the cache that Kafka makes of some entries. LogLoader truncates it at the checkpointed start offset even if
// that is below the first segment. With tiered storage, this keeps the epochs of the remote segments.
func (l *Log) load(entries []epoch.Entry) epoch.Cache {
	cache := epoch.Load(entries).TruncateFromEnd(l.LogEndOffset)
	if start, ok := l.checkpointedStart(); ok {
		return cache.TruncateFromStart(start)
	}
	return cache
}

// checkpointedStart returns the log's line in log-start-offset-checkpoint.
func (l *Log) checkpointedStart() (offset int64, ok bool) {
	isServed := l.State == Live || l.State == Future
	isOutline := l.Partition == nil || l.Partition.LogDir == nil
	if !isServed || isOutline {
		return 0, false
	}
	return l.Partition.LogStartLine().Loaded()
}

// ShownEpochs returns the leader epochs of the offsets [from, to), which may be damaged or missing, or nil unless the
// batches around them or the credible checkpoint show all of them. The last entry of a checkpoint has no end, so it shows
// nothing beyond the log.
func (l *Log) ShownEpochs(from, to int64) (epochs []int32) {
	if !l.Ascending || from >= to {
		return nil
	}
	before := int32(-1)
	after := int32(-1)
	if r := lists.LastOrNil(lists.Through(l.Lineage, from, func(r *epoch.Range) int64 { return r.From })); r != nil {
		before = r.Epoch
	}
	_, rest, _ := l.Epochs().Split(to - 1)
	if r, found := lists.Find(rest, func(r epoch.Range) bool { return r.Epoch >= 0 }); found {
		after = r.Epoch
	}
	if before >= 0 && before == after {
		return []int32{before}
	}
	entries := l.Epochs().listed()
	first := entries.EpochFor(from)
	last := entries.EpochFor(to - 1)
	isBounded := last < entries.Latest() || last == after
	fitsBatches := first >= max(before, 0) && (after < 0 || (last <= after && entries.Has(after)))
	if !isBounded || !fitsBatches {
		return nil
	}
	for _, e := range lists.Between(entries, first, last, func(e *epoch.Entry) int32 { return e.Epoch }) {
		epochs = append(epochs, e.Epoch)
	}
	return epochs
}
