package model

import (
	"slices"

	"kafsck/broker/processes"
	"kafsck/format/kraft"
	"kafsck/replica"
)

// WithoutEpochs returns the first offsets of a running broker's tiered log, if a crash has undone their deletion. Its
// leader-epoch-checkpoint stays cut, and Kafka serves no remote record whose epoch it does not know.
func WithoutEpochs(p *Partition, c *Copy) (offsets replica.Span, found bool) {
	x := p.ExtentOf(c)
	first, hasEntry := firstEntry(c)
	if !hasEntry || !x.Remote.IsProved() || !c.mayBeRunning() {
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
	return offsets, offsets.From < offsets.To && (isLineCurrent(c, &x) || p.wasCutBeforeRestart(c))
}

// wasCutBeforeRestart reports whether a copy's leader-epoch-checkpoint was last written when its broker took over a partition
// without a leader, after a crash. Any deletion in that file is then from before its start, which has undone it. The first
// checkpoint of the log starts shows that only half a minute later.
func (p *Partition) wasCutBeforeRestart(c *Copy) bool {
	written := c.timeOf(c.Log.Partition.EpochsFile)
	latest := c.Log.Credible().Latest()
	at := slices.IndexFunc(p.Changes, func(x kraft.Change) bool { return x.LeaderEpoch == latest })
	if written.IsZero() || at < 1 || p.Changes[at-1].Leader >= 0 {
		return false
	}
	isFromElection := c.Broker.Is(p.Changes[at].Leader) && written.Add(-CopySlack).UnixMilli() <= p.Changes[at].TimeMs
	hasCrashed := slices.ContainsFunc(p.Cluster.Runs[c.Broker.ID], processes.MayHaveRestartedUncleanly)
	return isFromElection && hasCrashed
}
