package predict_test

import (
	"math"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/incident/scenario"
	"kafsck/internal/logtest"
)

// firstStart returns the next start of the broker with the lowest id, a day after the records were written.
func firstStart(t *testing.T, inc *incident.Incident) *model.PartitionStart {
	starts, err := inc.Start(t.Context(), predict.StartOptions{StartOptions: broker.StartOptions{Version: broker.Latest}})
	if err != nil {
		t.Fatal(err)
	}
	starts.RetentionAtMs = logtest.T0 + 24*3_600_000
	inc.ExpectStarts(starts)
	p := scenario.Partition(t, inc)
	if len(p.Starts) != len(p.Dirs) {
		t.Fatalf("%d starts for %d directories", len(p.Starts), len(p.Dirs))
	}
	return p.Starts[0]
}

func TestWhatAStartRemoves(t *testing.T) {
	type start struct {
		LogEnd, Cut int64
		// OnlyHere counts the removed records that the leader lacks, or that no other replica has.
		OnlyHere int64
		// Committed counts the offsets between the new log end and the high watermark. HeldBy has them.
		Committed int64
		HeldBy    []int32
	}
	const damagedAt6 = "replica 1 e0:0..10 ; damage batch=6 field=crc"
	scenario.Rules[start]{
		{"An intact log stays as it is", "replica 1 e0:0..10 ; hw 10",
			start{LogEnd: 10}},
		{"A partly written batch is cut off, and no record with it", "replica 1 e0:0..10 ; torn bytes=5 ; hw 9",
			start{LogEnd: 9}},
		{"After a crash the log is truncated at the first damaged batch", damagedAt6,
			start{LogEnd: 6, Cut: 3, OnlyHere: 3}},
		{"Segments below the recovery point are not read, so their damage stays", damagedAt6 + " ; segment 10 ; records e0:10..12 ; recovery 10 ; file 00000000000000000000.index",
			start{LogEnd: 12}},
		{"Records that the leader has are cut, but not gone", "create 2,1 ; " + damagedAt6 + " ; hw 8 ; replica 2 e0:0..10",
			start{LogEnd: 6, Cut: 3, Committed: 2, HeldBy: brokers(2)}},
		{"Of the leader's own records, those that no follower has are gone", "create 1,2 ; " + damagedAt6 + " ; hw 8 ; replica 2 e0:0..8",
			start{LogEnd: 6, Cut: 3, OnlyHere: 2, Committed: 2, HeldBy: brokers(2)}},
		{"A replica that has exactly the committed range holds it", "create 2,1 ; " + damagedAt6 + " ; hw 10 ; replica 2 e0:6..10",
			start{LogEnd: 6, Cut: 3, Committed: 4, HeldBy: brokers(2)}},
		{"A replica that ends below the high watermark does not hold the committed range", "create 1,2 ; " + damagedAt6 + " ; hw 10 ; replica 2 e0:0..9",
			start{LogEnd: 6, Cut: 3, OnlyHere: 1, Committed: 4}},
		{"Nor does a replica that its own start truncates", "create 2,1 ; " + damagedAt6 + " ; hw 10 ; replica 2 e0:0..10 ; damage batch=2 field=crc",
			start{LogEnd: 6, Cut: 3, Committed: 4}},
		{"Records below the log start are not missed", damagedAt6 + " ; logstart 8",
			start{LogEnd: 8, Cut: 3, OnlyHere: 2}},
	}.CheckIncident(t, incident.Options{}, func(t *testing.T, inc *incident.Incident) start {
		x := firstStart(t, inc)
		s := start{x.LogEndOffset, x.Cut.Records, 0, x.BelowWatermark.To - x.BelowWatermark.From, scenario.IDs(x.WatermarkHeldBy)}
		for _, g := range x.Gone {
			s.OnlyHere += g.Records
		}
		return s
	})
}

func TestWhatABrokerTruncatesAfterItsStart(t *testing.T) {
	type following struct {
		Follows             bool
		TruncatesTo, Loses  int64
		LeaderAway, Depends bool
	}
	scenario.Rules[following]{
		{"The leader follows nobody", `
			create 1,2
			replica 1 e0:0..10
			replica 2 e0:0..6`,
			following{}},
		{"The old leader truncates the last copy of the lost records", `
			create 1,2
			change isr=1
			fence 1 ; leader 2 isr=2
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..7`,
			following{Follows: true, TruncatesTo: 5, Loses: 5}},
		{"It follows the log that the leader's own start leaves", `
			create 2,1
			replica 1 e0:0..10
			replica 2 e0:0..10 ; damage batch=9 field=crc`,
			following{Follows: true, TruncatesTo: 9, Loses: 1}},
		{"After a crash it is taken to follow the shortest log", `
			create 1,2 ; --stopped
			replica 1 e0:0..10
			replica 2 e0:0..6`,
			following{Follows: true, TruncatesTo: 6, Loses: 4}},
		{"Without the leader's disk the truncation is unknown", `
			create 2,1
			replica 1 e0:0..10`,
			following{LeaderAway: true}},
		{"Without a leader it depends on who is elected", leaderless + `
			replica 1 e0:0..10
			replica 2 e0:0..6`,
			following{Depends: true}},
	}.CheckIncident(t, incident.Options{}, func(t *testing.T, inc *incident.Incident) following {
		x := firstStart(t, inc)
		f := following{Follows: x.Follows != nil, LeaderAway: x.LeaderAway != nil, Depends: x.Unled}
		if f.Follows {
			f.TruncatesTo = x.Follows.To
			for _, g := range x.Follows.Lost {
				f.Loses += g.Records
			}
		}
		return f
	})
}

// Each row gives the number of records that are reported as expiring.
func TestWhenRetentionEmptiesALog(t *testing.T) {
	const oneHour = "create 1 retention.ms=3600000 "
	scenario.Rules[int64]{
		{"A log that is older than its retention is deleted entirely", oneHour + "; replica 1 e0:0..10", 10},
		{"Records below the log start are not counted", oneHour + "; replica 1 e0:0..10 ; logstart 4", 6},
		{"A log within its retention stays", "create 1 retention.ms=172800000 ; replica 1 e0:0..10", 0},
		{"Deleting only the oldest segment is normal work", oneHour + "; replica 1 e0:0..10 ; segment 10 ; batch ts=1700086400000", 0},
		{"Retention does not apply to a compacted topic", oneHour + "cleanup.policy=compact ; replica 1 e0:0..10", 0},
	}.CheckIncident(t, incident.Options{}, func(t *testing.T, inc *incident.Incident) int64 { return firstStart(t, inc).Expiry.Records })
}

func TestHowLongACatchupTakes(t *testing.T) {
	fetch := func(partition string, follower, leader int32, bytes int64) model.FollowerCatchup {
		return model.FollowerCatchup{Partition: partition, Follower: model.NodeRef(follower), Leader: model.NodeRef(leader),
			State: model.FollowerLive, Catchup: broker.Catchup{Way: broker.CatchUp, FetchBytes: bytes}}
	}
	type list = []model.FollowerCatchup
	for _, row := range []struct {
		rule    string
		fetches list
		rates   predict.Rates
		seconds []float64
	}{
		{"Without a throttle the time is unknown", list{fetch("a-0", 1, 2, 1000)}, predict.Rates{}, []float64{math.NaN()}},
		{"A replica with nothing to fetch needs no time", list{fetch("a-0", 1, 2, 0)}, predict.Rates{}, []float64{0}},
		{"The time is the bytes divided by the throttle", list{fetch("a-0", 1, 2, 1000)}, predict.Rates{Throttle: 100}, []float64{10}},
		{"New writes use up a part of the throttle", list{fetch("a-0", 1, 2, 1000)}, predict.Rates{Throttle: 100, Write: 50}, []float64{20}},
		{"A replica never catches up if writes use all of it", list{fetch("a-0", 1, 2, 1000)}, predict.Rates{Throttle: 100, Write: 100}, []float64{math.Inf(1)}},
		{"The partitions of one follower share its throttle", list{fetch("a-0", 1, 2, 500), fetch("b-0", 1, 3, 1000)}, predict.Rates{Throttle: 100}, []float64{10, 15}},
		{"Each follower has a throttle of its own", list{fetch("a-0", 1, 2, 1000), fetch("a-0", 3, 2, 1000)}, predict.Rates{Throttle: 100}, []float64{10, 10}},
		{"The followers of one leader share the leader's throttle", list{fetch("a-0", 1, 2, 1000), fetch("a-0", 3, 2, 1000)}, predict.Rates{LeaderThrottle: 100}, []float64{20, 20}},
	} {
		var seconds []float64
		plan := predict.PlanCatchups(row.fetches, nil, row.rates)
		for _, f := range plan.Followers {
			seconds = append(seconds, f.Seconds)
		}
		if needs := plan.Brokers[0].Needs; (len(needs) > 0) != math.IsInf(row.seconds[0], 1) {
			t.Errorf("%s: the throttles that are too low are %+v", row.rule, needs)
		}
		if !cmp.Equal(seconds, row.seconds, cmpopts.EquateNaNs(), cmpopts.EquateApprox(0, 0.01)) {
			t.Errorf("%s: %v seconds, want %v", row.rule, seconds, row.seconds)
		}
	}
}
