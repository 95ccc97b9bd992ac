package incident

import (
	"slices"

	"kafsck/diff"
	"kafsck/finding"
	"kafsck/replica"
)

// copiedRunning reports whether a broker is among HotCopies.
func (inc *Inputs) copiedRunning(b BrokerRef) bool {
	return slices.ContainsFunc(inc.HotCopies, func(h HotCopy) bool { return h.Broker == b })
}

// runningAndSound reports whether a replica was copied from a running broker and has no fault
// beyond what the copying explains.
func runningAndSound(p *Partition, c *Copy) bool {
	return c.Hot() && !slices.ContainsFunc(p.Findings, func(f finding.Finding) bool {
		return f.At.Broker == c.Broker.Name && f.Severity >= finding.Damage
	})
}

// inSync reports whether a replica was running and in sync when it was copied. It then has what
// the leader has, wherever its copy happens to end.
func (w *leaderPrediction) inSync(c *Copy) bool {
	p := w.p
	leader := p.Ruling.leaderCopy
	if leader == nil || !p.Ruling.Judged || !runningAndSound(w.p, c) || !runningAndSound(w.p, leader) {
		return false
	}
	return c == leader || slices.Contains(p.Ruling.Eligible, c.Broker.ID) && !slices.ContainsFunc(p.Divergences, func(d Divergence) bool {
		return d.B == c && d.Kind != diff.Behind && d.Kind != diff.Compaction && !d.CopiedLater
	})
}

// discountCopying removes from a start what happens only to the copy of a running broker, not to
// the broker's own files: a half-copied batch, a checkpoint newer than its log, a half-seen swap.
func discountCopying(p *Partition, ps *PartitionStart) {
	if !slices.ContainsFunc(p.readableLive(), func(c *Copy) bool { return c.Log.Partition == ps.Partition && runningAndSound(p, c) }) {
		return
	}
	ps.CopiedRunning = true
	ps.Gone = slices.DeleteFunc(ps.Gone, func(g GoneRecords) bool { return !g.Lost })
	ps.BelowWatermark, ps.Hidden = replica.Span{}, replica.Span{}
}
