package loss_test

import (
	"fmt"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

// truncates returns the lines of server.log in which broker 1 follows broker 2, whose epoch ends at an offset. A
// watermark above that offset adds Kafka's warning.
func truncates(epoch, offset, watermark int) string {
	text := fmt.Sprintf("log 1 [ReplicaFetcher replicaId=1, leaderId=2, fetcherId=0] Truncating partition t-0 with TruncationState(offset=%[2]d, completed=true) "+
		"due to leader epoch and offset EpochEndOffset(errorCode=0, partition=0, leaderEpoch=%[1]d, endOffset=%[2]d)\n", epoch, offset)
	const log = "log 1 [UnifiedLog partition=t-0, dir=/d] "
	if watermark > offset {
		text += fmt.Sprintf(log+"Truncating t-0 to offset %d below high watermark %d\n", offset, watermark)
	}
	return text + fmt.Sprintf(log+"Truncating to offset %d\n", offset)
}

func TestATruncationHasOneGradeInACopyAndInAServerLog(t *testing.T) {
	const loads = "log 1 Completed load of Log(dir=/d/t-0, topic=t, partition=0, highWatermark=0, lastStableOffset=0, logStartOffset=0, logEndOffset=8)\n"
	never := []graded{{5, 8, no, by("clean-election")}}
	doubt := []graded{{5, 8, unknown, nil}}
	var rules scenario.Rules[[]graded]
	for _, c := range []struct {
		name, history string
		epoch         int
		want          []graded
	}{
		{"a clean election", "leader 2 isr=2", 1, never},
		{"a leader that had stopped cleanly", "stop 2\nstart 2\nleader 2 isr=2", 1, never},
		{"a leader that had crashed and caught up", "fence 2 ; change isr=1\nstart 2\nchange isr=1,2\nleader 2 isr=2", 1, never},
		{"a leader that had crashed and not caught up", "start 2\nleader 2 isr=2", 1, doubt},
		{"a leader that crashed before its next election", "leader 2 isr=2\nfence 2 ; leader none\nstart 2\nleader 2 isr=2", 3, doubt},
		{"a leader that crashed soon after its election and led on", "leader 2 isr=2\nstart 2", 1, doubt},
		{"a leader that crashed ten minutes after its election and led on", "leader 2 isr=2\nwait\nstart 2", 1, doubt},
		{"a leader that crashed long after its election and led on", "leader 2 isr=2\nwait\nwait\nstart 2", 1, never},
		{"a leader that stopped cleanly and led on", "leader 2 isr=2\nstop 2 ; start 2", 1, never},
		{"a leader that crashed and led on beside a follower in sync", "leader 2 isr=1,2 ; start 2", 1, doubt},
	} {
		history := "create 1,2\n" + c.history + "\n"
		records := fmt.Sprintf(" e0:0..5 e%d:5..20\n", c.epoch)
		rules = append(rules, scenario.Rules[[]graded]{
			{"A copy after " + c.name, history + "replica 1 e0:0..8\nreplica 2" + records, c.want},
			{"A server log after " + c.name, history + loads + truncates(0, 5, 0) + "change isr=1,2\nreplica 1" + records + "replica 2" + records, c.want},
		}...)
	}
	rules.Check(t, incident.Options{}, each(func(l model.Loss) graded {
		g := gradeOf(l)
		if g.Committed == unknown {
			g.By = nil
		}
		return g
	}))
}

// Broker 2 loses the end of its own epoch, which broker 1 had replicated. Broker 3 follows the shorter log, and is then
// elected cleanly.
func TestACleanElectionProvesNothingAfterALeaderHasCrashedAndLedOn(t *testing.T) {
	const copies = `
		change isr=2,3
		leader 3 isr=3
		replica 1 e0:0..8
		replica 3 e0:0..5 e1:5..20`
	const created = "create 2,1,3\nwait\nwait\n"
	scenario.Rules[[]graded]{
		{"It crashed", created + "fence 1 ; fence 3 ; change isr=2 ; start 2\nstart 3" + copies, []graded{{5, 8, unknown, nil}}},
		{"It kept running", created + "fence 1 ; fence 3 ; change isr=2\nstart 3" + copies, []graded{{5, 8, no, by("clean-election")}}},
	}.Check(t, incident.Options{}, each(gradeOf))
}

// The leader's log does not show at which election it lost the end of epoch 0, because nothing was written since.
func TestEveryElectionCountsForAnIdlePartition(t *testing.T) {
	const failover = "create 1,2,3\nfence 1 ; leader 2 isr=2,3\n"
	const copies = "\nreplica 1 e0:0..8\nreplica 3 e0:0..5"
	scenario.Rules[[]graded]{
		{"A later leader had crashed", failover + "start 3\nleader 3 isr=3" + copies, []graded{{5, 8, unknown, nil}}},
		{"No leader had crashed", failover + "leader 3 isr=3" + copies, []graded{{5, 8, no, by("clean-election")}}},
	}.Check(t, incident.Options{}, each(gradeOf))
}

func TestAnUnknownEndNeverBecomesACount(t *testing.T) {
	laterLoss := "change isr=1,2\nleader 1\nchange isr=1\nleader 2 isr=2\n" + truncates(2, 30, 35) + `
		change isr=1,2
		replica 1 e0:0..5 e1:5..20 e2:20..30 e3:30..40
		replica 2 e0:0..5 e1:5..20 e2:20..30 e3:30..40`
	second := graded{30, 35, yes, by("server-log")}
	scenario.Rules[[]graded]{
		{"After a clean election", "create 1,2\nleader 2 isr=2\n" + truncates(0, 5, 0) + laterLoss,
			[]graded{{5, notKnown, no, by("clean-election")}, second}},
		{"After an unclean election", "create 1,2\nchange isr=1\nleader 2 isr=2\n" + truncates(0, 5, 0) + laterLoss,
			[]graded{{5, notKnown, unknown, by("server-log", "unclean-election")}, second}},
	}.Check(t, incident.Options{}, each(gradeOf))
}

func TestAnUncleanElectionLosesNothingOfAnIdlePartition(t *testing.T) {
	history := func(end int) string {
		return fmt.Sprintf(`
			create 1,2
			change isr=1
			stop 1
			leader 2 isr=2
			start 1
			log 1 Completed load of Log(dir=/d/t-0, topic=t, partition=0, highWatermark=0, lastStableOffset=0, logStartOffset=0, logEndOffset=%d)
			change isr=1,2
			replica 1 e0:0..5 e1:5..9
			replica 2 e0:0..5 e1:5..9`, end)
	}
	scenario.Rules[[]graded]{
		{"The former leader's log ended where the new epoch begins", history(5), nil},
		{"It was longer", history(6), []graded{{5, notKnown, unknown, by("unclean-election")}}},
	}.Check(t, incident.Options{}, each(gradeOf))
}

// In a full stop, broker 2 leaves with an unreplicated record. Broker 1 then takes some alone, which cannot be committed.
func TestALeaderFromTheELRMayHaveAnOlderTail(t *testing.T) {
	const history = `
		create 2,1 elr min.insync.replicas=2
		stop 2 ; leader 1 isr=1 elr=2
		stop 1 ; leader none isr= elr=1,2
		start 2
		leader 2 isr=2 elr=1
		replica 2 e0:0..6 e3:6..20
	`
	logged := strings.Replace(truncates(0, 5, 0), "endOffset=5", "endOffset=6", 1)
	scenario.Rules[[]graded]{
		{"In a copy", history + "replica 1 e0:0..5 e1:5..9", []graded{{5, 9, no, by("clean-election")}}},
		{"In a server log", history + "replica 1 e0:0..6 e3:6..20\n" + logged, []graded{{5, notKnown, no, by("clean-election")}}},
	}.Check(t, incident.Options{}, each(gradeOf))
}

func TestALaterLogStartRaisesNoDoubtAboutACleanElection(t *testing.T) {
	const history = `
		create 2,1 elr min.insync.replicas=2
		stop 2 ; leader 1 isr=1 elr=2
		stop 1 ; leader none isr= elr=1,2
		start 2
		leader 2 isr=2 elr=1
		before ; replica 1 e0:0..5 e1:5..9 ; replica 2 e0:0..5 e3:5..20
	`
	never := []graded{{5, 9, no, by("clean-election")}}
	scenario.Rules[[]graded]{
		{"Inside the segment with the election", history + "after ; replica 2 e0:0..5 e3:5..20 ; logstart 7 ; epochs 3:7", never},
		{"After that segment", history + "after ; replica 2 e3:7..20", never},
	}.Check(t, incident.Options{}, each(gradeOf))
}
