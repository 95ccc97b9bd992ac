package plan_test

import (
	"bytes"
	"testing"

	"kafsck/repair/plan"
)

func TestEncodeToEqualsEncode(t *testing.T) {
	p := &plan.Plan{Paths: []string{"\n  \"actions\": [\n  ]"}, Adopted: &plan.Adopted{Actions: []string{"a1"}}}
	for range 4 {
		want, err := p.Encode()
		var got bytes.Buffer
		if toErr := p.EncodeTo(&got); err != nil || toErr != nil || got.String() != string(want) {
			t.Fatalf("%d actions: %v, %v\n%s\nwant\n%s", len(p.Actions), err, toErr, &got, want)
		}
		p.Inputs = append(p.Inputs, plan.PlanInput{File: "<b>"})
		p.Actions = append(p.Actions, plan.Action{Does: "<a>", Edits: []plan.Edit{{Op: plan.Remove, File: "x"}}})
	}
}
