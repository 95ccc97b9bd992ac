package runbook_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/activity"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/internal/steps"
	"kafsck/verdict"
	"kafsck/verdict/nodes"
	"kafsck/verdict/runbook"
)

// stepsOf returns the kinds of the steps whose order decides whether records survive. Those that hold back or start
// brokers also name them.
func stepsOf(t *testing.T, inc *incident.Incident) (list []string) {
	c := verdict.Open(verdict.InputsOf(inc), verdict.Question{FailOn: finding.Warning})
	c.Add(scenario.Partition(t, inc))
	again := func(verb string, extra ...string) string { return "kafsck " + verb + " " + strings.Join(extra, " ") }
	for _, s := range runbook.Steps(runbook.StateOf(inc, c, runbook.Commands{Again: again})) {
		switch s.Kind {
		case steps.KeepStopped, steps.Start:
			if !s.IfDown {
				list = append(list, fmt.Sprint(s.Kind, " ", s.Brokers))
			}
		case steps.AddInput, steps.Save, steps.Plan, steps.Repair, steps.Format, steps.Elect, steps.Restore:
			list = append(list, string(s.Kind))
		}
	}
	return slices.Compact(list)
}

func TestWhichStepsFollow(t *testing.T) {
	const unclean = `
		create 1,2
		change isr=1
		stop 1 ; leader 2 isr=2
	`
	const leaderless = `
		create 1,2
		stop 2 ; change isr=1
		stop 1 ; leader none
	`
	const bothEligible = `
		create 1,2 elr min.insync.replicas=2
		stop 2 ; change isr=1 elr=2
		stop 1 ; leader none isr= elr=1,2 last=1
	`
	scenario.Rules[[]string]{
		{"A healthy cluster needs no step", "create 1,2 ; replica 1 e0:0..10 ; replica 2 e0:0..10",
			nil},
		{"Lost records are saved before their last holder starts, and restored afterwards", unclean + `
			replica 1 e0:0..10 ; hw 10 ; clean
			replica 2 e0:0..5 e1:5..7`,
			[]string{"keep-stopped [1]", "save", "start [1]", "restore"}},
		{"Nothing starts while the disk that may hold lost records is missing", unclean + "replica 2 e0:0..5 e1:5..7",
			[]string{"keep-stopped [1]", "add-input"}},
		{"Nothing starts while the leader's disk is missing", unclean + "replica 1 e0:0..10 ; hw 10 ; clean",
			[]string{"keep-stopped [1]", "add-input"}},
		{"After a crash the replicas are extended before any broker starts", `
			create 1,2
			fence 2 ; change isr=1 ; fence 1 ; leader none
			replica 1 e0:0..6
			replica 2 e0:0..10 ; hw 10`,
			[]string{"keep-stopped [1 2]", "plan", "repair"}},
		{"A damaged follower is repaired before it starts", `
			create 1,2
			stop 2 ; change isr=1
			replica 1 e0:0..10
			replica 2 e0:0..10 ; damage batch=4 field=crc ; clean`,
			[]string{"keep-stopped [2]", "plan", "repair"}},
		{"The replica that loses nothing starts first", leaderless + `
			replica 1 e0:0..10 ; hw 10 ; clean
			replica 2 e0:0..6 ; clean`,
			[]string{"keep-stopped [1 2]", "start [1]", "start [2]"}},
		{"No start is listed if Kafka would elect a replica that lacks records", leaderless + `
			replica 1 e0:0..6 ; clean
			replica 2 e0:0..10 ; hw 10 ; clean`,
			[]string{"keep-stopped [1 2]", "elect"}},
		{"An eligible replica that shut down cleanly leads as soon as it starts", bothEligible + `
			replica 1 e0:0..6 ; clean
			replica 2 e0:0..10 ; hw 10 ; clean`,
			[]string{"keep-stopped [1 2]", "start [2]", "start [1]"}},
		{"Without the marker it does not, and the last known leader would be elected", bothEligible + `
			replica 1 e0:0..6
			replica 2 e0:0..10 ; hw 10 ; --stopped`,
			[]string{"keep-stopped [1 2]", "elect"}},
		{"A log below its own high watermark leads to a question before any start", `
			create 1,2
			replica 1 e0:0..10 ; hw 10
			replica 2 e0:0..6 ; hw 10`,
			[]string{"add-input"}},
		{"A partition that waits for a former replica gets an unclean election", `
			create 1,2 elr min.insync.replicas=2
			change replicas=1 isr=1 elr=2
			fence 1 ; leader none isr= elr=1,2 last=1
			replica 1 e0:0..10`,
			[]string{"start [1]", "elect"}},
		{"A broker with a new disk starts last", leaderless + "replica 1 e0:0..10 ; clean ; --dead 2",
			[]string{"start [1]", "format", "start [2]"}},
	}.CheckIncident(t, incident.Options{}, stepsOf)
}

// After an unclean election and a crash, a plan may have only the truncations that Kafka makes anyway.
func TestARepairIsPromisedOnlyIfAReplicaCanBeExtended(t *testing.T) {
	scenario.Rules[string]{
		{"One replica is shorter", `
			create 1,2
			fence 2 ; change isr=1 ; fence 1 ; leader none
			replica 1 e0:0..6
			replica 2 e0:0..10 ; hw 10`,
			"apply the plan"},
		{"The replicas have diverged", `
			create 1,2
			change isr=1
			stop 1 ; leader 2 isr=2
			fence 2 ; leader none
			replica 1 e0:0..10 ; hw 10 ; clean
			replica 2 e0:0..5 e1:5..7 ; hw 9`,
			"apply the plan only if it says so"},
	}.CheckIncident(t, incident.Options{}, func(t *testing.T, inc *incident.Incident) string {
		c := verdict.Open(verdict.InputsOf(inc), verdict.Question{FailOn: finding.Warning})
		c.Add(scenario.Partition(t, inc))
		list := runbook.Steps(runbook.StateOf(inc, c, runbook.Commands{Again: runbook.OnPaths("in")}))
		return list[slices.IndexFunc(list, func(s steps.Step) bool { return s.Kind == steps.Repair })].Title
	})
}

func TestAnOpenIncidentIsNotClosedWhileABrokerIsDown(t *testing.T) {
	inc := scenario.Open(t, `
		create 1,2
		stop 2 ; change isr=1
		replica 1 e0:0..10
		replica 2 e0:0..10 ; clean`, incident.Options{})
	c := verdict.Open(verdict.InputsOf(inc), verdict.Question{FailOn: finding.Warning})
	c.Add(scenario.Partition(t, inc))
	c.Closing = new(verdict.Closing)
	commands := runbook.Commands{Again: runbook.OnPaths("f")}
	commands.Folder = &runbook.Folder{Path: "f", KeepLimit: -1, IsStillDown: true}
	list := runbook.Steps(runbook.StateOf(inc, c, commands))
	if !slices.Equal(list.Brokers(steps.Start), []int32{2}) || !runbook.IsOpen(list) {
		t.Errorf("the steps are %v", list)
	}
}

func TestADamagedBrokerThatHoldsItsLockIsStoppedBeforeItsRepair(t *testing.T) {
	inc := scenario.Open(t, `
		create 1,2
		replica 1 e0:0..10
		replica 2 e0:0..10 ; damage batch=4 field=crc`, incident.Options{})
	c := verdict.Open(verdict.InputsOf(inc), verdict.Question{FailOn: finding.Warning})
	c.Add(scenario.Partition(t, inc))
	idle := nodes.Table{{Broker: verdict.BrokerRefs(2)[0], Value: activity.Value{State: activity.Running, Source: activity.Lock}}}
	state := runbook.StateOf(inc, c, runbook.Commands{Again: runbook.OnPaths("in"), Nodes: idle})
	if list := runbook.Steps(state); !slices.Equal(list.Brokers(steps.Stop), []int32{2}) || list.Has(steps.Plan) {
		t.Errorf("the steps are %v", list)
	}
}

func TestTheGroupsAreCheckedIfNoRestoreWillDoIt(t *testing.T) {
	const elected = "create 1,2 \n change isr=1 \n stop 1 ; leader 2 isr=2 \n"
	scenario.Rules[bool]{
		{"Nothing is lost", "create 1,2 ; replica 1 e0:0..10 ; replica 2 e0:0..10", false},
		{"The restore of the lost records checks them", elected + "replica 1 e0:0..10 ; hw 10 ; clean ; replica 2 e0:0..5 e1:5..7", false},
		{"No disk has the lost records", elected + "start 1 ; change isr=1,2 \n replica 1 e0:0..5 e1:5..7 ; replica 2 e0:0..5 e1:5..7", true},
	}.CheckIncident(t, incident.Options{}, func(t *testing.T, inc *incident.Incident) bool {
		c := verdict.Open(verdict.InputsOf(inc), verdict.Question{FailOn: finding.Warning})
		c.Add(scenario.Partition(t, inc))
		c.Restart.Exposure.Add(&model.Partition{Topic: "__consumer_offsets"})
		again := func(verb string, _ ...string) string { return "kafsck " + verb }
		list := runbook.Steps(runbook.StateOf(inc, c, runbook.Commands{Again: again}))
		return slices.ContainsFunc(list, func(s steps.Step) bool { return s.Command == "kafsck groups" })
	})
}

// The partition waits for the dead broker 1, so the steps force an election. Broker 3 has no directory. Even as the second
// of the assignment it is a risk, because another partition may need broker 2 to start last.
func TestABrokerThatAReassignmentHasAddedStartsAfterTheForcedElection(t *testing.T) {
	const history = `
		create 1,2,3
		stop 2 ; stop 3 ; change isr=1
		change replicas=%s isr=1
		fence 1 ; leader none
		broker 3 ; clean
		replica 2 e0:0..10 ; clean ; --dead 1`
	for _, assignment := range []string{"3,2,1", "2,3,1"} {
		inc := scenario.Open(t, fmt.Sprintf(history, assignment), incident.Options{})
		c := verdict.Open(verdict.InputsOf(inc), verdict.Question{FailOn: finding.Warning})
		c.Add(scenario.Partition(t, inc))
		c.Restart.Stopped = verdict.BrokerRefs(2, 3) // its other partitions would show that for broker 3
		var got []string
		for _, s := range runbook.Steps(runbook.StateOf(inc, c, runbook.Commands{Again: runbook.OnPaths("in")})) {
			if s.Kind == steps.Start || s.Kind == steps.Elect || s.Kind == steps.Manual {
				got = append(got, fmt.Sprint(s.Kind, " ", s.Brokers))
			}
		}
		if want := []string{"start [2]", "elect []", "start [3]", "start [1]"}; !slices.Equal(got, want) {
			t.Errorf("with the assignment %s, the steps are %v, want %v", assignment, got, want)
		}
	}
}
