package runbook

import (
	"slices"
	"testing"

	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/steps"
	"kafsck/repair"
)

func TestAPlanStoresAStartOnlyIfNoEarlierStepIsOpen(t *testing.T) {
	repair, start := steps.Step{Kind: steps.Repair}, steps.Step{Kind: steps.Start}
	for name, r := range map[string]struct {
		list   steps.List
		starts bool
	}{
		"nothing is open":        {steps.List{{Kind: steps.KeepStopped}, repair, start}, true},
		"the export is not made": {steps.List{{Kind: steps.Save}, repair, start}, false},
		"server logs can wait":   {steps.List{repair, start, {Kind: steps.AddInput}}, true},
		"a disk is asked for":    {steps.List{{Kind: steps.AddInput}, repair, start}, false},
	} {
		if got := AfterRepair(r.list).Has(steps.Start); got != r.starts {
			t.Errorf("%s: the plan stores a start: %v", name, got)
		}
	}
}

func TestASparedBrokerIsNotStartedAfterThePlan(t *testing.T) {
	for name, r := range map[string]struct {
		stored steps.List
		want   []int32
	}{
		"broker 2 is spared":     {steps.List{{Kind: steps.Start, Brokers: []int32{1}}}, []int32{1}},
		"both were stopped":      {steps.List{{Kind: steps.Start, Brokers: []int32{1, 2}}}, []int32{1, 2}},
		"the plan has no starts": {nil, []int32{1, 2}},
	} {
		p := &repair.Plan{Steps: r.stored, Roots: []repair.Root{{Broker: new(int32(1))}, {Broker: new(int32(2))}}, Actions: []repair.Action{{Root: 0}, {Root: 1, Confirm: true}}}
		book := &runbook{State: State{Case: new(verdict.Case)}}
		book.Applied = []Planned{{Plan: p}}
		if got := ids(book.repairedBefore()); !slices.Equal(got, r.want) {
			t.Errorf("%s: brokers %v count as stopped, want %v", name, got, r.want)
		}
	}
}
