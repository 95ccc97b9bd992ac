package runbook

import (
	"testing"

	"kafsck/internal/base/steps"
)

func TestAPlanStoresAStartOnlyIfNoEarlierStepIsOpen(t *testing.T) {
	repair, start := steps.Step{Kind: steps.Repair}, steps.Step{Kind: steps.Start}
	for name, r := range map[string]struct {
		list   steps.List
		starts bool
	}{
		"nothing is open":        {steps.List{{Kind: steps.KeepStopped}, repair, start}, true},
		"the export is not made": {steps.List{{Kind: steps.Save}, repair, start}, false},
		"server logs can wait":   {steps.List{repair, start, {Kind: steps.AddInput}}, true},
		"a disk is asked for":    {steps.List{{Kind: steps.AddInput}, repair, start}, false},
	} {
		if got := AfterRepair(r.list).Has(steps.Start); got != r.starts {
			t.Errorf("%s: the plan stores a start: %v", name, got)
		}
	}
}
