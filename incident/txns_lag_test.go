package incident_test

import (
	"maps"
	"testing"
	"testing/fstest"
	"time"

	"kafsck/incident"
	"kafsck/incident/txns"
	"kafsck/internal/fixture"
)

// The leader has the marker at offset 163. This follower ends at 157, and is further ahead only in __transaction_state.
func TestTransactionOnALaggingFollowerDoesNotHang(t *testing.T) {
	inc := openWith(t, fixture.Tree(t, "lagging-follower"), incident.Options{Transactions: true, Match: func(topic string, _ int32) bool { return topic == "ledger" }})
	p := inc.One(t.Context(), inc.Refs()[0])
	judge := inc.TransactionJudge(txns.TransactionOptions{})
	if x := judge.Judge(t.Context(), p).Copies[0].Open[0]; x.First != 154 || x.Hanging {
		t.Errorf("out of sync: %+v", x)
	}
	for _, change := range p.Changes {
		change.ISR = []int32{2}
	}
	if x := judge.Judge(t.Context(), p).Copies[0].Open[0]; !x.Hanging {
		t.Errorf("the only one in sync: %+v", x)
	}
}

// Broker 3 went down with a transaction open, which then ended without it. Broker 1 leads, and has lost a marker.
func TestReplacedFileTimesMakeNoTransactionHang(t *testing.T) {
	for _, copied := range []time.Duration{0, time.Hour} {
		tree := below(fixture.Tree(t, "zookeeper-busy"), "incident")
		for name, f := range tree {
			if copied > 0 {
				tree[name] = &fstest.MapFile{Data: f.Data, Mode: f.Mode, ModTime: time.UnixMilli(frozenMs).Add(copied)}
			}
		}
		inc := openWith(t, tree, incident.Options{Transactions: true, Match: func(topic string, partition int32) bool { return topic == "ledger" && partition == 0 }})
		hanging := map[int32]bool{}
		for _, c := range inc.TransactionJudge(txns.TransactionOptions{}).Judge(t.Context(), inc.One(t.Context(), inc.Refs()[0])).Copies {
			for _, x := range c.Open {
				hanging[c.Copy.Broker.ID] = x.Hanging
			}
		}
		if !maps.Equal(hanging, map[int32]bool{1: true, 3: false}) {
			t.Errorf("copied after %v: %v", copied, hanging)
		}
	}
}
