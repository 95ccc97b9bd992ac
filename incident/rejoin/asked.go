package rejoin

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// standingOf prefers the running cluster to a stopped broker's own metadata, which end when it went down.
func standingOf(p *model.Partition, c *model.Copy) model.Standing {
	switch a := p.Asked; {
	case a == nil:
	case a.Outcome == model.AskedLongest && len(a.State.Replicas) == 1:
		return model.OnlyReplica
	case a.Outcome == model.AskedLongest, a.Outcome == model.AskedFollowerLonger:
		return model.LastInSync
	case isLedElsewhere(p, c):
		return model.HasInSyncPeer
	}
	return model.StandingIn(p, c.Broker)
}

// isLedElsewhere reports whether a replica was compared with a running leader on another broker. Its start then truncates no
// other replica, and what it truncates of this one is known.
func isLedElsewhere(p *model.Partition, c *model.Copy) bool {
	return p.Asked != nil && p.Asked.Outcome.HasLeader() && !c.Broker.Is(p.Asked.State.Leader)
}

// applyAnswer corrects what one disk has to assume about the other replicas.
func applyAnswer(x *model.OwnLog, p *model.Partition, c *model.Copy) {
	a := p.Asked
	if a == nil || a.State == nil {
		return
	}
	x.MayLackOldest = x.MayLackOldest && !a.HasOldest && x.AtStart < model.KeepsHole
	x.IsUnelectable = x.IsUnelectable && !c.Broker.In(a.State.ISR) && !c.Broker.In(a.State.ELR)
	if x.Standing == model.LastInSync && !a.State.IsELRUnknown {
		x.OtherELR = lists.Without(a.State.ELR, c.Broker.Is)
	}
	_, areEndsKnown := p.EndOfOthers()
	if isLedElsewhere(p, c) || (areEndsKnown && x.AtStart <= model.FindsShort) {
		x.UnreadISR = nil
	}
	if a.WasFetched {
		x.KeepsTombstonesMs = nil
	}
	x.NeedsComparison = x.NeedsComparison || a.Outcome == model.AskedFollowerLonger
}

// outlastsFollowers reports whether no other replica is longer than what the start leaves of this one.
func outlastsFollowers(p *model.Partition, c *model.Copy) bool {
	return p.Asked != nil && p.Asked.Outcome == model.AskedLongest && !c.DropsRecords
}

// hasOtherDisk reports whether a partition has another replica that is not dead.
func hasOtherDisk(p *model.Partition, c *model.Copy) bool {
	var replicas []int32
	if state := model.SurveyOf(p); state != nil {
		replicas = state.Replicas
	} else {
		replicas = lists.Last(p.Changes).Replicas
	}
	return slices.ContainsFunc(replicas, func(id int32) bool {
		return !c.Broker.Is(id) && !slices.Contains(p.Cluster.Dead, id)
	})
}
