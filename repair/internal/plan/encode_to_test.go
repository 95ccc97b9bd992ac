package plan

import (
	"bytes"
	"testing"
)

func TestEncodeToEqualsEncode(t *testing.T) {
	p := &Plan{Paths: []string{"\n  \"actions\": [\n  ]"}, Adopted: &Adopted{Actions: []string{"a1"}}}
	for range 4 {
		want, err := p.Encode()
		var got bytes.Buffer
		if toErr := p.EncodeTo(&got); err != nil || toErr != nil || got.String() != string(want) {
			t.Fatalf("%d actions: %v, %v\n%s\nwant\n%s", len(p.Actions), err, toErr, &got, want)
		}
		p.Inputs = append(p.Inputs, PlanInput{File: "<b>"})
		p.Actions = append(p.Actions, Action{Does: "<a>", Edits: []Edit{{Op: Remove, File: "x"}}})
	}
}
