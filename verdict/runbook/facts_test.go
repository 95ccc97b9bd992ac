package runbook

import (
	"testing"

	"kafsck/incident/activity"
	"kafsck/incident/model"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/nodes"
	"kafsck/verdict/starts"
)

func TestWhatAStateAloneShows(t *testing.T) {
	both := verdict.BrokerRefs(1, 2)
	damaged := func(s *State) {
		s.Case.Restart.Plan.Planned = true
		s.Case.Restart.Damaged = both
	}
	running := func(ids ...int32) func(*State) {
		return func(s *State) {
			for _, b := range verdict.BrokerRefs(ids...) {
				s.Nodes = append(s.Nodes, nodes.Node{Broker: b, HasReplicas: true, Value: activity.Value{State: activity.Running, Source: activity.Lock}})
			}
		}
	}
	twoRanges := func(s *State) {
		s.Case.Restart.Unkept = []model.RecordRange{{Partition: "a-0", To: 10, Bytes: 100}, {Partition: "a-1", To: 10, Bytes: 5000}}
	}
	exported := func(partition string) func(*State) {
		return func(s *State) {
			saved := verdict.Saved{}
			saved.Of(partition, "").Add(0, 0, 10)
			s.Exports = append(s.Exports, verdict.Export{Records: saved})
		}
	}
	limited := func(s *State) { s.Folder = &Folder{Path: "f", Outside: true, KeepLimit: 1000} }
	oneOfThree := func(s *State) {
		s.Case.Seen = verdict.Seen{Partitions: 2, Brokers: both[:1], Absent: []int32{2, 3}}
	}
	emptyPlan := func(s *State) { s.Planned = &Planned{Plan: new(plan.Plan)} }
	needsPlan := func(f *facts) any { return f.needsPlan() }
	unkept := func(f *facts) any { return len(f.unkept()) }
	route := func(f *facts) any { return f.ownRoute() }
	type changes []func(*State)
	for _, c := range []struct {
		rule    string
		changes changes
		ask     func(*facts) any
		want    any
	}{
		{"intact files need no plan", nil, needsPlan, false},
		{"damaged brokers that are down do", changes{damaged}, needsPlan, true},
		{"so does one of two", changes{damaged, running(1)}, needsPlan, true},
		{"running ones wait for the restore", changes{damaged, running(1, 2)}, needsPlan, false},
		{"a plan without actions is not asked for again", changes{damaged, emptyPlan}, needsPlan, false},
		{"each range has to be kept", changes{twoRanges}, unkept, 2},
		{"an export keeps only its own", changes{twoRanges, exported("a-0")}, unkept, 1},
		{"two exports add up", changes{twoRanges, exported("a-0"), exported("a-1")}, unkept, 0},
		{"a limit waives the larger range", changes{twoRanges, limited}, unkept, 1},
		{"one broker of three rejoins from its disk", changes{oneOfThree}, route, starts.OneDisk},
		{"but not if all were down", changes{oneOfThree, func(s *State) { s.Stopped = true }}, route, starts.NoRoute},
		{"an only node needs no other", changes{func(s *State) { s.Metadata.OnlyNode = true }}, route, starts.OnlyNode},
	} {
		s := State{Case: new(verdict.Case)}
		for _, change := range c.changes {
			change(&s)
		}
		if got := c.ask(newFacts(s)); got != c.want {
			t.Errorf("%s: got %v", c.rule, got)
		}
	}
}
