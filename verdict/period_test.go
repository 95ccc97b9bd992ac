package verdict_test

import (
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/verdict"
)

func TestTheSpanToReplayHasOnlyRecordsThatNoCopyHas(t *testing.T) {
	c, err := logdir.Discover([]string{fixture.Unpack(t, "pipelines/two-elections")}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	spans := 0
	for p := range incident.Open(c, incident.Options{Compare: true, Match: func(topic string, _ int32) bool { return topic == "orders" }}).Partitions(t.Context()) {
		all := verdict.FactsOf(p)
		if all.Written.FromMs > 0 {
			spans++
		}
		if all.Written.ToMs > p.Changes[len(p.Changes)-1].TimeMs {
			t.Errorf("%s: the span %v has records that reused the offsets", p.Name, all.Written)
		}
		p.Losses = slices.DeleteFunc(p.Losses, func(l model.Loss) bool { return len(l.HeldBy) == 0 })
		if recoverable := verdict.FactsOf(p); len(p.Losses) == 0 || recoverable.Written.FromMs > 0 {
			t.Errorf("%s: %d losses can be restored, and they have the span %v", p.Name, len(p.Losses), recoverable.Written)
		}
	}
	if spans == 0 {
		t.Error("no partition has a span")
	}
}
