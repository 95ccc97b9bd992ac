package loss

import (
	"fmt"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// uncleanElectionTraces finds unclean elections that abandoned a fork of which no copy is left.
func uncleanElectionTraces(p *model.Partition, leader *model.Copy) (out []model.Loss) {
	if p.Metadata.Part == nil || p.Stale {
		return nil
	}
	changes := p.Changes
	previous := int32(-1) // epoch of the previous unclean election
	for i := range changes {
		c := &changes[i]
		if !c.LeaderWritten || c.Leader < 0 || !c.Unclean {
			continue
		}
		if l, ok := uncleanElectionTrace(p, leader, changes, i, previous); ok {
			out = append(out, l)
		}
		previous = c.LeaderEpoch
	}
	return out
}

// earlierElectionTraces finds what elections had lost before a partition went offline, as when the cluster is stopped after
// the old leader has truncated. What a copy still has is among the losses of the candidates.
func earlierElectionTraces(p *model.Partition) []model.Loss {
	id, e := lastLeaderIn(p.Changes)
	last, found := lists.Find(p.ReadableLive(), func(c *model.Copy) bool { return c.Broker.Is(id) && (hasEpoch(c, e) || followsUncleanElections(p, c)) })
	if !found && p.PendingCrash() != nil {
		// The controller may have elected brokers that were dead already.
		found = true
		last = model.MostRecent(p.ReadableLive())
	}
	if !found {
		return nil
	}
	candidate, _ := lists.Find(p.Candidates, func(c model.Candidate) bool { return c.Leader == last.Broker })
	return slices.DeleteFunc(append(uncleanElectionTraces(p, last), emptyLeaderTraces(p, last)...), func(t model.Loss) bool {
		return slices.ContainsFunc(candidate.Losses, func(l model.Loss) bool {
			isBeforeFork := t.From != nil && l.To != nil && *l.To <= *t.From // a hole says nothing about the election
			return l.Counts() && !isBeforeFork && lists.ContainsAny(l.Epochs, t.Epochs)
		})
	})
}

// followsUncleanElections reports whether there were such elections, and a copy has batches from after the last one. A leader
// that has written nothing has its own epoch only in leader-epoch-checkpoint, which may be damaged.
func followsUncleanElections(p *model.Partition, c *model.Copy) bool {
	latest := c.Log.Epochs().Latest()
	return model.UncleanAfter(p, -1) && !model.UncleanAfter(p, latest)
}

func uncleanElectionTrace(p *model.Partition, leader *model.Copy, changes []kraft.Change, i int, previous int32) (model.Loss, bool) {
	c := &changes[i]
	loser, loserEpoch := lastLeaderIn(changes[:i])
	if loser < 0 || loser == c.Leader {
		return model.Loss{}, false
	}
	// A later unclean election may have returned to the old leader's fork.
	for _, v := range changes[i+1:] {
		if v.Unclean && v.LeaderWritten && v.Leader >= 0 {
			if hasEpoch(leader, loserEpoch) && !hasEpochBetween(leader, c.LeaderEpoch, v.LeaderEpoch) {
				return model.Loss{}, false
			}
			break
		}
	}
	// If the old leader has stayed down, its copy already shows the loss.
	returned := slices.ContainsFunc(changes[i:], func(x kraft.Change) bool { return slices.Contains(x.ISR, loser) })
	// A reassignment removed its replica, and its start then set that aside and overwrote the high watermark. Nothing shows
	// any more whether a power cut had shortened that log.
	isStray := slices.ContainsFunc(p.Copies, func(x *model.Copy) bool { return x.Broker.Is(loser) && x.State == replica.Stray })
	if !returned && !isStray {
		for x := range p.ReadableCopies {
			if x.Broker.Is(loser) && x.State != replica.Prestart { // a kept end can be from an earlier start
				return model.Loss{}, false
			}
		}
	}
	highest := leader.Log.Epochs().Known.Before(c.LeaderEpoch)
	epochs := []int32{}
	for _, x := range kraft.ChangesBetween(changes[:i], max(previous, highest), c.LeaderEpoch-1) {
		if x.Leader >= 0 {
			epochs = append(epochs, x.LeaderEpoch)
		}
	}
	epochs = slices.Compact(epochs)
	var from *int64
	if previous <= highest {
		from = new(model.StartOrLogEnd(leader, c.LeaderEpoch))
	}
	if from != nil && hadNothingAbove(p, leader, c, *from) {
		return model.Loss{}, false
	}
	// Files that the old leader has set aside may show the loss as well.
	for x := range lists.Pointers(p.Losses) {
		reported := slices.ContainsFunc(x.HeldBy, func(b model.BrokerRef) bool { return b.Is(loser) })
		if reported && lists.ContainsAny(x.Epochs, epochs) {
			return model.Loss{}, false
		}
	}
	l := trace(0, 0, model.CauseUnclean, commitment.Evidence{Kind: commitment.UncleanElectionKind, Says: commitment.Unknown, Source: metadataSource(p, c.Offset),
		Claim: fmt.Sprintf("broker %d was elected uncleanly for epoch %d, replacing broker %d; it is unknown whether this lost any records", c.Leader, c.LeaderEpoch, loser)})
	l.From = from
	l.To = nil
	l.Records = nil
	l.Epochs, l.Election = epochs, model.ElectionOf(p, c)
	return l, true
}

// lastLeaderIn returns the last broker that led during some changes, and its epoch, or -1.
func lastLeaderIn(changes []kraft.Change) (broker, e int32) {
	for _, c := range slices.Backward(changes) {
		if c.Leader >= 0 {
			return c.Leader, c.LeaderEpoch
		}
		// The partition went offline, and then the metadata of its last leader expired.
		members := slices.Concat(c.ISR, c.LastKnownELR)
		if c.Offset == changes[0].Offset && len(members) == 1 && c.LeaderEpoch > 0 {
			return members[0], c.LeaderEpoch - 1
		}
	}
	return -1, -1
}

// hadNothingAbove reports whether the former leader was down at an election, and its log then ended exactly where the
// new leader's epoch begins. What a crash may have taken from it before is reported as that crash.
func hadNothingAbove(p *model.Partition, leader *model.Copy, elected *kraft.Change, offset int64) bool {
	run := p.FormerLeader(elected.LeaderEpoch)
	if run == nil || !run.Down.Recorded() || run.Down.Offset > elected.Offset {
		return false
	}
	end, known := p.EndLeftBy(run)
	mayHaveMoved := offset > 0 && offset <= p.StartOf(leader) // retention moves the start of an epoch
	return known && end == offset && !mayHaveMoved
}

func hasEpoch(c *model.Copy, e int32) bool { return c.Log.Epochs().Known.Has(e) }

func hasEpochBetween(c *model.Copy, from, to int32) bool {
	return c.Log.Epochs().Known.Before(to) >= from
}
