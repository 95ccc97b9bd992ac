package txns_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/scenario"
)

// Broker 2 leads in epoch 1, and broker 1 in epoch 2. Each election is unclean.
func TestWhichLostMarkerIsATransactionsOwn(t *testing.T) {
	const (
		elections = "create 1,2\nchange isr=1\nleader 2 isr=2\nleader 1 isr=1\n"
		records   = " ; segment 0\nrecords e0:0..2 pid=7 pepoch=1 seq=0 txn\n"
		leader    = "replica 1" + records + "marker abort pid=7 pepoch=2 epoch=2 coordinator=2\n"
	)
	for marker, want := range map[string]bool{
		"commit pid=7 pepoch=1 epoch=0": false,
		"abort pid=7 pepoch=1 epoch=0":  false,
		"abort pid=7 pepoch=2 epoch=1":  true,
	} {
		inc := scenario.Open(t, elections+leader+"replica 2"+records+"marker "+marker, incident.Options{Transactions: true})
		tracer := inc.Tracer(false)
		for p := range inc.Partitions(t.Context()) {
			tracer.Add(t.Context(), p)
		}
		if got, err := tracer.LacksOwnMarker(t.Context()); got != want || err != nil {
			t.Errorf("with %q on broker 2, the own marker is missing: %v, want %v (%v)", marker, got, want, err)
		}
	}
}
