package compare

import (
	"kafsck/diff"
	"kafsck/incident/cleaning"
	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// withoutCleaned leaves out of the divergences of two copies the records whose absence the cleaner can explain.
func withoutCleaned(p *model.Partition, sides [2]*model.Copy, list []diff.Divergence) (out []diff.Divergence, err error) {
	var lacked [2][]diff.Gone
	for _, d := range list {
		if d.Kind == diff.RecordLoss {
			lacked[d.Bad] = append(lacked[d.Bad], diff.Gone{From: d.From, To: d.To, Reason: diff.Latest})
		}
	}
	var unexplained [2][]replica.Span
	for side, gone := range lacked {
		if gone, err = (cleaning.Pair{Partition: p, Log: sides[side], Holder: sides[1-side], AreReplicas: true}).Unexplained(gone); err != nil {
			return nil, err
		}
		unexplained[side] = diff.SpansOf(gone)
	}
	for _, d := range list {
		if d.Kind != diff.RecordLoss {
			out = append(out, d)
			continue
		}
		for _, s := range spans.ClipSorted(unexplained[d.Bad], d.From, d.To) {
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
	return out, nil
}
