package model

import (
	"slices"

	"kafsck/epoch"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/transactions"
)

// DeletedIn returns the offset below which the records of a copy are proved to be deleted, or 0. They are no loss, and
// nothing may send them again. A copy that no broker serves has no checkpoints, so those of the replicas count for it.
func (p *Partition) DeletedIn(c *Copy) int64 {
	below := max(c.Extent().ProvedDeletion(), p.deletedBeforeKept(c))
	if c.State.Served() {
		return below
	}
	for _, other := range p.witnesses(c) {
		first, ok := firstEntry(other)
		if !ok || first.StartOffset <= max(below, localStart(c)) {
			continue
		}
		to := min(first.StartOffset, other.Extent().ProvedDeletion(), c.Log.LogEndOffset)
		own := c.Log.Epochs().At(to - 1)
		isSameHistory := own == first.Epoch || own == other.Log.Epochs().At(to-1)
		if own >= 0 && isSameHistory {
			below = max(below, to)
		}
	}
	return below
}

// deletedBeforeKept returns the deletion that the checkpoints showed when kafsck prestart kept a copy, or 0. A follower
// begins a lost epoch file within an epoch too, so that file alone counts only on the leader.
func (p *Partition) deletedBeforeKept(c *Copy) int64 {
	if c.Log.Partition == nil || c.Log.Partition.Origin == nil {
		return 0
	}
	start := c.Log.Partition.Origin.Start
	if start == nil {
		return 0
	}
	if cutsEpochOf(c, epoch.Entry{Epoch: start.Epoch, StartOffset: start.Offset}) && p.hasLed(c, start.Epoch) {
		return start.Offset
	}
	return min(start.Offset, start.Line)
}

// hasLed reports whether a copy's broker was the leader in an epoch, and so fetched none of its batches.
func (p *Partition) hasLed(c *Copy, leaderEpoch int32) bool {
	return slices.ContainsFunc(p.Changes, func(x kraft.Change) bool { return x.LeaderEpoch == leaderEpoch && c.Broker.Is(x.Leader) })
}

// IsCleanedBelowStart reports whether a transaction without a marker is only what the cleaner has left below the log start.
// The cleaner would not have gone beyond that start if the broker had the transaction open.
func (p *Partition) IsCleanedBelowStart(c *Copy, t *transactions.Transaction) bool {
	if !t.Gap || t.FromSnapshot {
		return false
	}
	start := p.LatestLogStart(c)
	return t.Last < start && start < c.Log.CleanedBelow().Possible
}

// NewerBelowStart returns the offsets below the start of a log at which a holder has a later leader epoch than the log begins
// with. The log never had those records, so it has not deleted them: a replica that was far behind wrote them after an election.
func (p *Partition) NewerBelowStart(log, holder *Copy) (offsets []replica.Span) {
	local := log.Log.LogStartOffset
	if holder.Log.LogStartOffset >= local || log.Log.Partition == nil {
		return nil
	}
	begins := int32(-1)
	if r, found := lists.Find(log.Log.Lineage, func(r epoch.Range) bool { return r.To > local }); found {
		begins = r.Epoch
	}
	if first, found := firstEntry(log); found {
		begins = max(begins, first.Epoch, epoch.Load(log.Log.Credible()).EpochFor(local))
	}
	if begins < 0 {
		return nil
	}
	// A later epoch that an earlier one follows is damage, and no other history.
	for _, r := range slices.Backward(holder.Log.Lineage) {
		if r.Epoch <= begins {
			break
		}
		offsets = append(offsets, replica.Span{From: r.From, To: r.To})
	}
	return spans.Clip(spans.Merge(offsets), holder.Log.LogStartOffset, p.StartOf(log))
}
