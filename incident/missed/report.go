package missed

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// Report adds a divergence for each replica in p.Missed, and finds the replica from which the holders can fetch the
// partition again. It runs after the losses are known.
func Report(p *model.Partition) {
	p.Missed = slices.DeleteFunc(p.Missed, func(m *model.Missed) bool { return isRepairable(p, m) })
	markHolders(p)
	if len(p.Missed) == 0 {
		return
	}
	source := sourceOf(p)
	for _, m := range lists.Filter(p.Missed, (*model.Missed).IsReplica) {
		if source != nil {
			m.Source = &source.Broker
			m.SourceLeads = source == p.Ruling.LeaderCopy
		}
		if state := p.Metadata.Last(); state != nil {
			m.RefusesAcks = len(lists.Without(state.ISR, m.Holder.Broker.Is)) < min(p.MinISR, len(state.Replicas))
		}
		p.Divergences = append(p.Divergences, divergenceOf(p, m))
		withdrawHanging(p, m)
	}
}

// isRepairable reports whether the holder has lost the gap through damage, and another replica still has its records.
// The values are then no loss either, but the damage is reported instead, and its repair brings the tombstones back.
func isRepairable(p *model.Partition, m *model.Missed) bool {
	if !showsLoss(p.HolderOf(m), m.Gap.From, m.Gap.To) {
		return false
	}
	return slices.ContainsFunc(p.ReadableLive(), func(c *model.Copy) bool {
		for b, err := range c.Log.Blocks(m.Gap.From, m.Gap.To) {
			hasRecords := err == nil && b.Whole() && b.Records > 0
			if hasRecords && c.Index != m.Index {
				return true
			}
		}
		return false
	})
}

func divergenceOf(p *model.Partition, m *model.Missed) model.Divergence {
	holder := p.HolderOf(m)
	witness, _ := lists.Find(p.ReadableLive(), func(c *model.Copy) bool { return c.Broker == m.Witness })
	d := p.OneSided(m.Kind(), replica.Span{From: m.Ranges[0].From, To: lists.Last(m.Ranges).To}, holder, witness, holder)
	d.Missed = m
	return d
}

// withdrawHanging takes back the advice for a transaction that hangs because of a missed marker. An abort, or sending its
// records again, would change the replicas on which it has ended as well.
func withdrawHanging(p *model.Partition, m *model.Missed) {
	lacksMarker := func(first int64) bool {
		return slices.ContainsFunc(m.Transactions, func(t model.MissedTransaction) bool { return t.First == first })
	}
	p.Hanging = slices.DeleteFunc(p.Hanging, func(h model.Hanging) bool { return lacksMarker(h.First) })
	p.Findings = slices.DeleteFunc(p.Findings, func(f finding.Finding) bool {
		return f.Code == finding.HangingTransaction && f.At.Broker == m.Holder.Broker.Name && lacksMarker(f.At.From)
	})
}

// sourceOf returns a running, intact in-sync replica that has missed nothing, or nil. It prefers the leader, and then
// follows the assignment.
func sourceOf(p *model.Partition) *model.Copy {
	state := p.Metadata.Last()
	isCurrent := state != nil && !p.Stale && p.PendingCrash() == nil
	hasLeader := isCurrent && state.Leader >= 0 && p.Ruling.Judged
	if !hasLeader || slices.ContainsFunc(p.Missed, model.IsDisputed) || slices.ContainsFunc(p.Losses, isStillOnReplica) {
		return nil
	}
	for _, id := range slices.Concat([]int32{state.Leader}, state.Replicas) {
		c, found := lists.Find(p.ReadableLive(), func(c *model.Copy) bool { return c.Broker.Is(id) })
		if found && c.Broker.In(state.ISR) && isFit(p, c) {
			return c
		}
	}
	return nil
}

// isStillOnReplica reports whether a replica has lost records that it would drop by fetching the partition again.
func isStillOnReplica(l model.Loss) bool {
	return l.Counts() && slices.ContainsFunc(l.Copies, func(c model.CopyRef) bool { return c.State == replica.Live })
}

func isFit(p *model.Partition, c *model.Copy) bool {
	lacksRecords := slices.ContainsFunc(p.Divergences, func(d model.Divergence) bool {
		return d.Bad >= 0 && [2]*model.Copy{d.A, d.B}[d.Bad] == c && !d.CopiedLater
	})
	isDamage := func(a anomaly.Anomaly) bool { // a preallocated segment ends in zeros while its broker runs
		isLast := a.Segment == len(c.Log.Segments)-1
		return a.Kind != anomaly.ZeroTail || !isLast || c.Log.EndsBelowHighWatermark()
	}
	isDamaged := lacksRecords || (slices.ContainsFunc(c.Log.Damage(true), isDamage) && !c.Hot())
	isStopped := c.Disk != nil && c.Activity().LooksStopped
	return !c.HasMissed && !isDamaged && !isStopped
}

// MayHaveMissed reports whether the cluster state shows that a replica was out of sync for longer than another one keeps
// tombstones. Its batches may then have records that were deleted, even where damage hides that.
func MayHaveMissed(p *model.Partition, holder, witness *model.Copy) bool {
	return p.Compacted() && slices.ContainsFunc(absencesOf(p, holder, witness), absence.isTooLong)
}

// MayHaveFetchedGap reports whether a copy has gaps, and has caught up from old records after tombstones could expire.
func MayHaveFetchedGap(p *model.Partition, c *model.Copy) bool {
	if !p.Compacted() || c.Log.Anomalies.Counts[anomaly.Gap] == 0 {
		return false
	}
	return hasCaughtUpLate(p, c)
}

// ExpiredBeforeMs returns the time before which a tombstone may have expired on some replica.
func ExpiredBeforeMs(p *model.Partition) (ms int64) {
	for _, c := range p.ReadableLive() {
		retention, _ := retentionIn(p, c, clusterstate.Now, clusterstate.Now)
		ms = max(ms, newestMs(p, c)-retention)
	}
	return ms
}

// MayHaveMissedAny is like MayHaveFetchedGap, but counts every sign of a cleaner, and not only a gap inside a segment.
func MayHaveMissedAny(p *model.Partition, c *model.Copy) bool {
	return c.Log.GapsBelow() > c.Log.LogStartOffset && hasCaughtUpLate(p, c)
}

func hasCaughtUpLate(p *model.Partition, c *model.Copy) bool {
	return slices.ContainsFunc(absencesOf(p, c, c), func(a absence) bool { return a.isTooLong() && !a.isOngoing && !a.beganEmpty })
}
