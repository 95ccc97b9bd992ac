package txns_test

import (
	"fmt"
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/incident/txns"
)

func TestDeletedRecordsOfAnOpenTransactionAreNotReadable(t *testing.T) {
	for _, c := range []struct {
		logStart, readableFrom int64
		isDeleted              bool
	}{{0, 1, false}, {1, 1, false}, {4, 4, false}, {5, 5, true}} {
		log := start + plain + "batch records=4 pid=7 pepoch=0 seq=0 txn\n" + plain + fmt.Sprintf("epochs 0:%[1]d ; logstart %[1]d", c.logStart)
		judged, _ := judge(t, log)
		x := judged.Copies[0].Open[0]
		x.Decision = "commit"
		if x.ReadableFrom != c.readableFrom || x.HasCommittedRecords() == c.isDeleted {
			t.Errorf("with the log start %d, got %+v", c.logStart, x)
		}
	}
}

func TestAnEmptiedTransactionMayHangAfterAFault(t *testing.T) {
	const emptied = "create 1,2 cleanup.policy=compact\nchange isr=1\nleader 2\nreplica 2 e0:0..2 ; batch base=2 records=0 lastdelta=0 pid=7 pepoch=0 seq=0 txn ; "
	scenario.Rules[bool]{
		{"The election has taken its marker", emptied + "records e1:3..5", true},
		{"The cleaner can have removed its marker", emptied + "records e1:4..6", false},
	}.Check(t, incident.Options{Compare: true, Transactions: true}, func(p *model.Partition) bool {
		return slices.ContainsFunc(p.Findings, func(f finding.Finding) bool { return f.Code == txns.HangingTransaction })
	})
}
