package attempts

import (
	"slices"
	"testing"

	"kafsck/internal/steps"
	"kafsck/internal/task"
)

func TestAStepCountsUntilSomethingCouldChangeItsResult(t *testing.T) {
	ends := OfSteps(steps.List{{Kind: steps.AddInput}, {Kind: steps.Inspect, Continues: true}, {Kind: steps.Repair}})
	closing := OfSteps(steps.List{{Kind: steps.Copy}, {Kind: steps.Close, Continues: true}})
	restore := OfSteps(steps.List{{Kind: steps.Restore}, {Kind: steps.Copy}})
	torn := OfSteps(steps.List{{Kind: steps.AddInput, Task: &task.Collect{Continues: true}}})
	export := Attempt{steps.Save, "1"}
	plan := Attempt{steps.Repair, "t-0"}
	for name, c := range map[string]struct {
		earlier  List
		step     Attempt
		isFutile bool
	}{
		"the ends of the logs, once for each evidence":  {slices.Repeat(List{ends, NewEvidence}, 9), ends, false},
		"the ends of the logs on the same evidence":     {List{NewEvidence, ends, ends, ends}, ends, true},
		"new evidence that changes nothing":             {slices.Repeat(List{closing, NewEvidence}, 3), closing, true},
		"a request for inputs that collects again":      {slices.Repeat(List{torn, NewEvidence}, 3), torn, true},
		"new evidence after each restore":               {slices.Repeat(List{closing, NewEvidence, restore}, 3), closing, false},
		"restores without an end":                       {slices.Repeat(List{restore, NewEvidence}, 5), restore, true},
		"the same repair on newer evidence":             {List{plan, NewEvidence}, plan, true},
		"an export that adds nothing on newer evidence": {List{export, NewEvidence, Supplement, export, NewEvidence}, export, true},
		"another repair":                                {List{plan, NewEvidence}, Attempt{steps.Repair, "t-1"}, false},
		"a second stop":                                 {List{Stop(1), Stop(2), plan}, Stop(1), false},
		"a third stop":                                  {List{Stop(1), plan, NewEvidence, Stop(1)}, Stop(1), true},
	} {
		if got := c.earlier.HadNoEffect(c.step); got != c.isFutile {
			t.Errorf("%s: HadNoEffect is %v", name, got)
		}
	}
}
