package crash

import (
	"slices"

	"kafsck/broker/processes"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// This file has the evidence in one partition that a process did not complete its shutdown.

// lostOwnRecords reports whether the last leader before an outage has less of its own epoch than a follower has, or than
// its high watermark shows. It had followed nobody, so no truncation explains that.
func (j judge) lostOwnRecords(run *model.Run) bool {
	if !run.Stopping.Recorded() {
		return false
	}
	stopped := j.indexAt(run.Stopping.Offset)
	if stopped < 0 || j.Changes[stopped].Leader != run.Broker {
		return false
	}
	e := j.Changes[stopped].LeaderEpoch
	next, isElected := lists.Find(j.Changes[stopped:], func(c kraft.Change) bool { return c.LeaderEpoch > e && c.Leader >= 0 })
	if isElected && next.Leader != run.Broker {
		return false
	}
	for _, c := range j.ReadableLive() {
		knowsNext := c.Log.Epochs().Has(next.LeaderEpoch) || c.Log.Credible().Has(next.LeaderEpoch)
		if isElected && knowsNext {
			return j.hasRecordsFrom(e, model.StartOrLogEnd(c, e+1))
		}
		if !isElected && c.Broker.Is(run.Broker) && isLeftBy(c, run) {
			watermark := c.Log.HighWatermark
			return j.hasRecordsFrom(e, c.Log.LogEndOffset) || (watermark != nil && *watermark > c.Log.LogEndOffset)
		}
	}
	return false
}

// leftSignOfPowerCut reports whether the newest process of a broker has left a log that ends as after a power cut.
func (j judge) leftSignOfPowerCut(run *model.Run) bool {
	if run.Replaced.Recorded() || run.Ending == processes.Flushed {
		return false
	}
	return slices.ContainsFunc(j.ReadableLive(), func(c *model.Copy) bool {
		return c.Broker.Is(run.Broker) && !c.Hot() && j.inputs.PowerCutSign(j.Partition, c) != nil
	})
}

// hasRecordsFrom reports whether a copy has batches of an epoch at or above an offset.
func (j judge) hasRecordsFrom(e int32, offset int64) bool {
	for c := range j.ReadableCopies {
		for _, r := range c.Log.Lineage {
			if r.Epoch == e && r.To > offset {
				return true
			}
		}
	}
	return false
}

// isLeftBy reports whether a copy is the entire log that a process left without the marker of a clean shutdown.
func isLeftBy(c *model.Copy, run *model.Run) bool {
	dir := c.Log.Partition
	if dir.LogDir.CleanShutdown || dir.IsLoose() {
		return false
	}
	if own := c.Disk.Metadata; own != nil {
		return own.EndOffset > run.Stopping.Offset
	}
	return c.Activity().LooksStopped && c.Disk.Newest.UnixMilli() >= run.Stopping.TimeMs
}
