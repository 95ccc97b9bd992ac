package model

import (
	"slices"

	"kafsck/epoch"
	"kafsck/internal/admin/clusterstate"
	"kafsck/internal/base/lists"
)

// compareEpochs compares a copy's leader-epoch-checkpoint with its batches. A request to delete records removes the entries
// below the new log start at once, and log-start-offset-checkpoint follows up to a minute later. Between the two, a healthy
// file lacks the first epochs.
func (p *Partition) compareEpochs(c *Copy, in epoch.Comparison) []epoch.Difference {
	differences := epoch.Compare(in)
	if epoch.Agrees(differences) || len(in.File) == 0 || !startMayLag(c) || p.refutesDeletion(c) {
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

// refutesDeletion reports whether no deletion can explain where a copy's file begins. That file was emptied, and its broker
// has then started and entered a new epoch. Kafka deletes no records of a topic that is only compacted, and a deletion
// reaches every in-sync replica that runs.
func (p *Partition) refutesDeletion(c *Copy) bool {
	last := p.Metadata.Last()
	if last == nil || p.Stale || len(c.Log.Checkpoint) == 0 {
		return false
	}
	policy := p.Config().Get(clusterstate.CleanupPolicy)
	if changed := lists.LastOrNil(p.PolicyChanges()); changed != nil && !policy.Has(DeletePolicy) {
		starts := c.Disk.Window.Times.Of(c.Log.Partition.LogDir.LogStarts.File)
		if changed.TimeMs < starts.UnixMilli() {
			return true
		}
	}
	written := c.Disk.Window.Times.Of(c.Log.Partition.EpochsFile)
	return slices.ContainsFunc(p.ReadableLive(), func(other *Copy) bool {
		l := other.Log
		if !other.Broker.In(last.ISR) || len(l.Checkpoint) == 0 || l.HighWatermarkFile == nil {
			return false
		}
		ranLater := other.Disk.Window.Times.Of(l.HighWatermarkFile).After(written.Add(CheckpointInterval))
		return ranLater && l.Checkpoint[0].StartOffset < c.Log.Checkpoint[0].StartOffset
	})
}
