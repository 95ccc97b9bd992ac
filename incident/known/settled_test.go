package known_test

import (
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/knownfile"
	"kafsck/incident/scenario"
)

func TestAClosedIncidentSettlesOnlyItsOwnEvents(t *testing.T) {
	const (
		// The process of broker 1 has broker epoch 1. Nobody leads in epoch 1.
		outage   = "create 1,2\nchange isr=1\nfence 1 ; leader none\n"
		elected  = outage + "leader 2 isr=2\nstart 1 ; change isr=1,2\n"
		resumed  = outage + "start 1 ; leader 1\nchange isr=1,2\n"
		again    = "change isr=2\nleader 1 isr=1\nchange isr=1,2\n"
		replicas = "replica 1 e0:0..5 e2:5..20\nreplica 2 e0:0..5 e2:5..20\n"
		read     = "commit g 9 0\n"
		crash    = `{"type":"crash","partition":"other-0","processes":["1@1"]}`
	)
	seenIn := func(epoch string) string { return `{"type":"ruling","partition":"t-0","leaderEpoch":` + epoch + "}\n" }
	for _, row := range []struct {
		rule, scenario, file string
		losses               int
		crash                bool
	}{
		{"An earlier election is settled, whatever shows of it later", elected + replicas + read, seenIn("2"), 0, false},
		{"So is the election that ends its outage", elected + replicas + read, seenIn("1"), 0, false},
		{"And the crash that another partition has shown", resumed + replicas + read, seenIn("0") + crash, 0, false},
		{"An election that replaces its leader is new", elected + replicas + read, seenIn("0"), 1, false},
		{"So is a crash of its leader", resumed + replicas + read, seenIn("0"), 1, true},
		{"And a second election", elected + again + replicas + read, seenIn("1"), 1, false},
		{"And a second crash", resumed + replicas + "hw 23\n--stopped", seenIn("2") + crash, 1, true},
		{"Records that a copy still has are never settled", outage + "leader 2 isr=2\nreplica 1 e0:0..9 ; hw 9\nreplica 2 e0:0..5 e2:5..7", seenIn("2"), 1, false},
	} {
		t.Run(row.rule, func(t *testing.T) {
			list := new(knownfile.List)
			if err := list.Read("incident-1/closed.jsonl", strings.NewReader(row.file)); err != nil {
				t.Fatal(err)
			}
			p := scenario.Partition(t, scenario.Open(t, row.scenario, incident.Options{Known: list}))
			if len(p.Losses) != row.losses || (p.OpenCrash() != nil) != row.crash {
				t.Errorf("still reported: %+v and the crash %+v", p.Losses, p.OpenCrash())
			}
		})
	}
}
