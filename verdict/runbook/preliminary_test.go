package runbook

import (
	"testing"

	"kafsck/internal/steps"
)

func TestPreliminaryKeepsOnlyTheWarning(t *testing.T) {
	stopped := steps.Step{Kind: steps.KeepStopped, Brokers: []int32{1, 2}}
	keep := steps.Step{Kind: steps.Keep}
	start := steps.Step{Kind: steps.Start, Brokers: []int32{1, 2}}
	for name, c := range map[string]struct {
		list steps.List
		want int
	}{
		"no steps":                      {nil, 0},
		"a start":                       {steps.List{start}, 0},
		"a warning that names a start":  {steps.List{stopped, keep, start}, 0},
		"a warning against every start": {steps.List{stopped, keep, {Kind: steps.Save}, start}, 1},
	} {
		got := Preliminary(c.list)
		if len(got) != c.want || got.Next() >= 0 {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
