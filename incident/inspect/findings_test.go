package inspect_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

type found = map[finding.Code]finding.Severity

func TestFindingsThatNeedSeveralCopies(t *testing.T) {
	const (
		unclean = `
			create 1,2
			change isr=1
			leader 2 isr=2
		`
		// These begin directories beside the live one of broker 1.
		strayDir  = "topic t-0 id=hF7bEvJ3TEm5wvFBX5mlPw dir=t-0.0123456789abcdef0123456789abcdef-stray ; segment 0 ; "
		deleteDir = "topic t-0 id=hF7bEvJ3TEm5wvFBX5mlPw dir=t-0.0123456789abcdef0123456789abcdef-delete ; segment 0 ; "
		secondDir = "broker 1 dir=broker-1b ; topic t-0 id=hF7bEvJ3TEm5wvFBX5mlPw ; segment 0 ; "

		movedAway   = "create 2,1\nchange replicas=2 isr=2\n"
		onlyDeleted = "broker 1 ; " + deleteDir
	)
	scenario.Rules[found]{
		{"A follower that lags is no finding", `
			create 1,2
			replica 1 e0:0..10
			replica 2 e0:0..6`,
			nil},
		{"An empty active segment below the log end is damage, because a start hides the batches above it", `
			create 1
			replica 1 e0:0..10 ; segment 5`,
			found{finding.StartUnsafe: finding.Damage}},
		{"A divergence without proof of commitment is a warning", unclean + `
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..7`,
			found{finding.Divergence: finding.Warning}},
		{"A divergence of committed records is a loss, and their last holder is named", unclean + `
			replica 1 e0:0..10 ; hw 10
			replica 2 e0:0..5 e1:5..7`,
			found{finding.Divergence: finding.Loss, finding.AckedRecordsOnlyOn: finding.Loss}},
		{"Without an unclean election, the new epoch is blamed for skipping committed records", `
			create 1,2
			leader 2 isr=2
			replica 1 e0:0..10 ; hw 10
			replica 2 e0:0..5 e1:5..7 ; hw 5`,
			found{finding.Divergence: finding.Loss, finding.EpochSkipsCommittedRange: finding.Loss}},
		{"An entire epoch that the leader never saw is more than a warning", `
			replica 1 e0:0..5 e1:5..8
			replica 2 e0:0..5 e2:5..8`,
			found{finding.Divergence: finding.Damage}},
		{"Different records in one epoch are damage", `
			create 1,2
			replica 1 e0:0..6
			replica 2 e0:0..4 ; batch value=other ; records e0:5..6`,
			found{finding.Divergence: finding.Damage}},
		{"A leader that is shorter than a follower in its own epoch has lost its end", `
			create 1,2
			replica 1 e0:0..6
			replica 2 e0:0..10`,
			found{finding.ReplicaAheadOfLeader: finding.Loss}},
		{"A shorter leader in a newer epoch was elected without those records", unclean + `
			replica 1 e0:0..10
			replica 2 e0:0..5 ; epochs 0:0 1:5`,
			found{finding.UncleanElectionEstimate: finding.Loss, finding.EpochEntryWithoutBatches: finding.Note}},
		{"Followers that end at the leader's damaged batch are stuck, which replaces the finding about its CRC", `
			create 1,2
			replica 1 e0:0..10 ; damage batch=4 field=crc
			replica 2 e0:0..4`,
			found{finding.LeaderBatchBadFollowersStuck: finding.Loss}},
		{"Metadata that are older than a log are a warning", `
			create 1
			replica 1 e0:0..5 e1:5..8`,
			found{finding.MetadataStale: finding.Warning}},
		{"A missing leader is only a note for someone who checks one broker", `
			create 1,2,3
			replica 2 e0:0..5`,
			found{finding.LeaderNotAmongInputs: finding.Note}},
		{"A missing leader is a warning among several brokers", `
			create 1,2,3
			replica 2 e0:0..5
			replica 3 e0:0..5`,
			found{finding.LeaderNotAmongInputs: finding.Warning}},
		{"A broker does not start with two directories of one partition", "replica 1 e0:0..5 ; " + secondDir + "records e0:0..5",
			found{finding.DuplicatePartitionDirs: finding.Damage}},
		{"A -stray directory with nothing new is a note", "replica 1 e0:0..5 ; " + strayDir + "records e0:0..5",
			found{finding.LeftoverDirectory: finding.Note}},
		{"A -stray directory that reaches further is a loss", "replica 1 e0:0..5 ; " + strayDir + "records e0:0..6",
			found{finding.LeftoverDirectory: finding.Loss}},
		{"A -delete directory that reaches further than every replica is a loss", "replica 1 e0:0..5 ; " + deleteDir + "records e0:0..6",
			found{finding.LeftoverDirectory: finding.Loss}},
		{"It is a note if another replica reaches as far", "replica 1 e0:0..5 ; " + deleteDir + "records e0:0..6 ; replica 2 e0:0..6",
			found{finding.LeftoverDirectory: finding.Note}},
		{"It is a note on a broker that a reassignment adds again", movedAway + "change replicas=1,2 adding=1\nreplica 2 e0:0..6 ; " + onlyDeleted + "records e0:0..6",
			found{finding.LeftoverDirectory: finding.Note}},
		{"It is a warning there if no replica has all its records", movedAway + "change replicas=1,2 adding=1\nreplica 2 e0:0..5 ; " + onlyDeleted + "records e0:0..6",
			found{finding.LeftoverDirectory: finding.Warning}},
	}.Check(t, incident.Options{Tell: true}, func(p *model.Partition) found {
		all := found{}
		for _, f := range p.Findings {
			all[f.Code] = f.Severity
		}
		return all
	})
}
