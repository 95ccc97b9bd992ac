package compare

import (
	"strings"
	"testing"

	"kafsck/diff"
	"kafsck/incident/model"
)

func TestOnlyOneSideHasAMissingKey(t *testing.T) {
	a := &model.Copy{Broker: model.BrokerRef{ID: 1, Name: "1", Known: true}}
	b := &model.Copy{Broker: model.BrokerRef{ID: 2, Name: "2", Known: true}}
	for lacks, holder := range []string{"Broker 2", "Broker 1"} {
		d := diff.Divergence{Kind: diff.RecordLoss, From: 7, To: 8, Bad: lacks, Sides: [2]diff.Side{{From: 7, To: 8}, {From: 7, To: 8}}}
		text := hunkOf(&d, a, b).Text
		if !strings.Contains(text, "has nothing there") || !strings.Contains(text, holder+" has offset 7") {
			t.Errorf("got %q, want only %s to have offset 7", text, holder)
		}
	}
}
