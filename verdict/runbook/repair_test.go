package runbook

import (
	"slices"
	"testing"

	"kafsck/internal/steps"
	"kafsck/repair/plan"
	"kafsck/verdict"
)

func TestAStartThatAnOlderPlanHasStoredIsNotPrinted(t *testing.T) {
	p := &plan.Plan{Paths: []string{"in"}, Steps: steps.List{{Kind: steps.Start}}}
	for _, patched := range []bool{false, true} {
		list := afterRepair(&plan.Done{Plan: p}, patched)
		if list.Has(steps.Start) || !list[len(list)-1].Continues {
			t.Errorf("patched %v: %v", patched, list)
		}
	}
}

func TestTheCheckSaysThatAllAreStoppedOnlyIfTheyAre(t *testing.T) {
	for want, c := range map[string]plan.Continuation{
		"kafsck --stopped NEW-COPIES": {},
		"kafsck NEW-COPIES":           {Running: []int32{4}},
		"kafsck incident-1":           {Incident: "incident-1"},
	} {
		list := CheckAfter(&plan.Plan{AfterCrash: new(plan.AfterCrash), Continuation: &c})
		if got := list[len(list)-1].Command; got != want {
			t.Errorf("%+v: %s, want %s", c, got, want)
		}
	}
}

func TestASparedBrokerIsNotStartedAfterThePlan(t *testing.T) {
	for name, r := range map[string]struct {
		running []int32
		stored  steps.List
		want    []int32
	}{
		"broker 2 is spared":             {[]int32{2}, nil, []int32{1}},
		"both were stopped":              {nil, nil, []int32{1, 2}},
		"an older plan has spared it":    {nil, steps.List{{Kind: steps.Start, Brokers: []int32{1}}}, []int32{1}},
		"an older plan has stopped both": {nil, steps.List{{Kind: steps.Start, Brokers: []int32{1, 2}}}, []int32{1, 2}},
	} {
		p := &plan.Plan{Steps: r.stored, Roots: []plan.Root{{Broker: new(int32(1))}, {Broker: new(int32(2))}}, Actions: []plan.Action{{Root: 0}, {Root: 1, Confirm: true}}}
		p.Continuation = &plan.Continuation{Running: r.running}
		book := &runbook{facts: &facts{State: State{Case: new(verdict.Case)}}}
		book.Applied = []Planned{{Plan: p}}
		if got := ids(book.repairedBefore()); !slices.Equal(got, r.want) {
			t.Errorf("%s: brokers %v count as stopped, want %v", name, got, r.want)
		}
	}
}
