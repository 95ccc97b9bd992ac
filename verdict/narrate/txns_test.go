package narrate_test

import (
	"testing"

	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/verdict/narrate"
)

func TestCommittedTransactionIsNotAborted(t *testing.T) {
	for decision, want := range map[string]string{"commit": "do not abort", "abort": "to end it", "": "to end it"} {
		lines := narrate.OpenTransaction(&model.Partition{Topic: "t"}, &txns.Transactions{}, &txns.OpenTransaction{Hanging: true, Decision: decision})
		if got := lines[len(lines)-1].Label; got != want {
			t.Errorf("decision %q: the advice is %q, want %q", decision, got, want)
		}
	}
}
