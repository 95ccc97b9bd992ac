package payloads

import (
	"slices"
	"testing"

	"kafsck/incident/scenario"
)

// Broker 2 has stopped with unanswered batches of open transactions. Their producers have sent them again to broker 1, and
// committed them there. Then broker 2 is elected uncleanly, so all those records depend on its next markers.
func TestRetriedRecordsOfOpenTransactionsAreExportedOnce(t *testing.T) {
	const (
		events = `create 2,1 min.insync.replicas=1 retention.ms=-1
			fence 2 ; leader 1 isr=1
			stop 1 ; leader none
			start 2 ; leader 2 isr=2
			`
		replicated = " ; segment 0 ; batch epoch=0 pid=7 pepoch=0 seq=0 txn"
		retried    = " pid=8 pepoch=0 seq=0 txn ; batch pid=7 pepoch=0 seq=1 txn"
	)
	dir := scenario.Dir(t, events+
		"replica 2"+replicated+" ; batch epoch=0"+retried+" ; epochs 0:0 3:3 ; hw 1\n"+
		"replica 1"+replicated+" ; batch epoch=1"+retried+
		" ; marker commit pid=7 pepoch=0 ; marker commit pid=8 pepoch=0 ; epochs 0:0 1:1 ; hw 5")
	var got []int64
	for _, e := range lines[exported](t, "record", "export", "--quiet", "--lost", dir) {
		if !e.Control {
			got = append(got, e.Offset)
		}
	}
	slices.Sort(got)
	if want := []int64{0, 1, 2}; !slices.Equal(got, want) {
		t.Errorf("the export has the offsets %v, want %v", got, want)
	}
}
