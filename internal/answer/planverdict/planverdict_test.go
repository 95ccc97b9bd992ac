package planverdict_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/internal/answer/planverdict"
	"kafsck/internal/testing/scenario"
	"kafsck/repair"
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
func drop(kind repair.Kind, broker int, from, to int64, heldBy ...int32) repair.Action {
	return repair.Action{Kind: kind, Root: broker - 1, Partition: "t-0", Loses: []repair.PlanLoss{{From: from, To: to, Records: new(to - from), HeldBy: heldBy}}}
}

func plan(actions ...repair.Action) *repair.Plan {
	return &repair.Plan{Roots: []repair.Root{{Broker: new(int32(1))}, {Broker: new(int32(2))}, {Broker: new(int32(3))}}, Actions: actions}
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
	withEpochFile := drop(repair.Truncate, 1, 5, 10, 3)
	withEpochFile.Findings = []string{"divergence", "epoch-file-malformed"}
	for _, row := range []struct {
		rule string
		plan *repair.Plan
		want cost
	}{
		{"An empty plan costs nothing", plan(), cost{}},
		{"Truncating a follower at the divergence drops only what is lost already", plan(drop(repair.Truncate, 1, 5, 10, 3)),
			cost{LostAlready: 5, Anyway: true}},
		{"A follower does not do that by itself if its epoch checkpoint is damaged", plan(withEpochFile), cost{LostAlready: 5}},
		{"A record that is dropped from two replicas counts once", plan(drop(repair.Truncate, 1, 5, 10), drop(repair.Truncate, 3, 5, 10)),
			cost{LostAlready: 5, LastCopy: true, Anyway: true}},
		{"Truncating below the divergence drops other records too", plan(drop(repair.Truncate, 1, 4, 10, 3)),
			cost{LostAlready: 5, Other: 1}},
		{"The leader's records at the same offsets are other records", plan(drop(repair.Truncate, 2, 5, 10)),
			cost{Other: 5, LastCopy: true}},
		{"Overlapping ranges give an upper bound", plan(drop(repair.Truncate, 1, 1, 3, 2), drop(repair.Truncate, 3, 2, 4, 2)),
			cost{Other: 4, UpTo: true}},
		{"Moving a directory aside drops nothing if the broker keeps another with those records", plan(drop(repair.MoveAside, 1, 0, 10, 1)),
			cost{}},
	} {
		c := losses.Weigh(row.plan)
		if got := (cost{c.Dropped.Lost().Records, c.Other, c.UpTo, c.Unheld, followers.Covers(row.plan)}); got != row.want {
			t.Errorf("%s: %+v, want %+v", row.rule, got, row.want)
		}
	}
}
