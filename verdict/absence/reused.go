package absence

import (
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// Reuse is the offsets [From, To), at which a copy has newer records in the place of lost ones.
type Reuse struct {
	From, To int64
	Loss     *model.Loss
}

// Reused returns the reused offsets within [from, to).
func (c *Copy) Reused(from, to int64) (list []Reuse) {
	for l := range lists.Pointers(c.Losses) {
		isPlaced := l.From != nil && l.To != nil && len(l.Epochs) > 0
		if !isPlaced || l.Committed == commitment.No {
			continue
		}
		r := Reuse{From: max(from, *l.From, c.Log.LogStartOffset), To: min(to, *l.To, c.Log.LogEndOffset), Loss: l}
		if r.From >= r.To || c.Log.Epochs().At(r.From) <= slices.Max(l.Epochs) {
			continue
		}
		last := lists.LastOrNil(list)
		continues := last != nil && last.To == r.From
		if continues && last.Loss.Cause == l.Cause && last.Loss.Committed == l.Committed {
			last.To = r.To
		} else {
			list = append(list, r)
		}
	}
	return list
}
