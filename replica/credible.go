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
		return l.load(l.Corrected)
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
