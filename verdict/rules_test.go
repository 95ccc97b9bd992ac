package verdict_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/verdict"
)

const (
	// unclean has lost the offsets 5 to 9 of broker 1.
	unclean = `
		create 1,2
		change isr=1
		fence 1 ; leader 2 isr=2
		replica 2 e0:0..5 e1:5..7
		replica 1 e0:0..10
	`
	leaderless = `
		create 1,2,3
		change isr=1
		stop 1 ; leader none
	`
)

func TestClassAndExitCode(t *testing.T) {
	type answer struct {
		Class    verdict.Class
		ExitCode verdict.Status
	}
	scenario.Rules[answer]{
		{"A follower that lags is OK", "create 1,2 ; replica 1 e0:0..10 ; replica 2 e0:0..6",
			answer{verdict.OK, 0}},
		{"One committed record makes it LOST", unclean + "hw 6",
			answer{verdict.Lost, 1}},
		{"Without proof of commitment it is LOST?", unclean,
			answer{verdict.MaybeLost, 1}},
		{"Records that were never committed do not count", unclean + "acked e0:0..5 ; --acks-complete",
			answer{verdict.OK, 0}},
		{"What a repair restores from a follower is not called lost", `
			create 1,2
			replica 1 e0:0..10 ; damage batch=4 field=crc
			replica 2 e0:0..10 ; hw 10`,
			answer{verdict.Repairable, 1}},
		{"After a crash, records on a longer replica are at risk, and the rest is undetermined", `
			create 1,2 ; --stopped
			replica 1 e0:0..6
			replica 2 e0:0..10 ; hw 10`,
			answer{verdict.AtRisk, 3}},
		{"A crash of all in-sync replicas is undetermined even if they are equal", `
			create 1,2 ; --stopped
			replica 1 e0:0..10
			replica 2 e0:0..10`,
			answer{verdict.Undetermined, 2}},
		{"A crash of the only replica leaves a doubt, like that of several", "create 1 ; --stopped ; replica 1 e0:0..10",
			answer{verdict.Undetermined, 2}},
		{"Without the leader's disk it is undetermined", "create 1,2,3 ; replica 2 e0:0..10 ; replica 3 e0:0..10",
			answer{verdict.Undetermined, 2}},
		{"No leader is no failure while the right replica loses nothing", leaderless + "replica 1 e0:0..10 ; replica 2 e0:0..6",
			answer{verdict.NoLeader, 0}},
		{"It is one if every replica would lose records", leaderless + "replica 1 e0:0..3 e0:5..10 ; replica 2 e0:0..6",
			answer{verdict.LosesAnyway, 1}},
		{"That is undetermined while an eligible replica is missing", leaderless + "replica 2 e0:0..3 e0:5..10 ; replica 3 e0:0..6",
			answer{verdict.LosesAnyway, 2}},
	}.Check(t, incident.Options{}, func(p *model.Partition) answer {
		v := verdict.Question{LossOnly: true}.Of(p)
		return answer{v.Class, v.Status}
	})
}

func TestWhatTheFullVerdictAdds(t *testing.T) {
	scenario.Rules[verdict.Class]{
		{"Damage on a follower is DAMAGED", "create 1,2 ; replica 1 e0:0..10 ; replica 2 e0:0..10 ; damage batch=4 field=crc", verdict.Damaged},
		{"Diverged followers of an absent leader DIFFER", "create 1,2,3 ; leader 1 ; replica 2 e0:0..10 ; replica 3 e0:0..5 e1:5..7", verdict.Differs},
		{"Metadata that are older than the logs are a WARNING", "create 1 ; replica 1 e0:0..5 e1:5..8", verdict.Warning},
		{"A loss is worse than damage", unclean + "hw 6 ; damage batch=1 field=crc", verdict.Lost},
	}.Check(t, incident.Options{}, func(p *model.Partition) verdict.Class {
		return verdict.Question{FailOn: finding.Warning}.Of(p).Class
	})
}

func TestWhichBrokersCountAsStopped(t *testing.T) {
	const (
		fenced = "create 1,2 \n fence 2 ; change isr=1 \n"
		leader = "replica 1 e0:0..10"
		idle   = "create 1,2 \n change isr=1 \n stop 1 ; leader none isr= \n wait ; fence 2 \n replica 2 e0:0..6 \n"
	)
	scenario.Rules[[]int32]{
		{"An absent broker is stopped if it is fenced", fenced + leader,
			[]int32{2}},
		{"A gap in the metadata may hide its return", fenced + "gap \n" + leader,
			nil},
		{"A gap before the fencing hides nothing", "create 1,2 \n gap \n fence 2 ; change isr=1 \n" + leader,
			[]int32{2}},
		{"An idle replica that needs an unclean election is stopped if it is fenced", idle,
			[]int32{1, 2}},
		{"A gap may hide its return too", idle + "gap",
			nil},
	}.Check(t, incident.Options{}, func(p *model.Partition) []int32 {
		return scenario.IDs(verdict.FactsOf(p).Stopped)
	})
}

func TestWhatAHeadlineCounts(t *testing.T) {
	const leader = "replica 2 e0:0..5 e1:5..7\n"
	scenario.Rules[verdict.Count]{
		{"Committed records and those without proof are both missing", unclean + "hw 8",
			verdict.Count{Ranges: 2, Records: 5, AtLeast: true}},
		{"Markers and aborted records are counted apart", leader + "replica 1 e0:0..6 ; batch records=3 pid=7 txn ; marker abort pid=7",
			verdict.Count{Ranges: 1, Records: 1, Aborted: 3, Markers: 1}},
		{"The count is a lower bound while a replica that may have more is missing", "create 1,2,3 ; change isr=1\nleader 2 isr=2\n" + leader + "replica 1 e0:0..10",
			verdict.Count{Ranges: 1, Records: 5, AtLeast: true}},
		{"Offsets without a copy are not counted as records if there are transactions", "replica 1 e0:0..3 ; batch pid=7 txn ; marker commit pid=7 ; hw 9",
			verdict.Count{Ranges: 1, Unclassified: 4, AtLeast: true}},
	}.Check(t, incident.Options{}, func(p *model.Partition) verdict.Count { return verdict.Total(p.Topic, p.Losses).Lost() })
}

func TestWhenAnExtensionIsWorthAnOutage(t *testing.T) {
	const crashed = "create 1,2 elr\nchange isr=1\nfence 1 ; leader none isr= elr=1\nreplica 1 e0:0..5 ; hw 10\n"
	scenario.Rules[bool]{
		{"A running replica has the records that the crashed one lacks", crashed + "replica 2 e0:0..10", true},
		{"It has some of them", crashed + "replica 2 e0:0..7", true},
		{"No replica has them", crashed + "replica 2 e0:0..5", false},
	}.Check(t, incident.Options{}, func(p *model.Partition) bool {
		f := verdict.FactsOf(p)
		return f.Extend && len(f.Running) > 0
	})
}
