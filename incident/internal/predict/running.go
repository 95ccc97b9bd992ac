package predict

import (
	"slices"

	"kafsck/diff"
	"kafsck/finding"
	"kafsck/incident/internal/model"
	"kafsck/replica"
)

// runningAndSound reports whether a replica was copied from a running broker and has no fault
// beyond what the copying explains.
func runningAndSound(p *model.Partition, c *model.Copy) bool {
	return c.Hot() && !slices.ContainsFunc(p.Findings, func(f finding.Finding) bool {
		return f.At.Broker == c.Broker.Name && f.Severity >= finding.Damage
	})
}

// inSync reports whether a replica was running and in sync when it was copied. It then has what
// the leader has, wherever its copy happens to end.
func (w *leaderPrediction) inSync(c *model.Copy) bool {
	p := w.p
	leader := p.Ruling.LeaderCopy
	if leader == nil || !p.Ruling.Judged || !runningAndSound(w.p, c) || !runningAndSound(w.p, leader) {
		return false
	}
	return c == leader || slices.Contains(p.Ruling.Eligible, c.Broker.ID) && !slices.ContainsFunc(p.Divergences, func(d model.Divergence) bool {
		return d.B == c && d.Kind != diff.Behind && d.Kind != diff.Compaction && !d.CopiedLater
	})
}

// discountCopying removes from a start what happens only to the copy of a running broker, not to
// the broker's own files: a half-copied batch, a checkpoint newer than its log, a half-seen swap.
func discountCopying(p *model.Partition, ps *model.PartitionStart) {
	if !slices.ContainsFunc(p.ReadableLive(), func(c *model.Copy) bool { return c.Log.Partition == ps.Partition && runningAndSound(p, c) }) {
		return
	}
	ps.CopiedRunning = true
	ps.Gone = slices.DeleteFunc(ps.Gone, func(g model.GoneRecords) bool { return !g.Lost })
	ps.BelowWatermark, ps.Hidden = replica.Span{}, replica.Span{}
}
