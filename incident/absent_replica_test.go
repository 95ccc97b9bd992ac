package incident_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/incident"
	"kafsck/internal/fixture"
	"kafsck/verdict"
)

// withoutPaths removes the files whose path contains a text.
func withoutPaths(tree fstest.MapFS, text string) fstest.MapFS {
	return without(tree, func(name string) bool { return strings.Contains(name, text) })
}

// Broker 3 went down before broker 1, so retention has removed less from its replica of the topic brief.
func TestTotalIsALowerBoundWithoutAReplica(t *testing.T) {
	t.Parallel()
	disks := below(fixture.Tree(t, "busy"), "incident")
	for _, c := range []struct {
		name    string
		disks   fstest.MapFS
		records int64
		atLeast bool
	}{
		{"all disks", disks, 4344, false},
		{"without broker 3", withoutPaths(disks, "broker-3/"), 3444, true},
		{"without one log directory of broker 3", withoutPaths(disks, "broker-3/brief-"), 3444, true},
	} {
		var total verdict.Totals
		for _, p := range judgeInputs(t, incident.Options{Match: func(topic string, _ int32) bool { return topic == "brief" }}, c.disks) {
			for i := range p.Losses {
				p.Losses[i] = p.Losses[i].AsHeld() // the former leader was killed, which makes a lower bound of its own
			}
			total.Add(verdict.Total(p.Topic, p.Losses))
		}
		if lost := total.Lost(); lost.Records != c.records || lost.AtLeast != c.atLeast || total.Recoverable.AtLeast {
			t.Errorf("%s: lost %+v, recoverable %+v; want %d lost, at least: %t", c.name, lost, total.Recoverable, c.records, c.atLeast)
		}
	}
}

func TestCandidateLosesAtLeastWithoutAReplica(t *testing.T) {
	t.Parallel()
	disks := below(fixture.Tree(t, "busy"), "incident")
	for atLeast, disks := range map[bool]fstest.MapFS{false: disks, true: withoutPaths(disks, "broker-1/")} {
		p := judgeInputs(t, incident.Options{Match: func(topic string, n int32) bool { return topic == "safe" && n == 0 }}, disks)["safe-0"]
		shortest := p.Candidates[len(p.Candidates)-1]
		if lost := verdict.Total(p.Topic, shortest.Losses).Lost(); shortest.Leader.ID != 5 || lost.Records == 0 || lost.AtLeast != atLeast {
			t.Errorf("broker %d would lose %+v; want at least: %t", shortest.Leader.ID, lost, atLeast)
		}
	}
}
