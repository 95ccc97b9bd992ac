package verdict_test

import (
	"slices"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/verdict"
)

func TestWhatIsLostForGood(t *testing.T) {
	const (
		election = "create 1,2\nchange isr=1\nleader 2 isr=2\n"
		held     = election + "replica 1 e0:0..9 ; hw 9\nreplica 2 e0:0..5 e1:5..7\n"
		healed   = election + "change isr=1,2\nreplica 1 e0:0..5 e1:5..7\nreplica 2 e0:0..5 e1:5..7\n"
		// receipt has the offsets 5 to 9 that the election lost.
		receipt = `{"type":"kafsck-restore-receipt","version":1}
{"type":"partition","topic":"t","partition":0,"ranges":[{"from":5,"to":10,"epochs":[0],"election":{"epoch":1},"saved":"all","complete":true}]}
{"type":"summary","partitions":1}
`
	)
	for _, row := range []struct {
		rule     string
		evidence []string
		receipt  bool
		want     int64
	}{
		{"Later evidence does not shrink a loss", []string{healed + "commit g 12 0", healed}, false, 7},
		{"It can show more of it", []string{healed + "commit g 8 0", healed + "commit g 12 0"}, false, 7},
		{"What an earlier evidence has is not gone", []string{held, healed + "commit g 12 0"}, false, 3},
		{"Nor is what a later one has", []string{healed + "commit g 12 0", held}, false, 3},
		{"A receipt covers only its own offsets", []string{healed + "commit g 12 0"}, true, 2},
		{"And not the same offsets when a crash loses them again", []string{healed + "hw 10\nwait\n--stopped"}, true, 3},
	} {
		t.Run(row.rule, func(t *testing.T) {
			gone := verdict.Permanent{Known: new(knownfile.List)}
			if row.receipt {
				if err := gone.Known.Read("receipt", strings.NewReader(receipt)); err != nil {
					t.Fatal(err)
				}
			}
			for _, facts := range row.evidence {
				gone.Add(scenario.Partition(t, scenario.Open(t, facts, incident.Options{})))
			}
			if got := gone.Totals(); got.Committed.Records != row.want {
				t.Errorf("%s, want %d", got.Phrase(), row.want)
			}
		})
	}
}

func TestWhenALossCanHaveLeftNoTrace(t *testing.T) {
	const logs = "replica 1 e0:0..5 e1:5..7\nreplica 2 e0:0..5 e1:5..7\n"
	type unknown struct{ Losses, Elections bool }
	scenario.Rules[unknown]{
		{"The metadata show a clean election", "create 1,2\nleader 2\n" + logs, unknown{}},
		{"Without them, the election may have been unclean", logs, unknown{Losses: true, Elections: true}},
		{"An only replica has had no election", "replica 1 e0:0..5 e1:5..7", unknown{}},
		{"A crash may have cut all replicas", "create 1,2\nleader 2\n" + logs + "wait\n--stopped", unknown{Losses: true}},
	}.Check(t, incident.Options{}, func(p *model.Partition) unknown {
		gone := verdict.Permanent{Known: new(knownfile.List)}
		gone.Add(p)
		return unknown{gone.Traceless(), gone.HidesElections}
	})
}

func TestWhenMoreMayBeLost(t *testing.T) {
	const one = "replica 1 e0:0..5\n"
	scenario.Rules[verdict.Unseen]{
		{"All disks are there", "create 1,2\n" + one + "replica 2 e0:0..5", verdict.Unseen{}},
		{"A disk can still be added", "create 1,2\n" + one, verdict.Unseen{}},
		{"A dead one cannot", "create 1,2\n" + one + "--dead 2", verdict.Unseen{DeadBrokers: []int32{2}}},
		{"Every replica of a deleted topic is there", "create 1,2\n" + one + "replica 2 e0:0..5\ndelete", verdict.Unseen{}},
		{"A broker has removed its replica", "create 1,2\n" + one + "broker 2\ndelete", verdict.Unseen{Topics: []string{"t"}}},
	}.Check(t, incident.Options{}, func(p *model.Partition) (u verdict.Unseen) {
		u.Add(p)
		return u
	})
}

func TestAConflictThatLetsTheIncidentCloseIsNamed(t *testing.T) {
	const logs = `
		create 1,2 cleanup.policy=compact
		replica 1 e0:0..3 ; records e0:3..4 key=a size=20 ; records e0:4..5 key=a
		replica 2 e0:0..3 ; records e0:3..4 key=a size=SIZE ; records e0:4..5 key=a
	`
	gone := verdict.Permanent{Known: new(knownfile.List)}
	const file = `{"type":"kafsck","schema":1,"command":"loss"}
{"type":"loss","partition":"t-0","from":3,"to":4,"epochs":[0]}
{"type":"summary"}
`
	if err := gone.Known.Read("known.jsonl", strings.NewReader(file)); err != nil {
		t.Fatal(err)
	}
	add := func(size string) {
		gone.Add(scenario.Partition(t, scenario.Open(t, strings.ReplaceAll(logs, "SIZE", size), incident.Options{Known: gone.Known})))
	}
	add("30")
	if want := []verdict.Conflict{{Partition: "t-0", From: 3, To: 4}}; !slices.Equal(gone.Conflicts, want) {
		t.Errorf("the conflicts are %v, want %v", gone.Conflicts, want)
	}
	add("20")
	if len(gone.Conflicts) > 0 {
		t.Errorf("newer evidence has equal replicas, but the conflicts are %v", gone.Conflicts)
	}
}
