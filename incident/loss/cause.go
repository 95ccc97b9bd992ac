package loss

import (
	"slices"

	"kafsck/diff"
	"kafsck/epoch"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// causeOf returns why the leader's log lacks the records of g, and the election that removed them, if any. The records
// begin at the offset from and were written in epoch e.
func causeOf(p *model.Partition, leader *model.Copy, g part, from int64, e int32) (string, *model.Election) {
	switch g.Reason {
	case diff.Rotten:
		return model.CauseDamage, nil
	case diff.Latest:
		return model.CauseRecordLoss, nil
	}
	removed := removingElection(p, leader, from, e, g.copies)
	if g.Reason == diff.Other && from < leader.Log.LogStartOffset { // the leader's own epochs no longer show that fork
		removed = electionAfter(p, leader, from, e, g.copies)
	}
	if removed != nil {
		return electionCause(p, removed)
	}
	end := leader.Log.LogEndOffset
	continuesLeader := g.From >= end && !g.forked
	switch {
	case g.Reason == diff.Absent && g.To <= end && g.From < end:
		return model.CauseMissingRange, nil
	case g.Reason == diff.Absent && continuesLeader && leader.Log.LatestEpoch() <= e:
		return model.CauseLeaderBehind, nil // a leader in a newer epoch may have lost them at its election instead
	}
	return model.CauseUnknown, nil
}

// traceCause is causeOf for records that no copy holds. They begin at the offset from, and were written in one of the
// epochs. The cause is unknown unless all those epochs lead to the same kind of election.
func traceCause(p *model.Partition, leader *model.Copy, from int64, epochs ...int32) (cause string, election *model.Election) {
	cause = model.CauseUnknown
	for i, e := range slices.Sorted(slices.Values(epochs)) {
		removed := removingElection(p, leader, from, e, nil)
		if removed == nil || (i > 0 && removed.Unclean != election.Unclean) {
			return model.CauseUnknown, nil
		}
		cause, election = electionCause(p, removed)
	}
	return cause, election
}

func electionCause(p *model.Partition, c *kraft.Change) (string, *model.Election) {
	if c.Unclean {
		return model.CauseUnclean, model.ElectionOf(p, c)
	}
	return model.CauseNotReplicated, model.ElectionOf(p, c)
}

// excuseElections withdraws a clean election as the cause of a loss if its leader had once had the records.
func excuseElections(p *model.Partition, leader *model.Copy, losses []model.Loss) {
	wasDropped := func(e int32) bool { return !inheritsEpoch(p, e, lastToShorten(leader, e)) }
	for l := range lists.Pointers(losses) {
		if l.Cause == model.CauseNotReplicated && len(l.Epochs) > 0 && !slices.ContainsFunc(l.Epochs, wasDropped) {
			l.Cause = model.CauseUnknown
			l.Election = nil
		}
	}
}

// removingElection returns the election since which the leading log has lacked the record that
// was written at an offset in epoch e. It is nil if no election in the metadata explains that.
func removingElection(p *model.Partition, leader *model.Copy, offset int64, e int32, holders []*model.Copy) *kraft.Change {
	left := model.StartOrLogEnd(leader, e+1)
	// The elected replica may have brought an unreplicated tail of an older epoch with it.
	if own := leader.EpochAt(offset); offset < left && (own < 0 || own >= e) {
		return nil // a hole in the leader's own part of epoch e
	}
	return electionAfter(p, leader, offset, e, holders)
}

// electionAfter is removingElection for a record that is not in the leader's history.
func electionAfter(p *model.Partition, leader *model.Copy, offset int64, e int32, holders []*model.Copy) (firstPossible *kraft.Change) {
	if p.Stale || p.Metadata.Part == nil || e < 0 {
		return nil
	}
	// A replica that has compacted the record away counts as a holder, because it once had the record.
	for _, c := range p.ReadableLive() {
		if c.Index != leader.Index && c.EpochAt(offset) == e && len(holders) > 0 {
			holders = append(slices.Clip(holders), c)
		}
	}
	// A holder kept the record while it followed later leaders, so those leaders had it too.
	for _, h := range holders {
		e = h.Log.Epochs().HighestNotIn(leader.Log.Epochs().Index, e)
	}
	if len(kraft.ChangesIn(p.Changes, e)) == 0 {
		return nil
	}
	for c := range lists.Pointers(kraft.ChangesAfter(p.Changes, e)) {
		if !isElection(c) {
			continue
		}
		start, known := epochStart(p, c.LeaderEpoch)
		switch {
		case known && start <= offset:
			if c.Unclean || firstPossible == nil {
				return c
			}
			return firstPossible
		case slices.ContainsFunc(holders, func(h *model.Copy) bool { return h.State == replica.Live && h.Broker.ID == c.Leader }):
			firstPossible = nil
		case c.Unclean:
			return c
		case firstPossible == nil:
			firstPossible = c
		}
	}
	return firstPossible
}

// epochStart is the lowest offset at which a live replica starts epoch e. Retention and
// compaction only ever move that offset up.
func epochStart(p *model.Partition, e int32) (start int64, known bool) {
	for _, c := range p.ReadableLive() {
		for _, entries := range []epoch.Cache{c.Log.Credible(), c.Log.Epochs().Rebuilt()} {
			if offset, found := entries.StartOf(e); found && (!known || offset < start) {
				start, known = offset, true
			}
		}
	}
	return start, known
}

// sameElection reports whether one known election caused both losses. They were then part of one
// leader's log, where an offset stands for one record.
func sameElection(a, b *model.Election) bool { return a != nil && b != nil && *a == *b }

// wereInOneLog is sameElection for a loss and the one that is to prove it committed. The election of the first can be too
// late: a failover dropped an unreplicated tail, and a crash then took all that the next leader had written in its place.
func wereInOneLog(p *model.Partition, l, proof *model.Loss) bool {
	if !sameElection(l.Election, proof.Election) {
		return false
	}
	// The epochs of a trace are only candidates.
	if l.Basis == "trace" || len(l.Epochs) == 0 || len(proof.Epochs) == 0 {
		return true
	}
	e := slices.Max(l.Epochs)
	later := slices.Min(proof.Epochs)
	return later <= e || inheritsEpoch(p, e, later) || slices.ContainsFunc(p.Copies, func(c *model.Copy) bool {
		return c.Readable() && c.EpochAt(*l.To-1) == e && hasEpoch(c, later)
	})
}

// sameCause reports whether two losses have the same cause and the same election, or none.
func sameCause(a, b *model.Loss) bool {
	return a.Cause == b.Cause && (a.Election == b.Election || sameElection(a.Election, b.Election))
}

// unmovedStart returns where an epoch began that a log lists at some offset. A new log start moves that entry up, and a copy that
// begins earlier still has it in its place.
func unmovedStart(p *model.Partition, log *model.Copy, e int32, start int64) int64 {
	if start > log.Log.LogStartOffset {
		return start
	}
	for c := range p.ReadableCopies {
		if c.State == replica.Live && hasEpoch(c, e) && c.IsRelatedTo(log) {
			start = min(start, model.StartOrLogEnd(c, e))
		}
	}
	return start
}

// successorStart returns the offset at which the next leader's epoch e starts. It uses log only if that is the current
// leader's, because what an unelected replica lacks proves nothing about a leader. Otherwise it uses any replica that
// knows the epoch. The end of a log proves nothing after a crash that has shortened logs.
func successorStart(p *model.Partition, log *model.Copy, leader, e int32) (int64, bool) {
	crash := p.PendingCrash()
	crashed := crash != nil && crash.Shortest != nil
	if log == p.Ruling.LeaderCopy && !crashed {
		if start, ok := log.Log.Epochs().AfterLoad.AtOrAfter(e); ok {
			return unmovedStart(p, log, e, start), true
		}
		return log.Log.LogEndOffset, true
	}
	for _, c := range p.ReadableLive() {
		if !hasEpoch(c, e) {
			continue
		}
		if start, ok := model.StartAtOrAfter(c, e); ok {
			return start, true
		}
	}
	// No replica knows the epoch, so the elected broker wrote nothing, and the epoch starts at its log end.
	for _, c := range p.ReadableLive() {
		if c.Broker.Is(leader) && !crashed {
			return c.Log.LogEndOffset, true
		}
	}
	return 0, false
}
