package runbook

import (
	"slices"
	"strings"
	"testing"

	"kafsck/incident/model"
	"kafsck/internal/steps"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/attempts"
	"kafsck/verdict/closing"
	"kafsck/verdict/starts"
)

func TestASeparateControllerStartsFirstAfterAnOutage(t *testing.T) {
	for _, c := range []struct {
		down, voters []int32
		want         string
	}{
		{[]int32{1, 2}, []int32{9}, "If controller 9 is down, start it first. Start brokers 1 and 2"},
		{[]int32{1, 2}, []int32{1, 2}, "Start brokers 1 and 2"},
		{[]int32{1}, []int32{9}, "Start broker 1"},
	} {
		r := &runbook{facts: &facts{State: State{Case: new(verdict.Case)}, restart: &verdict.Restart{ClusterFacts: verdict.ClusterFacts{Voters: c.voters}}}, toStart: verdict.BrokerRefs(c.down...), route: starts.AllDisks}
		r.Case.Seen.Brokers = verdict.BrokerRefs(1, 2)
		r.startInOrder()
		if !strings.HasPrefix(r.list[0].Text, c.want) {
			t.Errorf("%+v: %s", c, r.list[0].Text)
		}
	}
}

func TestAPatchIsAppliedWhereItWasCopiedTo(t *testing.T) {
	s := patchSteps("f/patches", []plan.Patch{{Name: "broker-1.patch", Dirs: []string{"/data"}}})[0]
	if s.File != "f/patches/broker-1.patch" || !strings.Contains(s.Text, s.File) || s.Command != "kafsck repair apply broker-1.patch /data" {
		t.Errorf("%+v", s)
	}
}

func TestTheGateOpensOnlyOnARouteWithoutObstacles(t *testing.T) {
	for name, c := range map[string]struct {
		route starts.Route
		list  steps.List
		opens bool
	}{
		"no route":                    {starts.NoRoute, nil, false},
		"one that replaces a node":    {starts.AllDisks, nil, true},
		"one that cannot replace it":  {starts.OneDisk, nil, false},
		"a repair has to come before": {starts.AllDisks, steps.List{{Kind: steps.Repair}}, false},
	} {
		r := emptyRunbook()
		r.restart.Dead = []int32{3}
		r.list = c.list
		if r.take(c.route) != c.opens || (r.route != starts.NoRoute) != c.opens {
			t.Errorf("%s: the gate is open: %v", name, !c.opens)
		}
	}
}

func TestAnEarlyClosingCheckStillKeepsTheClientsStopped(t *testing.T) {
	r := emptyRunbook()
	r.Case.Closing = &verdict.Closing{Check: new(closing.Result)}
	r.Case.Extension.Needed = true
	r.Case.Seen.Brokers = verdict.BrokerRefs(1, 2)
	r.toStart = r.Case.Seen.Brokers
	r.route = starts.AllDisks
	r.startInOrder()
	if !strings.HasPrefix(r.list[0].Text, "Stop any client that runs") {
		t.Error(r.list[0].Text)
	}
}

func TestFreeingSpaceEndsWithTheVerdict(t *testing.T) {
	room := Room{Unneeded: 1, Limits: []Limit{{Topic: "t"}}, Verdict: "kafsck --freed 1 /data"}
	list := ForFullDisk(room)
	if last := list[len(list)-1]; list.Has(steps.Start) || !last.Continues || last.Command != room.Verdict {
		t.Errorf("%+v", list)
	}
}

func TestClientsThatMayRunAreNotHeldBackAfterAPlannedStop(t *testing.T) {
	for stops, holds := range map[int]bool{0: true, 1: false} {
		r := emptyRunbook()
		r.Applied = []Planned{{Plan: &plan.Plan{AfterCrash: new(plan.AfterCrash)}, Restored: true}}
		r.Attempts = slices.Repeat(attempts.List{attempts.Stop(1)}, stops)
		r.Case.Seen.Brokers = verdict.BrokerRefs(1)
		r.toStart = r.Case.Seen.Brokers
		r.route = starts.AllDisks
		r.startInOrder()
		if strings.Contains(r.list[0].Text, "client") != holds {
			t.Errorf("after %d stops: %s", stops, r.list[0].Text)
		}
	}
}

func TestTheWaitBeforeANewDiskIsForSomethingThatHappens(t *testing.T) {
	for secondLeader, want := range map[int32]string{1: "wait until all but 1 partition", 2: "wait until it has started"} {
		r := emptyRunbook()
		for _, leader := range []int32{2, secondLeader} {
			r.Case.Add(&model.Partition{Cluster: new(model.Cluster), Facts: &model.Facts{MayLead: []int32{leader}}})
		}
		r.Metadata.EmptyDisks = []model.EmptyDisk{{Broker: 2, IsNew: true}}
		r.toStart = verdict.BrokerRefs(1, 2)
		r.route = starts.AllDisks
		r.startInOrder()
		if got := r.list[0].Text; !strings.Contains(got, want) {
			t.Errorf("the first start is %q, want %q in it", got, want)
		}
	}
}
