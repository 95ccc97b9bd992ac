package planverdict_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/scenario"
	"kafsck/repair/plan"
	"kafsck/verdict/planverdict"
)

// Brokers 1 and 3 have the offsets 5 to 9, which the leader lacks.
const diverged = `
	create 1,2,3
	change isr=1,3
	leader 2 isr=2
	replica 1 e0:0..10 ; hw 10
	replica 2 e0:0..5 e1:5..7
	replica 3 e0:0..10
`

// drop is an action on one broker that removes the offsets [from, to). heldBy are the brokers that still have them.
func drop(kind plan.Kind, broker int, from, to int64, heldBy ...int32) plan.Action {
	return plan.Action{Kind: kind, Root: broker - 1, Partition: "t-0", Loses: []plan.PlanLoss{{From: from, To: to, Records: new(to - from), HeldBy: heldBy}}}
}

func planOf(actions ...plan.Action) *plan.Plan {
	return &plan.Plan{Roots: []plan.Root{{Broker: new(int32(1))}, {Broker: new(int32(2))}, {Broker: new(int32(3))}}, Actions: actions}
}

func TestWhatAPlanCosts(t *testing.T) {
	p := scenario.Partition(t, scenario.Open(t, diverged, incident.Options{}))
	var losses planverdict.RepairCost
	var followers planverdict.SelfTruncating
	losses.Add(p)
	followers.Add(p)
	type cost struct {
		LostAlready, Other int64
		UpTo, LastCopy     bool
		// Anyway means that the followers would truncate the same records when they start.
		Anyway bool
	}
	withEpochFile := drop(plan.Truncate, 1, 5, 10, 3)
	withEpochFile.Findings = []string{"divergence", "epoch-file-malformed"}
	for _, row := range []struct {
		rule string
		plan *plan.Plan
		want cost
	}{
		{"An empty plan costs nothing", planOf(), cost{}},
		{"Truncating a follower at the divergence drops only what is lost already", planOf(drop(plan.Truncate, 1, 5, 10, 3)),
			cost{LostAlready: 5, Anyway: true}},
		{"A follower does not do that by itself if its epoch checkpoint is damaged", planOf(withEpochFile), cost{LostAlready: 5}},
		{"A record that is dropped from two replicas counts once", planOf(drop(plan.Truncate, 1, 5, 10), drop(plan.Truncate, 3, 5, 10)),
			cost{LostAlready: 5, LastCopy: true, Anyway: true}},
		{"Truncating below the divergence drops other records too", planOf(drop(plan.Truncate, 1, 4, 10, 3)),
			cost{LostAlready: 5, Other: 1}},
		{"The leader's records at the same offsets are other records", planOf(drop(plan.Truncate, 2, 5, 10)),
			cost{Other: 5, LastCopy: true}},
		{"Overlapping ranges give an upper bound", planOf(drop(plan.Truncate, 1, 1, 3, 2), drop(plan.Truncate, 3, 2, 4, 2)),
			cost{Other: 4, UpTo: true}},
		{"Moving a directory aside drops nothing if the broker keeps another with those records", planOf(drop(plan.MoveAside, 1, 0, 10, 1)),
			cost{}},
	} {
		c := losses.Weigh(row.plan)
		if got := (cost{c.Dropped.Lost().Records, c.Other, c.UpTo, c.Unheld, followers.Covers(row.plan)}); got != row.want {
			t.Errorf("%s: %+v, want %+v", row.rule, got, row.want)
		}
	}
}
