package history

import (
	"fmt"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/crash"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// findCrashes judges each partition by the metadata alone. Join refines that with its logs.
func (h *History) findCrashes(in *model.Inputs) {
	for _, p := range h.Partitions {
		if p.Topic.RemovedAt >= 0 {
			continue
		}
		x := &model.Partition{Name: p.Name, Topic: p.Topic.Name, Number: p.Number, Cluster: h.Cluster, Changes: p.Changes, Stale: p.Ahead >= 0}
		crash.Find(in, x)
		// What an election of a replica that was out of sync lost depends on the logs.
		x.Crashes = slices.DeleteFunc(x.Crashes, func(c model.Crash) bool { return !c.Pending && !c.Resumed })
		p.history = h
		p.joinCrashes(x)
	}
}

// joinCrashes copies the crashes of a judged partition, and corrects the elections after them. A leader that continues
// its own log loses nothing only if that log is complete.
func (p *PartitionHistory) joinCrashes(x *model.Partition) {
	p.Crashes = nil
	for c := range lists.Pointers(x.Crashes) {
		if p.history == nil || !p.history.within(c.TimeMs) {
			continue
		}
		p.Crashes = append(p.Crashes, *c)
		for u := range lists.Pointers(p.Unclean) {
			if p.Changes[u.Index].LeaderEpoch == c.LeaderEpoch {
				u.afterCrash(x, c)
			}
		}
	}
}

func (u *UncleanElection) afterCrash(x *model.Partition, c *model.Crash) {
	for l := range lists.Pointers(x.Losses) {
		if l.Cause == model.CauseCrash && x.CrashBefore(l) == c {
			u.Losses = append(u.Losses, *l)
		}
	}
	switch {
	case u.hasLoss(commitment.Yes):
		u.Lost, u.Why = LostYes, fmt.Sprintf("broker %d had crashed, and its log lacks committed records", c.Leader)
	case u.hasLoss(commitment.Unknown):
		u.Lost, u.Why = LostMaybe, fmt.Sprintf("broker %d had crashed, and its log lacks records that may have been committed", c.Leader)
	case c.Open():
		u.Lost, u.Why = LostUnknown, "all in-sync replicas had crashed, so unflushed records may be lost without leaving any evidence"
	case u.SameLeader:
		u.Lost, u.Why = LostNothing, fmt.Sprintf("broker %d was also the previous leader, and nothing shows that its crash lost records", c.Leader)
	}
}
