package shard

import (
	"testing"

	"kafsck/repair/plan"
)

func TestTrialsOfTwoShardsMakeOnePlan(t *testing.T) {
	roots := []plan.Root{{}, {Broker: new(int32(7))}}
	trials := []*trial{
		saveTrial([]string{"a-0"}, &plan.Plan{Actions: []plan.Action{{Partition: "a-0"}, {Partition: "a-0"}}}),
		saveTrial([]string{"a-1"}, &plan.Plan{Roots: roots, Left: []plan.Left{{Code: "gap", Partition: "a-1", Root: new(1), Next: "restore it"}}}),
	}
	p := joinTrials(trials, []string{"a-0", "a-1"})
	if len(p.Actions) != 1 || p.Actions[0].Partition != "a-0" || len(p.Left) != 1 {
		t.Fatalf("got %+v", p)
	}
	if l := p.Left[0]; l.Partition != "a-1" || l.Next != "restore it" || *p.Roots[*l.Root].Broker != 7 {
		t.Errorf("got %+v", l)
	}
	if joinTrials(trials[:1], []string{"a-0", "a-1"}) != nil {
		t.Error("a plan that lacks a partition would say that no repair can help it")
	}
}
