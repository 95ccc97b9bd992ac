package txns_test

import (
	"fmt"
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/incident/topics"
	"kafsck/incident/txns"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
)

// The partition has producer epoch 5, and the coordinator goes back to epoch 2 ten seconds later.
func TestWhatRefutesABlockedProducer(t *testing.T) {
	transaction := func(outcome string, epoch, seconds int64) string {
		return fmt.Sprintf("batch pid=7 pepoch=%[2]d seq=0 txn ts=%[3]d\nmarker %[1]s pid=7 pepoch=%[2]d ts=%[3]d\n", outcome, epoch, logtest.T0+seconds*1000)
	}
	for name, c := range map[string]struct {
		later                 string
		hasCommitted, blocked bool
	}{
		"nothing":                        {blocked: true},
		"an abort with the higher epoch": {later: transaction("abort", 5, 60), blocked: true},
		"a commit with the lower epoch":  {later: transaction("commit", 2, 60)},
		"a commit in other partitions":   {hasCommitted: true},
		"a day without the producer":     {later: otherMarker(25 * 60)},
	} {
		spec := "broker 1 ; clean ; topic t-0\n" + start + transaction("commit", 5, 1) + c.later
		found, err := logdir.DiscoverFS(rofs.FromFS(logtest.FS(t, spec)), "case", logdir.Options{})
		if err != nil {
			t.Fatal(err)
		}
		p := slices.Collect(incident.Open(found, incident.Options{Files: true, Transactions: true}).Partitions(t.Context()))[0]
		state := &topics.LoggedTransaction{ProducerID: 7, ProducerEpoch: 2}
		if got := txns.IsBlockedBy(t.Context(), p, state, logtest.T0+11_000, c.hasCommitted); got != c.blocked {
			t.Errorf("after %s: blocked is %v", name, got)
		}
		if p.Copies[0].Log.Anomalies.Counts[anomaly.ProducerEpochBack] > 0 {
			t.Errorf("after %s: the lower epoch is reported, although the producer may have expired", name)
		}
	}
}
