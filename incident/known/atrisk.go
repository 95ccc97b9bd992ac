package known

import (
	"slices"

	"kafsck/incident/knownfile"
	"kafsck/incident/model"
)

// LossesBeforeStart is Losses for a prediction. Records that only a start would lose stay among the
// losses, because the prediction of that start must count them.
func LossesBeforeStart(list *knownfile.List, p *model.Partition) {
	if list == nil || !p.NeedsExtension() {
		Losses(list, p)
		return
	}
	all, candidates := slices.Clone(p.Losses), p.Candidates
	p.Losses, p.Candidates = p.LostSoFar(), nil
	Losses(list, p)
	atRisk := slices.DeleteFunc(all, func(l model.Loss) bool { return !p.AwaitsStart(&l) })
	p.Losses, p.Candidates = append(atRisk, p.Losses...), candidates
}
