package model

import (
	"slices"

	"kafsck/logdir"
)

// isEmptiedByStart reports whether a start has emptied the log starts and the recovery points of a copy's log directory.
// A KRaft broker loads its logs only once it has registered. If it gives up earlier, LogManager.shutdown still writes both
// files, and leaves the high watermarks alone.
func isEmptiedByStart(c *Copy) bool {
	dir := c.Log.Partition.LogDir
	hasWatermarks := dir.HighWatermarks != nil && len(dir.HighWatermarks.Entries) > 0
	if !hasWatermarks || !listsNoLog(dir.RecoveryPoints) || !listsNoLog(dir.LogStarts) {
		return false
	}
	// A broker that has just got its first logs has such files too, until it writes them again.
	hasRunSince := c.timeOfCheckpoint(dir.HighWatermarks).After(c.timeOfCheckpoint(dir.RecoveryPoints))
	isNew := hasRunSince && !c.timeOfCheckpoint(dir.RecoveryPoints).IsZero()
	return dir.CleanShutdown || (!isNew && !c.isRunning())
}

// listsNoLog reports whether a checkpoint is well-formed, and has no entry.
func listsNoLog(f *logdir.CheckpointFile) bool {
	isWritten := f != nil && f.File.Size > 0
	return isWritten && f.Malformed == nil && len(f.Entries) == 0
}

// mayFollowStop reports whether the broker may have been stopped when its log ended at the entry. If its epoch file was
// removed then, Kafka has begun a new one there. A stop leaves a producer snapshot, which the start after a later stop removes.
func (e *lateEntry) mayFollowStop() bool {
	hasStoppedSince := false
	for _, s := range e.c.Log.Partition.Segments {
		isOfStop := s.Snapshot != nil && s.Log == nil
		if isOfStop && s.BaseOffset == e.StartOffset {
			return true
		}
		hasStoppedSince = hasStoppedSince || (isOfStop && e.StartOffset < s.BaseOffset && s.BaseOffset < e.x.End)
	}
	for i, elected := range e.p.Changes {
		if elected.LeaderEpoch == e.Epoch && !elected.FromSnapshot {
			return e.hasStoppedAfter(i)
		}
	}
	return hasStoppedSince
}

// hasStoppedAfter reports whether the metadata show a restart of the broker after a change, at about the time of the entry's
// records.
func (e *lateEntry) hasStoppedAfter(change int) bool {
	earliestMs, _ := e.c.Log.TimesAround(e.StartOffset)
	_, latestMs := e.c.Log.TimesAround(e.StartOffset + 1)
	marginMs := e.c.timing().FollowerLag().LongestMs
	return slices.ContainsFunc(e.p.Cluster.Runs[e.c.Broker.ID], func(r Run) bool {
		stop := r.Down
		if r.Stopping.Recorded() {
			stop = r.Stopping
		}
		isNear := earliestMs-marginMs <= stop.TimeMs && stop.TimeMs <= latestMs+marginMs
		return r.Replaced.Recorded() && stop.Offset > e.p.Changes[change].Offset && isNear
	})
}
