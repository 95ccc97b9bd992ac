package check_test

import (
	"fmt"
	"strings"
	"testing"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/internal/budget"
	"kafsck/internal/logtest"
	"kafsck/replica"
)

// requireRaisedBy checks that a log raises a finding, and that its sound twin does not. The files beside them are read too.
func requireRaisedBy(t *testing.T, code finding.Code, want finding.Severity, faulty, twin string) {
	t.Helper()
	severities := func(spec string) map[finding.Code]finding.Severity {
		all := map[finding.Code]finding.Severity{}
		for _, f := range check.Log(read(t, spec, replica.Options{Files: true}), check.Subject{Partition: "t-0", Broker: "1"}) {
			all[f.Code] = f.Severity
		}
		return all
	}
	all := severities(faulty)
	if got, isRaised := all[code]; !isRaised || got != want {
		t.Errorf("got %v, want %s %s", all, want, code)
	}
	if _, isRaised := severities(twin)[code]; isRaised {
		t.Errorf("the sound twin raises %s", code)
	}
}

// A disk block can still hold a batch from its earlier use.
func TestEmbeddedBatch(t *testing.T) {
	const log = "broker 1 ; topic t-0 ; segment 50 ; batch base=50 ; batch ; raw hex=ffff%xff ; batch base=52 ; batch"
	old := logtest.Batch{BaseOffset: 3, Records: logtest.Values("v")}.Encode()
	requireRaisedBy(t, finding.EmbeddedBatch, finding.Note, fmt.Sprintf(log, old), fmt.Sprintf(log, old[:len(old)/2]))
}

// Only after a crash may an index lack its newest entries.
func TestIndexesThatLackEntries(t *testing.T) {
	const killed = "broker 1 ; topic t-0 ; segment 0 ; "
	const clean = "broker 1 ; clean ; topic t-0 ; segment 0 ; "
	indexedOnce := "batch ; " + strings.Repeat("batch size=1048576 ; ", 20) + "file 00000000000000000000.index hex=0000000100000048"
	requireRaisedBy(t, finding.IndexSpanMissing, finding.Warning, clean+indexedOnce, killed+indexedOnce)

	const transaction = "batch pid=1 pepoch=0 seq=0 txn ; marker %s pid=1 pepoch=0"
	requireRaisedBy(t, finding.TxnIndexBehind, finding.Note, killed+fmt.Sprintf(transaction, "abort"), killed+fmt.Sprintf(transaction, "commit"))
}

func TestLimitsOfTheComparison(t *testing.T) {
	const log = "broker 1 ; clean ; topic t-0 ; segment 0 ; "
	wrongEntries := func(count int) string {
		spec := log + "batch records=2000 ; file 00000000000000000000.index hex="
		for i := range count {
			spec += fmt.Sprintf("%08x%08x", i+1, i+1)
		}
		return spec
	}
	requireRaisedBy(t, finding.NotCompared, finding.Note, wrongEntries(1100), wrongEntries(10))

	const tracked = 1 << 12 // at this budget
	defer budget.Set(budget.Set(budget.Limits{Memory: budget.DefaultMemory >> 8}))
	producers := func(count int) string {
		var spec strings.Builder
		for id := range count {
			fmt.Fprintf(&spec, "batch pid=%d pepoch=0 seq=0\n", id)
		}
		return log + spec.String()
	}
	requireRaisedBy(t, finding.ProducersNotCompared, finding.Note, producers(tracked+1), producers(tracked))
}
