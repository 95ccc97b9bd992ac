package predict_test

import (
	"context"
	"slices"
	"testing"

	"kafsck/broker"
	"kafsck/epoch"
	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/incident/scenario"
)

var leaderOptions = incident.Options{Leadership: &model.LeaderOptions{Version: broker.Latest}}

func brokers(ids ...int32) []int32 { return ids }

// leaderless is a partition whose last in-sync replica, broker 1, has shut down cleanly.
const leaderless = `
	create 1,2
	stop 2 ; change isr=1
	stop 1 ; leader none
`

func candidate(p *model.Partition, id int32) *model.Candidacy {
	for i := range p.Leadership.Candidates {
		if c := &p.Leadership.Candidates[i]; c.Copy.Broker.ID == id {
			return c
		}
	}
	return nil
}

func TestWhichReplicaShouldLead(t *testing.T) {
	type choice struct {
		Order    []int32
		Equal    int // how many of the first are equally good
		Election model.ElectionKind
		Safe     bool
	}
	scenario.Rules[choice]{
		{"Among equal replicas the leader stays, and the assignment orders the others", `
			create 3,2,1
			leader 2
			replica 1 e0:0..10
			replica 2 e0:0..10
			replica 3 e0:0..10`,
			choice{brokers(2, 3, 1), 3, model.NoElection, true}},
		{"An in-sync replica that has what the leader lacks can take over cleanly", `
			create 1,2
			replica 1 e0:0..6
			replica 2 e0:0..10 ; hw 10`,
			choice{brokers(2, 1), 1, model.Preferred, true}},
		{"The controller elects the last in-sync replica by itself", leaderless + `
			replica 1 e0:0..10
			replica 2 e0:0..6`,
			choice{brokers(1, 2), 1, model.Automatic, true}},
		{"Committed records count before a clean election", leaderless + `
			replica 1 e0:0..6
			replica 2 e0:0..10 ; hw 10`,
			choice{brokers(2, 1), 1, model.Unclean, true}},
		{"A clean election counts before records without proof of commitment", leaderless + `
			replica 1 e0:0..6
			replica 2 e0:0..10`,
			choice{brokers(1, 2), 1, model.Automatic, false}},
		{"One committed record counts before many without proof", `
			replica 1 e0:0..6 ; hw 6
			replica 2 e0:0..5 e1:5..20`,
			choice{brokers(1, 2), 1, model.Unclean, false}},
		{"Without any proof the replica that loses fewer records is better", `
			replica 1 e0:0..7
			replica 2 e0:0..5 e1:5..8`,
			choice{brokers(2, 1), 1, model.Unclean, false}},
		{"No election is advised while the last in-sync replica is missing", leaderless + "replica 2 e0:0..6",
			choice{brokers(2), 1, "", false}},
		{"If that disk is dead, an unclean election is all that is left", leaderless + "replica 2 e0:0..6 ; --dead 1",
			choice{brokers(2), 1, model.Unclean, true}},
		{"A replica that ends below its own high watermark is never safe", leaderless + `
			replica 1 e0:0..6 ; hw 7
			replica 2 e0:0..6`,
			choice{brokers(1, 2), 1, model.Automatic, false}},
		{"A replica that has the records which another has lost is safe", leaderless + `
			replica 1 e0:0..6 ; hw 8
			replica 2 e0:0..8`,
			choice{brokers(2, 1), 1, model.Unclean, true}},
		{"Other records at those offsets do not make up for them", `
			replica 1 e0:0..6 ; hw 8
			replica 2 e0:0..4 e1:4..8 ; hw 8`,
			choice{brokers(2, 1), 1, model.Unclean, false}},
		{"A replica that Kafka cannot load comes last", leaderless + `
			replica 1 e0:0..10 ; file leader-epoch-checkpoint text=junk
			replica 2 e0:0..6`,
			choice{brokers(2, 1), 1, model.Unclean, false}},
	}.Check(t, leaderOptions, func(p *model.Partition) choice {
		l := p.Leadership
		c := choice{nil, l.Best, l.Election(), l.Safe()}
		for _, x := range l.Candidates {
			c.Order = append(c.Order, x.Copy.Broker.ID)
		}
		return c
	})
}

func TestWhatElectingBroker2Costs(t *testing.T) {
	type cost struct {
		Committed, Maybe, Holes int64
		OpenFrom                []int64 // the first offsets of transactions that stay open
		Stranded                []string
	}
	const diverged = `
		replica 2 e0:0..5 e1:5..9
		replica 1 e0:0..10
	`
	scenario.Rules[cost]{
		{"It loses what other replicas have, graded by the evidence", diverged + "hw 8",
			cost{Committed: 3, Maybe: 2}},
		{"It loses what its own start truncates at a damaged batch", `
			replica 1 e0:0..10 ; hw 10
			replica 2 e0:0..10 ; damage batch=6 field=crc`,
			cost{Committed: 4}},
		{"A follower never fetches the committed records in a hole again", `
			create 1,2
			replica 1 e0:0..10 ; hw 10
			replica 2 e0:0..3 e0:5..8`,
			cost{Committed: 4, Holes: 2}},
		{"A transaction stays open if only another replica has its marker", `
			replica 1 e0:0..5 ; batch pid=7 txn ; marker commit pid=7
			replica 2 e0:0..5 ; batch pid=7 txn`,
			cost{Maybe: 1, OpenFrom: []int64{5}}},
		{"A transaction that is lost entirely does not stay open", `
			replica 1 e0:0..5 ; batch pid=7 txn ; marker commit pid=7
			replica 2 e0:0..5`,
			cost{Maybe: 2}},
		{"A group is stranded if it has read records that the replica lacks", diverged + "commit old 6 0",
			cost{Committed: 1, Maybe: 4, Stranded: []string{"old"}}},
		{"A group without leader epochs is stranded only above the divergence", diverged + "commit at 5 -1 ; commit above 6 -1",
			cost{Maybe: 5, Stranded: []string{"above"}}},
		{"The time of such a commit can show that the group read this replica's records", `
			create 1,2
			change isr=1
			leader 2 isr=2
			wait ; commit new 9 -1
			wait` + diverged,
			cost{Maybe: 5}},
		{"Groups that stopped at the divergence or read this replica's records are not", diverged + "commit early 5 0 ; commit new 9 1",
			cost{Maybe: 5}},
	}.Check(t, leaderOptions, func(p *model.Partition) cost {
		x := candidate(p, 2)
		c := cost{Committed: x.Lost[commitment.Yes], Maybe: x.Lost[commitment.Unknown], Holes: x.Holes}
		for _, b := range x.Broken {
			c.OpenFrom = append(c.OpenFrom, b.First)
		}
		for _, g := range x.Groups {
			c.Stranded = append(c.Stranded, g.Group)
		}
		return c
	})
}

func TestWhatBroker1DoesUnderBroker2(t *testing.T) {
	type span struct{ From, To int64 }
	type fate struct {
		TruncatesTo, ThrownAway, Again int64
		BelowWatermark, Rebuilds       bool
		StaysDifferent                 []span
	}
	scenario.Rules[fate]{
		{"A follower that is merely shorter truncates nothing", `
			replica 1 e0:0..6 ; hw 6
			replica 2 e0:0..10`,
			fate{TruncatesTo: 6}},
		{"A longer follower truncates to the leader's end", `
			replica 1 e0:0..10 ; hw 6
			replica 2 e0:0..6`,
			fate{TruncatesTo: 6, ThrownAway: 4}},
		{"A diverged follower truncates where its epoch ends on the leader, even below its high watermark", `
			replica 1 e0:0..10 ; hw 6
			replica 2 e0:0..5 e1:5..12`,
			fate{TruncatesTo: 5, ThrownAway: 5, BelowWatermark: true}},
		{"A follower drops an entire epoch that the leader never had", `
			replica 1 e0:0..5 e1:5..8
			replica 2 e0:0..7 e2:7..12`,
			fate{TruncatesTo: 5, ThrownAway: 3}},
		{"A follower that ends below the leader's log start begins a new log", `
			replica 1 e0:0..4
			replica 2 e0:8..12 ; logstart 8`,
			fate{TruncatesTo: 8, ThrownAway: 4, Rebuilds: true}},
		{"Kafka compares only epochs, so a conflict within one epoch stays", `
			replica 1 e0:0..4 ; batch value=other ; records e0:5..8
			replica 2 e0:0..8`,
			fate{TruncatesTo: 8, StaysDifferent: []span{{4, 5}}}},
		{"A divergence stays if a later common epoch hides it", `
			replica 1 e0:0..8 e2:8..12
			replica 2 e0:0..5 e1:5..8 e2:8..12`,
			fate{TruncatesTo: 12, StaysDifferent: []span{{5, 8}}}},
		{"A truncation inside a batch drops all of it, and leaves a hole", `
			replica 1 e0:0..3 ; batch records=4
			replica 2 e0:0..5 e1:5..9`,
			fate{TruncatesTo: 5, ThrownAway: 2, StaysDifferent: []span{{3, 5}}}},
		{"A wrong epoch checkpoint on the leader makes a follower fetch good records again", `
			replica 1 e0:0..10 ; clean
			replica 2 e0:0..10 ; epochs 0:0 1:6 ; clean`,
			fate{TruncatesTo: 6, ThrownAway: 4, Again: 4}},
	}.Check(t, leaderOptions, func(p *model.Partition) fate {
		x := candidate(p, 2).Followers[0]
		f := fate{x.To, x.ThrownAway, x.Again, x.BelowHighWatermark, x.Rebuild, nil}
		for _, k := range x.Kept {
			f.StaysDifferent = append(f.StaysDifferent, span{k.From, k.To})
		}
		return f
	})
}

func TestTheEpochAndTheBytesAfterAnElection(t *testing.T) {
	type election struct {
		Epoch          int32
		BatchesFetched int64
	}
	const shortFollower = "replica 1 e0:0..2 ; replica 2 e0:0..4 ; segment 4 ; records e0:4..6 ; segment 6 ; records e0:6..9"
	scenario.Rules[election]{
		{"The leader keeps its epoch, and a follower fetches all segments after its own end", "create 2,1 ; " + shortFollower,
			election{0, 7}},
		{"A clean election adds one epoch", "create 0,1,2 ; " + shortFollower,
			election{1, 7}},
		{"An unclean one adds two, because the leader has to be stopped first", "create 0,1,2 ; change isr=0 ; " + shortFollower,
			election{2, 7}},
	}.Check(t, leaderOptions, func(p *model.Partition) election {
		c := candidate(p, 2)
		batchBytes := c.Copy.Log.Bytes / c.Copy.Log.LogEndOffset
		return election{c.Epoch, c.FetchBytes() / batchBytes}
	})
}

func TestHowTheBestReplicaBecomesLeader(t *testing.T) {
	type course struct {
		UnsetUnclean                  bool
		Stop, Hold, Starts, Preferred []int32
		ElectsUncleanly               []int32
	}
	scenario.Rules[course]{
		{"Nothing is to be done while the best replica leads", `
			create 1,2
			replica 1 e0:0..10
			replica 2 e0:0..10`,
			course{}},
		{"A better replica in the ISR needs only a preferred election", `
			create 1,2
			replica 1 e0:0..6
			replica 2 e0:0..10 ; hw 10`,
			course{Preferred: brokers(2)}},
		{"A worse leader is stopped, and starts again after the unclean election", `
			create 1,2
			fence 1 ; leader 2 isr=2
			replica 1 e0:0..10 ; hw 10
			replica 2 e0:0..6`,
			course{Stop: brokers(2), Starts: brokers(1, 2), ElectsUncleanly: brokers(1)}},
		{"So is every running replica that would take over from it", `
			create 1,2,3
			fence 1 ; leader 2 isr=2,3
			replica 1 e0:0..10 ; hw 10
			replica 2 e0:0..6
			replica 3 e0:0..6`,
			course{Stop: brokers(2, 3), Starts: brokers(1, 2, 3), ElectsUncleanly: brokers(1)}},
		{"And one whose return a gap in the metadata may hide", `
			create 1,2,3
			fence 1 ; leader 2 isr=2,3
			wait ; fence 3 ; gap
			replica 1 e0:0..10 ; hw 10
			replica 2 e0:0..6
			replica 3 e0:0..6`,
			course{Stop: brokers(2, 3), Starts: brokers(1, 2, 3), ElectsUncleanly: brokers(1)}},
		{"A worse replica that the controller would elect has to wait", leaderless + `
			replica 1 e0:0..6
			replica 2 e0:0..10 ; hw 10`,
			course{Hold: brokers(1), Starts: brokers(2, 1), ElectsUncleanly: brokers(2)}},
		{"A worse replica outside the ISR need not wait if unclean elections are off", `
			create 1,2 unclean.leader.election.enable=false
			stop 2 ; change isr=1
			stop 1 ; leader none
			replica 1 e0:0..10 ; hw 10
			replica 2 e0:0..6`,
			course{Starts: brokers(1)}},
		{"If they are on and no broker is up to turn them off, that replica waits", `
			create 1,2 unclean.leader.election.enable=true
			stop 2 ; change isr=1
			stop 1 ; leader none
			replica 1 e0:0..10 ; hw 10
			replica 2 e0:0..6`,
			course{Hold: brokers(2), Starts: brokers(1, 2)}},
	}.Check(t, leaderOptions, func(p *model.Partition) course {
		var plans predict.Plans
		if plans.Add(p); len(plans) == 0 {
			return course{}
		}
		x := plans[0].Course()
		c := course{UnsetUnclean: len(x.Unset) > 0, Stop: x.Stop, Hold: x.Hold, Preferred: x.Leaders}
		for _, s := range x.Starts {
			c.Starts = append(c.Starts, s.Broker)
			if len(s.Unclean) > 0 {
				c.ElectsUncleanly = append(c.ElectsUncleanly, s.Broker)
			}
		}
		return c
	})
}

// Each partition is best led by the broker whose start would get the other one a worse leader.
func TestConflictingPartitionsLoseTheFewestRecords(t *testing.T) {
	small := scenario.Partition(t, scenario.Open(t, `
		create 2,1
		stop 1 ; change isr=2
		stop 2 ; leader none
		replica 1 e0:0..10 ; hw 10
		replica 2 e0:0..9`, leaderOptions))
	large := scenario.Partition(t, scenario.Open(t, leaderless+`
		replica 1 e0:0..6
		replica 2 e0:0..10 ; hw 10`, leaderOptions))
	small.Name, large.Name, large.Cluster = "small-0", "large-0", small.Cluster
	var plans predict.Plans
	plans.Add(small)
	plans.Add(large)
	want := []predict.PlanConflict{{ElectedPartition: predict.ElectedPartition{Name: "small-0", Topic: "t"}, Wanted: 1, First: 2, More: predict.Cost{Committed: 1}}}
	if got := plans[0].Course().Conflicts; !slices.Equal(got, want) {
		t.Errorf("conflicts %+v, want %+v", got, want)
	}
}

// Each row gives the offset to which broker 1 truncates under broker 2, and then the one after a repair of the epoch
// checkpoints, if that differs.
func TestWhenARepairOfTheEpochsMatters(t *testing.T) {
	rebuild := func(_ context.Context, _ *model.Partition, c *model.Copy) (epoch.Cache, error) {
		return c.Log.Lineage.Rebuild(), nil
	}
	// With a clean shutdown and an index, the start does not rebuild the checkpoint by itself.
	const follower, trusted = "replica 1 e0:0..10\n", " ; clean ; file 00000000000000000000.index"
	scenario.Rules[[]int64]{
		{"A correct checkpoint needs no repair", follower + "replica 2 e0:0..5 e1:5..12" + trusted, []int64{5}},
		{"A checkpoint that lacks the new epoch hides the divergence", follower + "replica 2 e0:0..5 e1:5..12 ; epochs 0:0" + trusted, []int64{10, 5}},
		{"A wrong entry that the follower does not ask about changes nothing", follower + "replica 2 e0:0..5 e1:5..8 e2:8..12 ; epochs 0:0 1:5" + trusted, []int64{5}},
	}.Check(t, incident.Options{Leadership: &model.LeaderOptions{Version: broker.Latest, Regenerate: rebuild}}, func(p *model.Partition) []int64 {
		f := candidate(p, 2).Followers[0]
		if f.Otherwise == nil {
			return []int64{f.To}
		}
		return []int64{f.To, f.Otherwise.To}
	})
}
