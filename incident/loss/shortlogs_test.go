package loss_test

import (
	"slices"
	"strings"
	"testing"

	"kafsck/format/bundle"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

// Broker 1 truncated its log after an unclean election, fetched offset 5, and was killed while its checkpoint still had the
// high watermark 20. Kafka 4.4.0 did this in conformance.TestRestarts, where broker 1 later led as the preferred replica.
func TestAnOutdatedWatermarkBlamesNoCleanElection(t *testing.T) {
	const history = `
		create 1,2
		change isr=1
		leader 2 isr=2
		wait
		start 1
		ELECTION
		replica 1 e0:0..5 e1:5..8 e2:8..10
		replica 2 e0:0..5 e1:5..8 e2:8..10`
	for election, wantsDoubt := range map[string]bool{
		"change isr=1,2\nleader 1 isr=1,2": false,
		"leader 1 isr=1":                   true,
	} {
		inc := scenario.Open(t, strings.Replace(history, "ELECTION", election, 1), incident.Options{})
		uncleanMs := scenario.Partition(t, inc).Changes[2].TimeMs
		inc.Case.Brokers[0].Dirs[0].AddRepairedEnd(&bundle.LogEnd{Partition: "t-0", Last: bundle.LastBatch{End: 6, Epoch: 1},
			LatestEpoch: new(int32(1)), HighWatermark: new(int64(20)), CheckpointUs: (uncleanMs + 1000) * 1000})
		losses := scenario.Partition(t, inc).Losses
		isUpToWatermark := func(l model.Loss) bool { return l.To != nil && *l.To == 20 }
		if slices.ContainsFunc(losses, isUpToWatermark) != wantsDoubt {
			t.Errorf("after %q, the losses are %+v", election, losses)
		}
	}
}
