package incident_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/internal/testing/fixture"
)

// The leader has the marker at offset 163. This follower ends at 157, and is further ahead only in __transaction_state.
func TestTransactionOnALaggingFollowerDoesNotHang(t *testing.T) {
	inc := openWith(t, fixture.Tree(t, "lagging-follower"), incident.Options{Transactions: true, Match: func(topic string, _ int32) bool { return topic == "ledger" }})
	p := inc.One(t.Context(), inc.Refs()[0])
	judge := inc.TransactionJudge(incident.TransactionOptions{})
	if x := judge.Judge(t.Context(), p).Copies[0].Open[0]; x.First != 154 || x.Hanging {
		t.Errorf("out of sync: %+v", x)
	}
	for _, change := range p.Changes {
		change.ISR[0] = 2
	}
	if x := judge.Judge(t.Context(), p).Copies[0].Open[0]; !x.Hanging {
		t.Errorf("in sync: %+v", x)
	}
}
