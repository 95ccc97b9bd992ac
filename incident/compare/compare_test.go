package compare_test

import (
	"testing"

	"kafsck/diff"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

const nobody = -1

func leadsInEpoch(broker, epoch string) string {
	return "\nlog 1 INFO [Controller id=1 epoch=1] Changed partition t-0 from OnlinePartition to OnlinePartition with state " +
		"LeaderAndIsr(leader=" + broker + ", leaderEpoch=" + epoch + ", isr=List(1, 2), zkVersion=4)"
}

func TestWhoLeads(t *testing.T) {
	type ruling struct {
		Leader        int32
		Basis         model.RulingBasis
		Judged, Stale bool
	}
	scenario.Rules[ruling]{
		{"The metadata name the leader, however short its log is", `
			create 1,2
			leader 2
			replica 1 e0:0..10
			replica 2 e0:0..5`,
			ruling{Leader: 2, Basis: model.LeaderByMetadata, Judged: true}},
		{"Broker 0 can lead like any other", `
			create 0,1
			replica 0 e0:0..10`,
			ruling{Leader: 0, Basis: model.LeaderByMetadata, Judged: true}},
		{"The flag --leader overrides the metadata", `
			create 1,2 ; --leader 2
			replica 1 e0:0..10
			replica 2 e0:0..10`,
			ruling{Leader: 2, Basis: model.LeaderByFlag, Judged: true}},
		{"The metadata may say that nobody leads", `
			create 1,2
			stop 1 ; leader none
			replica 1 e0:0..10`,
			ruling{Leader: nobody, Basis: model.LeaderByMetadata, Judged: true}},
		{"A deleted topic has no leader", `
			create 1,2
			delete
			replica 1 e0:0..10`,
			ruling{Leader: nobody, Judged: true}},
		{"Nothing is judged without the leader's disk", `
			create 1,2
			replica 2 e0:0..10`,
			ruling{Leader: 1, Basis: model.LeaderByMetadata}},
		{"Nothing is judged if the leader's disk was copied before its election", `
			create 1,2
			replica 2 e0:0..5 ; metadata
			leader 2`,
			ruling{Leader: 2, Basis: model.LeaderByMetadata}},
		{"A copy from after the election is judged, even if the ISR has changed since", `
			create 1,2
			leader 2
			replica 2 e0:0..5 ; metadata
			change isr=2`,
			ruling{Leader: 2, Basis: model.LeaderByMetadata, Judged: true}},
		{"The longest in-sync replica stands in for a leader whose disk is dead", `
			create 1,2,3,4 ; --dead 1
			change isr=1,2,3
			replica 2 e0:0..5
			replica 3 e0:0..8
			replica 4 e0:0..10`,
			ruling{Leader: 3, Basis: model.LeaderByMetadata, Judged: true}},
		{"A replica that was out of sync does not stand in for a dead leader", `
			create 1,2 ; --dead 1
			change isr=1
			replica 2 e0:0..5`,
			ruling{Leader: 1, Basis: model.LeaderByMetadata}},
		{"Metadata that lack the newest epoch of a log are stale, so the leader is guessed", `
			create 1,2
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..8`,
			ruling{Leader: 2, Basis: model.LeaderByGuess, Judged: true, Stale: true}},
		{"Without metadata the newest epoch counts before the longest log", `
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..8`,
			ruling{Leader: 2, Basis: model.LeaderByGuess, Judged: true}},
		{"An epoch counts even if only the checkpoint has it yet", `
			replica 1 e0:0..10
			replica 2 e0:0..5 ; epochs 0:0 1:5`,
			ruling{Leader: 2, Basis: model.LeaderByGuess, Judged: true}},
		{"Among replicas of the newest epoch the longest log leads", `
			replica 1 e0:0..9
			replica 2 e0:0..10`,
			ruling{Leader: 2, Basis: model.LeaderByTieBreak, Judged: true}},
		{"Among equal logs the lowest broker id leads", `
			replica 2 e0:0..10
			replica 10 e0:0..10`,
			ruling{Leader: 2, Basis: model.LeaderByTieBreak, Judged: true}},
		{"No leader is guessed if replicas of the newest epoch have diverged", `
			replica 1 e0:0..8 e2:8..12
			replica 2 e0:0..5 e1:5..8 e2:8..12`,
			ruling{Leader: nobody, Judged: true}},
		{"A server log that names one leader then decides", `
			replica 1 e0:0..8 e2:8..12
			replica 2 e0:0..5 e1:5..8 e2:8..12` + leadsInEpoch("2", "2"),
			ruling{Leader: 2, Basis: model.LeaderByGuess, Judged: true}},
		{"It does not if it names two, and nothing dates the copies", `
			replica 1 e0:0..8 e2:8..12
			replica 2 e0:0..5 e1:5..8 e2:8..12` + leadsInEpoch("2", "2") + leadsInEpoch("1", "3"),
			ruling{Leader: nobody, Judged: true}},
	}.Check(t, incident.Options{}, func(p *model.Partition) ruling {
		r := ruling{nobody, p.Ruling.Basis, p.Ruling.Judged, p.Stale}
		if p.Ruling.Leader != nil {
			r.Leader = p.Ruling.Leader.ID
		}
		return r
	})
}

func TestWhoIsEligible(t *testing.T) {
	const outage = "create 1,2,3 elr\nleader none isr= elr=1,2,3\n"
	scenario.Rules[[]int32]{
		{"Without an ISR, the ELR is eligible", outage + "replica 1 e0:0..5", []int32{1, 2, 3}},
		{"A member that a reassignment has removed is not", outage + "change replicas=1,3\nreplica 1 e0:0..5", []int32{1, 3}},
	}.Check(t, incident.Options{}, func(p *model.Partition) []int32 { return p.Ruling.Eligible })
}

func TestWhereReplicasDiffer(t *testing.T) {
	type difference struct {
		A, B     int32
		Kind     diff.Kind
		From, To int64
	}
	scenario.Rules[[]difference]{
		{"Replicas that roll their segments at different offsets are equal", `
			replica 1 e0:0..10
			replica 2 e0:0..4 ; segment 4 ; records e0:4..10`,
			nil},
		{"Replicas that start at different offsets are equal", `
			replica 1 e0:0..10
			replica 2 e0:4..10`,
			nil},
		{"Each follower is compared with the leader only", `
			create 2,1,3
			replica 1 e0:0..4
			replica 2 e0:0..10
			replica 3 e0:0..8`,
			[]difference{{2, 1, diff.Behind, 4, 10}, {2, 3, diff.Behind, 8, 10}}},
		{"All pairs are compared if the leader's disk is missing", `
			create 4,1,2,3
			replica 1 e0:0..4
			replica 2 e0:0..10
			replica 3 e0:0..8`,
			[]difference{{1, 2, diff.Behind, 4, 10}, {1, 3, diff.Behind, 4, 8}, {2, 3, diff.Behind, 8, 10}}},
		{"A leader that is shorter than its follower is not normal", `
			create 1,2
			replica 1 e0:0..8
			replica 2 e0:0..10`,
			[]difference{{1, 2, diff.LeaderBehind, 8, 10}}},
		{"Logs diverge at the first offset that they have in different epochs", `
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..8`,
			[]difference{{2, 1, diff.EpochFork, 5, 10}}},
		{"Different records in one epoch are a conflict that no election explains", `
			create 1,2
			replica 1 e0:0..6
			replica 2 e0:0..4 ; batch value=other ; records e0:5..6`,
			[]difference{{1, 2, diff.SameEpochConflict, 4, 5}}},
		{"A hole is a missing range", `
			create 1,2
			replica 1 e0:0..10
			replica 2 e0:0..3 e0:6..10`,
			[]difference{{1, 2, diff.MissingRange, 3, 6}}},
		{"A batch with a wrong CRC is damage and not a divergence", `
			create 1,2
			replica 1 e0:0..10
			replica 2 e0:0..10 ; damage batch=4 field=payload`,
			[]difference{{1, 2, diff.Damaged, 4, 5}}},
		{"Replicas may be compacted at different times", `
			create 1,2 cleanup.policy=compact
			replica 1 e0:0..3 ; records e0:4..5 key=a
			replica 2 e0:0..3 ; records e0:3..5 key=a`,
			nil},
		{"Compaction does not explain that the latest value of a key is missing", `
			create 1,2 cleanup.policy=compact
			replica 1 e0:0..6
			replica 2 e0:0..3 e0:4..6`,
			[]difference{{1, 2, diff.RecordLoss, 3, 4}}},
		{"The replicas of a deleted topic are not compared", `
			create 1,2
			delete
			replica 1 e0:0..10
			replica 2 e0:0..5`,
			nil},
	}.Check(t, incident.Options{}, func(p *model.Partition) (list []difference) {
		for _, d := range p.Divergences {
			list = append(list, difference{d.A.Broker.ID, d.B.Broker.ID, d.Kind, d.From, d.To})
		}
		return list
	})
}

func TestWhetherATopicIsCompacted(t *testing.T) {
	type policy struct {
		Compacted bool
		Source    string
	}
	scenario.Rules[policy]{
		{"Without any sign a topic is not compacted, even if it has a gap", "replica 1 e0:0..3 e0:5..8",
			policy{false, "default"}},
		{"A policy that includes compact counts", "create 1 cleanup.policy=compact,delete ; replica 1 e0:0..3",
			policy{true, "metadata"}},
		{"The topic's setting overrules the signs on disk", "create 1 cleanup.policy=delete ; replica 1 e0:0..3 ; cleaner 2",
			policy{false, "metadata"}},
		{"An entry in the cleaner's checkpoint shows compaction", "replica 1 e0:0..3 ; cleaner 2",
			policy{true, "cleaner-checkpoint"}},
		{"A batch with fewer records than offsets shows compaction", "replica 1 ; segment 0 ; batch deltas=0,4",
			policy{true, "batches"}},
	}.Check(t, incident.Options{}, func(p *model.Partition) policy { return policy{p.Compacted(), p.Ruling.PolicySource} })
}

// No CRC covers the leader epoch of a batch. Each row gives the offsets at which broker 1's epochs are taken to start.
func TestFlippedEpochs(t *testing.T) {
	type starts = map[int32]int64
	scenario.Rules[starts]{
		{"One batch in an epoch that the checkpoint lists is an election", "replica 1 e0:0..4 e1:4..5 e2:5..9",
			starts{0: 0, 1: 4, 2: 5}},
		{"An epoch that a lower one follows, and that the checkpoint lacks, is a flipped bit", `
			replica 1 e0:0..4 e2:4..9 ; damage batch=3 field=epoch set=64`,
			starts{0: 0, 2: 4}},
		{"Kafka lists an epoch before it writes in it, so an unlisted one in the last batch is a flipped bit", `
			replica 1 e0:0..9 ; damage batch=8 field=epoch set=4`,
			starts{0: 0}},
		{"Two last batches in an unlisted epoch are no flipped bit", "replica 1 e0:0..7 e4:7..9 ; epochs 0:0",
			starts{0: 0, 4: 7}},
		{"An unlisted epoch is real if the metadata have reached it", `
			create 1
			leader 1
			replica 1 e0:0..8 e1:8..9 ; epochs 0:0`,
			starts{0: 0, 1: 8}},
		{"An epoch that newer metadata have not reached is a flipped bit", `
			create 1
			wait
			replica 1 e0:0..9 ; damage batch=8 field=epoch set=1 ; epochs`,
			starts{0: 0}},
		{"An unlisted epoch is real if another copy has the batch in it", `
			replica 1 e0:0..8 e1:8..9 ; epochs 0:0
			replica 2 e0:0..8 e1:8..9`,
			starts{0: 0, 1: 8}},
		{"Another copy corrects an epoch that looks like an election", `
			replica 1 e0:0..4 e2:4..9 ; damage batch=3 field=epoch set=1
			replica 2 e0:0..4 e2:4..9`,
			starts{0: 0, 2: 4}},
		{"Without another copy such an epoch is taken as written", `
			replica 1 e0:0..4 e2:4..9 ; damage batch=3 field=epoch set=1`,
			starts{0: 0, 1: 3, 2: 4}},
		{"One batch that falls back between two of a later epoch is a flipped bit", `
			replica 1 e0:0..3 e2:3..8 ; damage batch=4 field=epoch set=0`,
			starts{0: 0, 2: 3}},
		{"Another copy can show that the batch before it is the wrong one", `
			replica 1 e0:0..5 e2:5..8 ; damage batch=3 field=epoch set=2
			replica 2 e0:0..5 e2:5..8`,
			starts{0: 0, 2: 5}},
		{"Without a checkpoint, an epoch that would hide all later ones is a flipped bit", `
			replica 1 e0:0..3 e64:3..5 e2:5..9 ; epochs`,
			starts{0: 0, 2: 3}},
		{"A last batch that falls back to an earlier epoch is a flipped bit", `
			replica 1 e0:0..4 e2:4..9 ; damage batch=8 field=epoch set=0`,
			starts{0: 0, 2: 4}},
		{"The checkpoint does not confirm an epoch that it lists for later offsets", `
			replica 1 e0:0..4 e1:4..7 e4:7..10 ; damage batch=3 field=epoch set=4`,
			starts{0: 0, 1: 4, 4: 7}},
		{"Its own epoch for the batch need not be that of a neighbour", `
			replica 1 e0:0..4 e1:4..5 e2:5..8 e5:8..11 ; damage batch=4 field=epoch set=5`,
			starts{0: 0, 1: 4, 2: 5, 5: 8}},
		{"Nor does it confirm an epoch that it lists for earlier offsets", `
			replica 1 e0:0..3 e1:3..6 e2:6..9 ; damage batch=6 field=epoch set=0`,
			starts{0: 0, 1: 3, 2: 6}},
	}.Check(t, incident.Options{}, func(p *model.Partition) starts {
		all := starts{}
		for _, r := range p.Copies[0].Log.Lineage {
			all[r.Epoch] = r.From
		}
		return all
	})
}

// Each row is about broker 1, which lacks records that broker 2 has.
func TestCopiesOfRunningBrokers(t *testing.T) {
	type skew struct {
		End          model.LogEnd
		CopiedLater  bool
		Undetermined bool
	}
	scenario.Rules[skew]{
		{"The log of a stopped broker really ends where its copy ends", `
			create 1,2
			replica 1 e0:0..5 ; hw 8 ; clean ; metadata
			wait
			replica 2 e0:0..10`,
			skew{End: model.EndFinal}},
		{"So does the log of a broker that was fenced right after the copy", `
			create 1,2
			replica 1 e0:0..5 ; hw 8 ; metadata ; fence 1
			wait
			replica 2 e0:0..10`,
			skew{End: model.EndFinal}},
		{"The log was still growing if later metadata show that the broker stayed up", `
			create 1,2
			wait ; write e0:4..10 ; replica 1 e0:0..5 ; hw 8 ; metadata
			wait
			replica 2 e0:0..10`,
			skew{End: model.EndGrowing, CopiedLater: true}},
		{"A running log that reaches its high watermark is growing, however old its records are", `
			create 1,2
			wait ; replica 1 e0:0..5 ; hw 5 ; metadata
			wait
			replica 2 e0:0..10`,
			skew{End: model.EndGrowing, CopiedLater: true}},
		{"Retention may delete a segment during the copy, which is undetermined unless a log start has passed it", `
			create 1,2
			wait ; replica 1 e0:0..3 ; segment 6 ; records e0:6..10 ; metadata
			wait
			replica 2 e0:0..10 ; logstart 4`,
			skew{End: model.EndGrowing, CopiedLater: true, Undetermined: true}},
		{"Without any log start, the missing segment is not explained", `
			create 1,2
			wait ; replica 1 e0:0..3 ; segment 6 ; records e0:6..10 ; metadata
			wait
			replica 2 e0:0..10`,
			skew{End: model.EndGrowing}},
		{"It is undetermined if the missing records were written well before the copy", `
			create 1,2
			wait ; replica 1 e0:0..5 ; hw 8 ; metadata
			wait
			replica 2 e0:0..10`,
			skew{End: model.EndUncertain, CopiedLater: true, Undetermined: true}},
		{"The time of the copy does not explain records that an unclean election replaced", `
			create 2,1
			change isr=2
			leader 1 isr=1
			wait ; replica 1 e0:0..5 ; metadata
			wait
			replica 2 e0:0..10`,
			skew{End: model.EndGrowing}},
	}.Check(t, incident.Options{}, func(p *model.Partition) skew {
		return skew{p.Copies[0].End, p.Divergences[0].CopiedLater, len(p.Undetermined) > 0}
	})
}
