package logstart

import (
	"slices"

	"kafsck/broker/processes"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/logdir/extent"
	"kafsck/replica"
)

// UndoneDeletion returns the first offsets of a log, if a crash has undone their deletion. Only its leader-epoch-checkpoint
// stays cut. Kafka serves those records again, but no remote one whose epoch it does not know.
func UndoneDeletion(of *model.Partition, c *model.Copy) (offsets replica.Span, found bool) {
	p := partition{of}
	x := c.Extent()
	first, hasEntry := model.FirstEntry(c)
	if !hasEntry || !p.mayHaveUndone(c, x, first.StartOffset) {
		return offsets, false
	}
	line, _ := lineOf(c)
	lowest := x.Local // a new leader raises its log start to its first segment
	for _, s := range p.Remote.Held {
		if s.To > first.StartOffset {
			lowest = min(lowest, s.From)
		}
	}
	offsets = replica.Span{From: max(line, lowest), To: min(first.StartOffset, x.End)}
	isUndone := isLineCurrent(c, &x) || p.wasCutBeforeRestart(c) || p.leadsWithout(c, first.StartOffset)
	return offsets, offsets.From < offsets.To && isUndone
}

// mayHaveUndone reports whether the first entry of a copy's file can be a deletion that no repair and no leader brings back.
func (p partition) mayHaveUndone(c *model.Copy, x extent.Extent, entry int64) bool {
	if x.Remote.IsProved() {
		return c.Activity().IsAssumedToServe() // a stopped log gets its epochs from a repair
	}
	isExcused := x.DeletedBelow() > x.Loaded && !x.IsLineLost && !x.IsLineWrong()
	if !isExcused || p.isRepartition() { // Kafka Streams repeats its deletions
		return false
	}
	return !slices.ContainsFunc(p.ReadableLive(), func(other *model.Copy) bool {
		mayLead := other == p.Ruling.LeaderCopy || (p.Ruling.Leader == nil && other.Broker.In(p.Ruling.Eligible))
		if other == c || !mayLead {
			return false
		}
		theirs := other.Extent()
		hasOtherRecords := other.Log.DivergesFrom(c.Log) && other.Log.SharedEnd(c.Log) < entry
		return hasOtherRecords || max(theirs.Loaded, theirs.HiddenBelow()) >= entry
	})
}

// leadsWithout reports whether a running follower has a deletion that its leader lacks. It can then only have had it from an
// earlier leader.
func (p partition) leadsWithout(follower *model.Copy, start int64) bool {
	leader := p.Ruling.LeaderCopy
	return p.isReadAfter(leader, follower) && follower.Activity().IsAssumedToServe() && p.latestStartOf(leader) < start
}

// wasCutBeforeRestart reports whether a copy's leader-epoch-checkpoint was last written when its broker took over a partition
// without a leader, after a crash. Any deletion in that file is then from before its start, which has undone it. The first
// checkpoint of the log starts shows that only half a minute later.
func (p partition) wasCutBeforeRestart(c *model.Copy) bool {
	written := c.TimeOf(c.Log.Partition.EpochsFile)
	latest := c.Log.Credible().Latest()
	at := slices.IndexFunc(p.Changes, func(x kraft.Change) bool { return x.LeaderEpoch == latest })
	if written.IsZero() || at < 1 || p.Changes[at-1].Leader >= 0 {
		return false
	}
	if first, ok := model.FirstEntry(c); ok && c.Log.Epochs().At(first.StartOffset-1) == latest { // the deleted records are from after that start
		return false
	}
	isFromElection := c.Broker.Is(p.Changes[at].Leader) && written.Add(-model.CopySlack).UnixMilli() <= p.Changes[at].TimeMs
	hasCrashed := slices.ContainsFunc(p.Cluster.Runs[c.Broker.ID], processes.MayHaveRestartedUncleanly)
	return isFromElection && hasCrashed
}
