package model_test

import (
	"testing"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

func TestHowAFollowerCatchesUp(t *testing.T) {
	type catchup struct {
		Follower           int32
		State              model.FollowerState
		Way                broker.Way
		FetchFrom, FetchTo int64
		Loses              int64
	}
	const led = "create 1,2 ; replica 1 e0:0..10\n"
	scenario.Rules[[]catchup]{
		{"A follower with all records has nothing to fetch", led + "replica 2 e0:0..10",
			[]catchup{{2, model.FollowerLive, broker.InSync, 10, 10, 0}}},
		{"A shorter follower fetches from its own end", led + "replica 2 e0:0..6",
			[]catchup{{2, model.FollowerLive, broker.CatchUp, 6, 10, 0}}},
		{"A follower whose start truncates damage fetches from there", led + "replica 2 e0:0..10 ; damage batch=4 field=crc",
			[]catchup{{2, model.FollowerLive, broker.CatchUp, 4, 10, 0}}},
		{"A broker without a directory fetches everything", led + "broker 2",
			[]catchup{{2, model.FollowerEmpty, broker.CatchUp, 0, 10, 0}}},
		{"A diverged follower loses its own records, and fetches from the divergence", `
			create 2,1
			change isr=2
			leader 1 isr=1
			replica 1 e0:0..5 e1:5..7
			replica 2 e0:0..10`,
			[]catchup{{2, model.FollowerLive, broker.CatchUp, 5, 7, 5}}},
		{"A follower that ends below the leader's log start begins again there", `
			create 1,2
			replica 1 e0:8..12 ; logstart 8
			replica 2 e0:0..4`,
			[]catchup{{2, model.FollowerLive, broker.Rebuild, 8, 12, 0}}},
		{"Nothing is predicted without the leader's disk", "create 1,2 ; replica 2 e0:0..6",
			nil},
	}.CheckIncident(t, incident.Options{}, func(t *testing.T, inc *incident.Incident) (got []catchup) {
		list, _ := scenario.Partition(t, inc).Catchups(t.Context(), model.CatchupOptions{Version: broker.Latest})
		for _, f := range list {
			c := catchup{f.Follower.ID, f.State, f.Way, f.FetchFrom, f.FetchTo, 0}
			for _, g := range f.Lost {
				c.Loses += g.Records
			}
			got = append(got, c)
		}
		return got
	})
}

func TestWhetherEpochsAgree(t *testing.T) {
	type epochs struct {
		WrongFiles []int32
		Diverged   bool
	}
	scenario.Rules[epochs]{
		{"A shorter replica with fewer epochs has not diverged", `
			replica 1 e0:0..5 e1:5..10
			replica 2 e0:0..4`,
			epochs{}},
		{"Replicas have diverged if an epoch ends at different offsets", `
			replica 1 e0:0..5 e1:5..10
			replica 2 e0:0..6`,
			epochs{Diverged: true}},
		{"A leader lists its epoch before it writes in it", "replica 1 e0:0..5 ; epochs 0:0 1:5",
			epochs{}},
		{"Retention moves the first entry up to the log start", "replica 1 e0:0..5 e1:5..10 ; logstart 7 ; epochs 1:7",
			epochs{}},
		{"A file that lacks an epoch of the log is wrong", "replica 1 e0:0..5 e1:5..10 ; epochs 0:0",
			epochs{WrongFiles: []int32{1}}},
		{"A file that starts an epoch at another offset is wrong", "replica 1 e0:0..5 e1:5..10 ; epochs 0:0 1:6",
			epochs{WrongFiles: []int32{1}}},
	}.Check(t, incident.Options{}, func(p *model.Partition) (got epochs) {
		all := p.Epochs()
		for _, c := range all.Copies {
			if !c.Agree {
				got.WrongFiles = append(got.WrongFiles, c.Copy.Broker.ID)
			}
		}
		for _, pair := range all.Pairs {
			got.Diverged = got.Diverged || pair.Parted
		}
		return got
	})
}

// Each row has an unclean election of broker 4, whose disk is the only input.
func TestWhichAbsentBrokersMayHoldLostRecords(t *testing.T) {
	const elected = "\nleader 4 isr=4\nreplica 4 e0:0..5\n"
	scenario.Rules[[]int32]{
		{"The old leader and its in-sync followers may", "create 1,2,4 ; change isr=1,2" + elected,
			[]int32{1, 2}},
		{"A member of the ELR may", "create 1,2,4 elr ; change isr=1 elr=2" + elected,
			[]int32{1, 2}},
		{"A replica that stayed in sync longer than the new leader may", "create 1,2,4 ; change isr=1,2 ; change isr=1" + elected,
			[]int32{1, 2}},
		{"A replica that fell out of sync before the new leader does not", "create 1,2,4 ; change isr=1,4 ; change isr=1" + elected,
			[]int32{1}},
		{"A replica that has rejoined the ISR has truncated them", "create 1,2,4 ; change isr=1,2" + elected + "change isr=4,1",
			[]int32{2}},
	}.Check(t, incident.Options{}, func(p *model.Partition) []int32 {
		for i := range p.Changes {
			if p.Changes[i].Unclean {
				return model.AbsentHolders(p, &p.Changes[i])
			}
		}
		return nil
	})
}
