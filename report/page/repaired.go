package page

import (
	"slices"

	"kafsck/verdict/runbook"
)

// RepairHidesLoss reports whether an applied plan has found committed records that a crash took from every replica. The
// repaired logs no longer show that, so their doubt must not read as if nothing might be lost. p may be nil.
func RepairHidesLoss(p *Paths) bool {
	return p != nil && slices.ContainsFunc(p.Applied, func(x runbook.Planned) bool {
		return x.Plan.AfterCrash != nil && len(x.Plan.AfterCrash.Missing) > 0
	})
}
