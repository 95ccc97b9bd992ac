package replica

import "kafsck/epoch"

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
	if !isServed || l.Partition == nil { // the outline of a log has no directory
		return 0, false
	}
	return l.Partition.LogDir.LogStarts.Line(l.Partition)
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
	for _, r := range l.Lineage {
		if r.From <= from {
			before = r.Epoch
		}
		if r.To >= to && after < 0 {
			after = r.Epoch
		}
	}
	if before >= 0 && before == after {
		return []int32{before}
	}
	entries := epoch.Load(l.Credible())
	first := entries.EpochFor(from)
	last := entries.EpochFor(to - 1)
	isBounded := last < entries.Latest() || last == after
	fitsBatches := first >= max(before, 0) && (after < 0 || (last <= after && entries.Has(after)))
	if !isBounded || !fitsBatches {
		return nil
	}
	for _, e := range entries {
		if first <= e.Epoch && e.Epoch <= last {
			epochs = append(epochs, e.Epoch)
		}
	}
	return epochs
}
