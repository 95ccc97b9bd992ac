package known_test

import (
	"strings"
	"testing"

	"kafsck/diff"
	"kafsck/incident"
	"kafsck/incident/knownfile"
	"kafsck/incident/scenario"
)

func TestWhatAKnownFileSetsAside(t *testing.T) {
	const (
		// Broker 1 still has the offsets 5 to 9, which the election of epoch 1 discarded.
		held = `
			create 1,2
			change isr=1
			leader 2 isr=2
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..7
		`
		// After the same election broker 1 has rejoined, so that no copy is left.
		truncated = `
			create 1,2
			change isr=1
			leader 2 isr=2
			change isr=1,2
			replica 1 e0:0..5 e1:5..7
			replica 2 e0:0..5 e1:5..7
		`
		// After a power cut, the coordinator on broker 1 has written offset 3 again before it learned of a new leader.
		conflict = `
			create 1,2 cleanup.policy=compact
			replica 1 e0:0..3 ; records e0:3..4 key=a size=20 ; records e0:4..5 key=KEY
			replica 2 e0:0..3 ; records e0:3..4 key=a size=30 ; records e0:4..5 key=KEY
		`
		// The process of broker 1 has broker epoch 1.
		crashed = `
			create 1,2
			change isr=1
			fence 1 ; leader none
			replica 1 e0:0..10
			replica 2 e0:0..10
		`
		// After the same crash, broker 1 leads again from offset 5.
		restarted = `
			create 1,2
			change isr=1
			fence 1 ; leader none
			start 1 ; leader 1
			replica 1 e0:0..5 e2:5..7
			replica 2 e0:0..5 e2:5..7
		`
	)
	line := func(kind, fields string) string { return `{"type":"` + kind + `","partition":"t-0",` + fields + "}\n" }
	loss := func(fields string) string { return line("loss", `"toExact":true,`+fields) }
	const election1, election3 = `,"election":{"leaderEpoch":1,"leader":2}`, `,"election":{"leaderEpoch":3,"leader":2}`
	// Without a line about one of the cluster's topics, a file is refused as that of another cluster.
	thisTopic := line("crash", `"topicId":"hF7bEvJ3TEm5wvFBX5mlPw","processes":["9@9"]`)
	type reported struct{ Loss, Divergence, Crash bool }
	for _, row := range []struct {
		rule, scenario, file string
		want                 reported
	}{
		{"A listed loss is set aside, with the divergence that shows it",
			held, loss(`"from":5,"to":10,"epochs":[0]`), reported{}},
		{"Several lines may list one loss together",
			held, loss(`"from":5,"to":7,"epochs":[0]`) + loss(`"from":7,"to":10,"epochs":[0]`), reported{}},
		{"A loss whose last offset is not listed is reported in full",
			held, loss(`"from":5,"to":9,"epochs":[0]`), reported{Loss: true, Divergence: true}},
		{"A loss whose first offset is not listed is reported in full",
			held, loss(`"from":6,"to":10,"epochs":[0]`), reported{Loss: true, Divergence: true}},
		{"The same offsets in another epoch are other records",
			held, loss(`"from":5,"to":10,"epochs":[3]`), reported{Loss: true, Divergence: true}},
		{"The same offsets of another topic id are other records",
			held, loss(`"topicId":"other","from":5,"to":10,"epochs":[0]`) + thisTopic, reported{Loss: true, Divergence: true}},
		{"The same file works after the last copy was truncated",
			truncated, loss(`"from":5,"to":10,"epochs":[0]` + election1), reported{}},
		{"A loss at another election does not cover this one",
			truncated, loss(`"from":5,"to":10,"epochs":[0]` + election3), reported{Loss: true}},
		{"Evidence of more records than the file lists is a new loss",
			truncated + "commit g 11 0", loss(`"from":5,"to":10,"epochs":[0]` + election1), reported{Loss: true}},
		{"A listed loss without an exact end covers all such evidence",
			truncated + "commit g 11 0", line("loss", `"from":5,"to":null,"epochs":[0]`+election1), reported{}},
		{"A conflict within an epoch is set aside if its keys have later values",
			strings.ReplaceAll(conflict, "KEY", "a"), loss(`"from":3,"to":4,"epochs":[0]`), reported{}},
		{"Otherwise a change of the leader would change a value",
			strings.ReplaceAll(conflict, "KEY", "b"), loss(`"from":3,"to":4,"epochs":[0]`), reported{Divergence: true}},
		{"A crash is known by its broker processes",
			crashed, line("crash", `"processes":["1@1"]`), reported{}},
		{"The crash of a later process is a new one",
			crashed, line("crash", `"processes":["1@0"]`), reported{Crash: true}},
		{"A crash is known after the start if the records that were at risk have survived it",
			restarted, line("crash", `"processes":["1@1"]`) + loss(`"from":3,"to":5,"epochs":[0],"atRisk":true`), reported{}},
		{"It is open again if the start has truncated one of them",
			restarted, line("crash", `"processes":["1@1"]`) + loss(`"from":3,"to":6,"epochs":[0],"atRisk":true`), reported{Crash: true}},
		{"Records that were already lost stay accepted",
			restarted, line("crash", `"processes":["1@1"]`) + loss(`"from":5,"to":9,"epochs":[0]`), reported{}},
	} {
		t.Run(row.rule, func(t *testing.T) {
			list := new(knownfile.List)
			if err := list.Read("known.jsonl", strings.NewReader(row.file)); err != nil {
				t.Fatal(err)
			}
			p := scenario.Partition(t, scenario.Open(t, row.scenario, incident.Options{Known: list}))
			if got := (reported{len(p.Losses) > 0, len(p.Divergences) > 0, p.OpenCrash() != nil}); got != row.want {
				t.Errorf("still reported: %+v, want %+v", got, row.want)
			}
		})
	}
}

// The running follower lacks the key of offset 1, and the metadata show no unclean election.
func TestAKnownLossExplainsAMissingKey(t *testing.T) {
	const compacted = `
		create 2,1 cleanup.policy=compact
		wait ; replica 1 ; segment 0 ; batch deltas=0,2 step=0 ; segment 3 ; batch ; hw 4 ; cleaner 3 ; epochs 0:0 ; metadata
		wait
		replica 2 ; segment 0 ; batch records=3 step=0 ; segment 3 ; batch ; hw 4 ; epochs 0:0`
	for lost, want := range map[string]bool{
		`"from":3,"to":9`: true,
		`"from":0,"to":1`: false, // earlier records replace no key, so the cleaner may have run during the copy
	} {
		list := new(knownfile.List)
		line := `{"type":"loss","partition":"t-0","toExact":true,"epochs":[0],` + lost + "}\n"
		if err := list.Read("known.jsonl", strings.NewReader(line)); err != nil {
			t.Fatal(err)
		}
		p := scenario.Partition(t, scenario.Open(t, compacted, incident.Options{Known: list}))
		lacksKey := len(p.Divergences) == 1 && p.Divergences[0].Kind == diff.RecordLoss
		if lacksKey != want || (len(p.Undetermined) > 0) == want {
			t.Errorf("with the loss %s, the divergences are %+v and the doubts %+v", lost, p.Divergences, p.Undetermined)
		}
	}
}

// The running leader lacks the key of offset 1, which its cleaner may have removed during the copy.
func TestAKnownLossOfAKeyLeavesNoDoubtAboutALaterCopy(t *testing.T) {
	const compacted = `
		create 1,2 cleanup.policy=compact
		wait ; replica 1 ; segment 0 ; batch deltas=0,2 step=0 ; segment 3 ; batch ; hw 4 ; cleaner 3 ; epochs 0:0 ; metadata
		wait
		replica 2 ; segment 0 ; batch records=3 step=0 ; segment 3 ; batch ; hw 4 ; epochs 0:0`
	for lost, isSame := range map[string]bool{
		`"from":1,"to":2,"epochs":[0]`: true,
		`"from":0,"to":3,"epochs":[0]`: true,
		`"from":0,"to":1,"epochs":[0]`: false,
		`"from":1,"to":2,"epochs":[4]`: false, // another history has lost other records at that offset
	} {
		list := new(knownfile.List)
		if err := list.Read("known.jsonl", strings.NewReader(`{"type":"loss","partition":"t-0","toExact":true,`+lost+"}\n")); err != nil {
			t.Fatal(err)
		}
		p := scenario.Partition(t, scenario.Open(t, compacted, incident.Options{Known: list}))
		if (len(p.Known.Losses) == 1) != isSame || (len(p.Undetermined) == 0) != isSame {
			t.Errorf("with the loss %s, the known losses are %+v and the doubts %+v", lost, p.Known.Losses, p.Undetermined)
		}
		if len(p.Losses)+len(p.Divergences) > 0 && isSame {
			t.Errorf("the known loss %s is reported again: %+v %+v", lost, p.Losses, p.Divergences)
		}
	}
}
