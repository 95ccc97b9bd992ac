package model

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/internal/lists"
)

// PartialCount counts the committed transactions that a loss has left visible only in part.
type PartialCount struct {
	// Proven counts those that certainly lack records, and Possible the others.
	Proven, Possible int
	// Restorable counts those of Proven whose missing records are all in some copy.
	Restorable int
	// Untraced is set if the inputs do not list all transactions from the time of the loss.
	Untraced bool
}

// LastRewind returns the time in which a partition last went on from a log that may lack its end: from the last sign of
// the old leader until the election. It is zero if the cluster state shows none, and while a crash is pending.
func (p *Partition) LastRewind() (period Period) {
	if p.PendingCrash() != nil {
		return period
	}
	period = p.rebuildPeriod()
	crash := lists.LastOrNil(p.Crashes)
	if crash != nil {
		period = Period{crash.FirstMs(), crash.TimeMs}
	}
	for i, c := range slices.Backward(p.Changes) {
		endsCrash := crash != nil && c.LeaderEpoch == crash.LeaderEpoch
		if !c.Unclean || c.TimeMs <= period.ToMs || endsCrash {
			continue
		}
		for i > 0 && p.Changes[i-1].Leader < 0 {
			i--
		}
		return Period{p.Changes[i].TimeMs, c.TimeMs}
	}
	return period
}

// rebuildPeriod returns the time from the last record before a rebuild of the metadata until the first election after
// it, or zero. The lost metadata may have shown a crash or an unclean election.
func (p *Partition) rebuildPeriod() (period Period) {
	at := slices.IndexFunc(p.Changes, func(c kraft.Change) bool { return c.Leader >= 0 })
	if at <= 0 || !p.Cluster.IsFromRebuild(&p.Changes[0]) {
		return period
	}
	elected := &p.Changes[at]
	period = Period{p.Changes[0].TimeMs, elected.TimeMs}
	if c := p.CurrentCopy(); c != nil {
		if written, _ := c.Log.TimesAround(StartOrLogEnd(c, elected.LeaderEpoch)); written > 0 {
			period.FromMs = min(period.FromMs, written)
		}
	}
	return period
}

// IsFromRebuild reports whether a rebuild of the metadata has written a partition's state. Only rebuilt metadata have
// partitions before any broker has registered.
func (cl *Cluster) IsFromRebuild(c *kraft.Change) bool {
	if !c.FromSnapshot || c.Leader >= 0 || cl.StateFromZooKeeper() {
		return false
	}
	for _, b := range cl.State.Brokers {
		if len(b.Events) > 0 && b.Events[0].Offset <= c.Offset {
			return false
		}
	}
	return true
}

// CurrentCopy returns the leader's copy. While nobody leads, as after all brokers were stopped, it returns the longest
// replica if an eligible one has the same history. It returns nil if there is no such copy.
func (p *Partition) CurrentCopy() *Copy {
	live := p.ReadableLive()
	if p.Ruling.Leader != nil || len(live) == 0 {
		return p.Ruling.LeaderCopy
	}
	longest := Longest(live)
	if slices.ContainsFunc(live, func(c *Copy) bool { return c.Broker.In(p.Ruling.Eligible) && !c.Log.DivergesFrom(longest.Log) }) {
		return longest
	}
	return nil
}
