package compare

import (
	"kafsck/diff"
	"kafsck/incident/model"
	"kafsck/internal/spans"
)

// withoutMissed leaves out of the divergences the values that one replica keeps only because it has missed a tombstone or
// a marker. The other replica is right to lack them.
func withoutMissed(p *model.Partition, list []diff.Divergence) (out []diff.Divergence) {
	missed := p.MissedRanges()
	if len(missed) == 0 {
		return list
	}
	for _, d := range list {
		if d.Kind != diff.RecordLoss {
			out = append(out, d)
			continue
		}
		for _, s := range spans.Gaps(missed, d.From, d.To) {
			rest := d
			rest.From = s.From
			rest.To = s.To
			rest.CommonEnd = s.From
			for i := range rest.Sides {
				rest.Sides[i].From = s.From
				rest.Sides[i].To = s.To
			}
			out = append(out, rest)
		}
	}
	return out
}
