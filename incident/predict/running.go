package predict

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/replica"
)

// discountCopying removes from a start what happens only to the copy of a running broker, not to
// the broker's own files: a half-copied batch, a checkpoint newer than its log, a half-seen swap.
func discountCopying(p *model.Partition, ps *model.PartitionStart) {
	if !slices.ContainsFunc(p.ReadableLive(), func(c *model.Copy) bool { return c.Log.Partition == ps.Partition && model.RunningAndSound(p, c) }) {
		return
	}
	ps.CopiedRunning = true
	ps.Gone = slices.DeleteFunc(ps.Gone, func(g model.GoneRecords) bool { return !g.Lost })
	ps.BelowWatermark, ps.Hidden = replica.Span{}, replica.Span{}
}
