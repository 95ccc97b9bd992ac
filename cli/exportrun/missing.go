package exportrun

import (
	"context"

	"kafsck/cli/input"
	"kafsck/format/bundle"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/records/export"
	"kafsck/records/receipt"
)

// missingSources returns the ranges of the first evidence in which the closing check has missed records of a partition.
// log is the new leader's.
func (x *Exporter) missingSources(ctx context.Context, p *model.Partition, log *model.Copy, d *receipt.ExportedPartition) (sources []*export.Source) {
	d.Ranges = nil
	d.Crashes = nil
	d.CrashEnd = nil
	d.LeaderEpoch = nil // the export says nothing about the partition's other losses
	for _, g := range x.Scope.Closing.Check.Gaps {
		if g.Gone || g.Partition.Name != p.Name {
			continue
		}
		from := g.Copy
		lost := &export.Lost{Committed: string(g.Grade()), Acknowledged: string(commitment.AckedUnknown), Cause: input.CauseMissing}
		if g.Producer != nil {
			lost.Cause = export.CauseMarkerLost
			if from.Log.Lacks(g.From, g.To, bundle.Records) != nil {
				from = log
			}
		}
		s := x.source(p, from, x.hanging(ctx, p))
		s.From = g.From
		s.To = g.To
		s.Lost = lost
		s.Producer = g.Producer
		s.Committed = g.Producer != nil
		sources = append(sources, s)
		d.Ranges = append(d.Ranges, receipt.Loss{From: &g.From, To: &g.To, Epochs: []int32{g.Epoch}, Cause: input.CauseMissing, Committed: lost.Committed, Saved: receipt.SavedAll})
		x.addCommitted(x.Scope.Closing.Check.Commits(g.Partition))
	}
	return sources
}

// holdersOf returns a partition, and the same one in each earlier evidence whose records the closing check has missed.
func (x *Exporter) holdersOf(p *model.Partition) []*model.Partition {
	holders := []*model.Partition{p}
	if c := x.Scope.Closing; c != nil && c.Check != nil {
		for _, g := range c.Check.Gaps {
			if g.Partition.Name == p.Name {
				holders = lists.AppendNew(holders, g.Partition)
			}
		}
	}
	return holders
}
