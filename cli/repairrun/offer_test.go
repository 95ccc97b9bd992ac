package repairrun_test

import (
	"slices"
	"testing"

	"kafsck/cli/repairrun"
	"kafsck/repair/plan"
)

func TestOnlyItsOwnAnswerDropsRecords(t *testing.T) {
	for _, c := range []struct {
		mayChangeLogs bool
		answers       []bool
		want          []string
	}{
		{true, []bool{false}, nil},
		{true, []bool{true, false}, []string{"a1"}},
		{true, []bool{true, true}, []string{"a1", "a2"}},
		{false, []bool{true}, []string{"a1"}},
	} {
		plan := &plan.Plan{Actions: []plan.Action{
			{ID: "a1", Kind: plan.RewriteEpochs, Dir: "t-0"},
			{ID: "a2", Kind: plan.Quarantine, Dir: "t-1", Confirm: true, Loses: []plan.PlanLoss{{From: 1, To: 2}}},
		}}
		asked := 0
		agreed := repairrun.Interview(repairrun.Offer(plan, func(string) bool { return c.mayChangeLogs }), func(string) bool {
			asked++
			return c.answers[asked-1]
		})
		var applied []string
		for a := range plan.Carried() {
			if agreed {
				applied = append(applied, a.ID)
			}
		}
		if asked != len(c.answers) || !slices.Equal(applied, c.want) {
			t.Errorf("%+v: %d questions, and %v are applied", c, asked, applied)
		}
	}
}
