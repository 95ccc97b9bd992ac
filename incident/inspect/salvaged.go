package inspect

import (
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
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
		for f := range lists.Pointers(p.Findings) {
			if f.At.Broker == c.Broker.Name && check.Has(f.Code, check.Gap) {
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
	said := "listed in gaps.json: no copy has these records intact"
	if unproven {
		said = "listed in gaps.json: no copy has records that provably belong at these offsets"
	}
	f.Summary += ", " + said
	f.Listed = true
	f.Next = "None of the inputs of kafsck salvage had these records. gaps.json, next to the directory, lists what each copy has at these offsets. " +
		"If you find another copy, run salvage again with it."
}
