package exportrun

import (
	"context"
	"iter"

	"kafsck/export"
	"kafsck/incident"
)

// branchSources returns the records of a deleted topic that c lacks because of an unclean election. No other export
// saves them, since the losses of a deleted topic are not reported.
func (x *Exporter) branchSources(p *incident.Partition, c *incident.Copy, hanging func(*incident.Copy) func(producer, first int64) bool) (sources []*export.Source) {
	if p.Removal == "" || x.o.FromSet || x.o.Offsets.Given || x.o.BelowStart {
		return nil
	}
	for _, b := range incident.Branches(c, p.Directories()) {
		s := x.source(p, b.Copy, hanging)
		s.From, s.To = b.From, b.To
		sources = append(sources, s)
	}
	return x.collectedPart(p, sources)
}

// withBranches yields the records of the sources, and then those of the branches. It leaves out the records of a branch
// that their producer has sent to the main log again.
func withBranches(ctx context.Context, sources, branches []*export.Source, main *export.Source) iter.Seq2[*export.Record, error] {
	compared := compare(ctx, branches, nil, main)
	return func(yield func(*export.Record, error) bool) {
		for r, err := range recordsOf(ctx, sources, nil) {
			if !yield(r, err) || err != nil {
				return
			}
		}
		for r, err := range compared {
			if err == nil {
				if r.Lost.Mark.Kind == export.Duplicate {
					continue
				}
				r.Lost = nil
			}
			if !yield(r, err) {
				return
			}
		}
	}
}
