package model

import (
	"slices"

	"kafsck/epoch"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir/extent"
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
	for _, other := range p.Witnesses(c) {
		first, ok := FirstEntry(other)
		if !ok || first.StartOffset <= max(below, LocalStart(c)) {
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
	if CutsEpochOf(c, epoch.Entry{Epoch: start.Epoch, StartOffset: start.Offset}) && p.HasLed(c, start.Epoch) {
		return start.Offset
	}
	return min(start.Offset, start.Line)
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
	if first, found := FirstEntry(log); found {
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

// LatestLogStart returns the local log start that a copy's broker may have had in memory.
func (p *Partition) LatestLogStart(c *Copy) int64 {
	return max(c.Log.LogStartOffset, c.Extent().DeletedBelow())
}

// DeletedOnBoth returns the offset below which two copies need not agree, because both show a deletion that their log starts
// lack. A follower may have begun again after the deleted records. It is 0 if lost epoch files would look the same.
func (p *Partition) DeletedOnBoth(a, b *Copy) int64 {
	x := a.Extent()
	y := b.Extent()
	hasHappened := func(x extent.Extent) bool {
		return x.Latest.IsProved() || (x.Latest.IsPossible() && x.Effect == extent.Readable)
	}
	if !hasHappened(x) && !hasHappened(y) {
		return 0
	}
	start := func(x extent.Extent) int64 { // a follower's may be above its end
		if x.Latest.IsPossible() {
			return max(x.Loaded, x.Latest.Offset)
		}
		return x.Loaded
	}
	return min(start(x), start(y))
}

// UnexcusedOf returns the offsets below the start of a replica that the findings do not count as Kafka's own work, or an empty span.
func (p *Partition) UnexcusedOf(c *Copy) replica.Span {
	for f := range lists.Pointers(p.Findings) {
		isOfStart := f.Code == finding.OldestSegmentRemoved || f.Code == finding.LogStartOutdated || f.Code == finding.LogStartsDiffer
		if isOfStart && f.Severity > finding.Note && f.At.Broker == c.Broker.Name {
			return replica.Span{From: f.At.From, To: f.At.To}
		}
	}
	return replica.Span{}
}
