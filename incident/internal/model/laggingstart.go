package model

import "kafsck/epoch"

// compareEpochs compares a copy's leader-epoch-checkpoint with its batches. A request to delete records removes the entries
// below the new log start at once, and log-start-offset-checkpoint follows up to a minute later. Between the two, a healthy
// file lacks the first epochs.
func compareEpochs(c *Copy, in epoch.Comparison) []epoch.Difference {
	differences := epoch.Compare(in)
	if epoch.Agrees(differences) || len(in.File) == 0 || !startMayLag(c) {
		return differences
	}
	in.LogStart = max(in.LogStart, min(in.File[0].StartOffset, in.LogEnd))
	afterDeletion := epoch.Compare(in)
	if epoch.Agrees(afterDeletion) {
		return afterDeletion
	}
	return differences
}

// startMayLag reports whether file times show that a running broker wrote leader-epoch-checkpoint, and has not written its
// log starts since.
func startMayLag(c *Copy) bool {
	dir := c.Log.Partition.LogDir
	hasCheckpoints := dir != nil && dir.LogStarts != nil && dir.HighWatermarks != nil
	if !hasCheckpoints || dir.CleanShutdown {
		return false
	}
	times := c.Disk.Window.Times
	starts := times.Of(dir.LogStarts.File)
	epochs := times.Of(c.Log.Partition.EpochsFile)
	runningUntil := times.Of(dir.HighWatermarks.File).Add(CheckpointInterval)
	return !starts.IsZero() && epochs.After(starts) && !epochs.After(runningUntil)
}
