package findings

import (
	"slices"

	"kafsck/check"
	"kafsck/finding"
	"kafsck/incident/internal/model"
)

// markSalvageGaps marks the gaps that kafsck salvage has listed, since searching the copies again is
// useless.
func markSalvageGaps(inc *model.Inputs, p *model.Partition) {
	for _, c := range p.Copies {
		if c.Log == nil {
			continue
		}
		gaps := inc.Options.Salvaged[c.Log.Partition.HostPath]
		if len(gaps) == 0 {
			continue
		}
		for i := range p.Findings {
			if f := &p.Findings[i]; f.At.Broker == c.Broker.Name && check.Has(f.Code, check.Gap) {
				markListedGap(f, gaps)
			}
		}
	}
}

// markListedGap rewords a finding about gaps if the list has them all.
func markListedGap(f *finding.Finding, gaps []model.SalvageGap) {
	if len(f.Ranges) == 0 || f.Count > len(gaps) {
		return
	}
	unproven := false
	for _, r := range f.Ranges {
		i := slices.IndexFunc(gaps, func(g model.SalvageGap) bool { return g.From <= r.From && r.To <= g.To })
		if i < 0 {
			return
		}
		unproven = unproven || gaps[i].Unproven
	}
	said := "as gaps.json says: intact in no copy"
	if unproven {
		said = "as gaps.json says: in no copy, or nothing proves that what a copy has there belongs here"
	}
	f.Summary += ", " + said
	f.Listed = true
	f.Next = "Nothing that kafsck salvage was given has these records: gaps.json beside the directory says what each copy has there. Should another copy turn up, salvage again with it."
}
