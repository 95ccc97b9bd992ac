package verdict_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/verdict"
)

func TestOnlyARunningFollowerTruncatesByItself(t *testing.T) {
	for recording, want := range map[string]bool{"hot-copies/kafka-3.9": true, "divergence/stage-a": false, "kraft39-unclean-election/stage-b": false} {
		inputs, err := logdir.Discover([]string{fixture.Unpack(t, recording)}, logdir.Options{})
		if err != nil {
			t.Fatal(err)
		}
		inc := incident.Open(inputs, incident.Options{Compare: true})
		c := verdict.Open(verdict.InputsOf(inc), verdict.Question{FailOn: finding.Warning})
		diverges := false
		for p := range inc.Partitions(t.Context()) {
			c.Add(p)
			diverges = diverges || verdict.Diverges(p)
		}
		if !diverges || c.Restart.AwaitsTruncation != want {
			t.Errorf("%s: the replicas diverge: %v; a truncation is awaited: %v, want %v", recording, diverges, c.Restart.AwaitsTruncation, want)
		}
	}
}
