package known

import (
	"slices"

	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// acceptsCrash reports whether a file accounts for all that a crash has lost. A list from before the start does not, if that
// start has truncated records that were then only at risk. An incident's closing check follows those itself.
func (m matcher) acceptsCrash(c *model.Crash) bool {
	hasStarted := !c.Pending && c.End != nil
	wasTruncated := func(r knownfile.Range) bool { return r.AtRisk && r.To != nil && *c.End < *r.To }
	m.files = lists.Without(m.files, func(f *knownfile.Partition) bool {
		return hasStarted && !f.Settles && slices.ContainsFunc(f.Ranges, wasTruncated)
	})
	return m.listsCrash(c)
}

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
