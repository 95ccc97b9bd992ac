package txns_test

import (
	"fmt"
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

func TestLaterCommits(t *testing.T) {
	write := func(epoch int) string { return fmt.Sprintf("batch records=2 pid=7 pepoch=%d seq=0 txn\n", epoch) }
	end := func(outcome string, epoch int) string {
		return fmt.Sprintf("marker %s pid=7 pepoch=%d\n", outcome, epoch)
	}
	for name, c := range map[string]struct{ log, want string }{
		"protocol 1":                    {log: write(1) + end("commit", 1) + write(2) + end("commit", 2)},
		"protocol 2":                    {log: write(1) + end("commit", 2) + write(2) + end("commit", 3)},
		"the last producer epoch":       {log: write(32766) + end("commit", 32767)},
		"a fenced producer":             {log: write(1) + end("abort", 2) + write(3) + end("commit", 3)},
		"a marker alone":                {log: write(1) + end("commit", 1) + end("commit", 5)},
		"a later abort":                 {log: write(1) + write(2) + end("abort", 2) + write(3) + end("commit", 3)},
		"still open":                    {log: write(1) + write(2)},
		"a gap in place of the marker":  {log: write(1) + "batch base=3\n" + write(2) + end("commit", 3)},
		"a later commit":                {write(1) + write(2) + end("commit", 2), "warning 0-2: 2 records;"},
		"a later commit in protocol 2":  {write(1) + "batch\n" + write(2) + end("commit", 3), "warning 0-2: 2 records;"},
		"a later commit without writes": {write(1) + end("commit", 3), "warning 0-2: 2 records;"},
		"two earlier transactions":      {write(1) + "batch\n" + write(2) + write(3) + end("commit", 3), "warning 0-5: 4 records;"},
		"twice":                         {write(1) + end("commit", 3) + write(3) + end("commit", 5), "warning 0-2: 2 records;warning 3-5: 2 records;"},
	} {
		spec := fmt.Sprintf("broker 1 ; clean ; topic t-0\n%[1]s\nbroker 2 ; clean ; topic t-0\n%[1]s", start+c.log)
		found, err := logdir.DiscoverFS(rofs.FromFS(logtest.FS(t, spec)), "case", logdir.Options{})
		if err != nil {
			t.Fatal(err)
		}
		p := slices.Collect(incident.Open(found, incident.Options{Compare: true, Transactions: true}).Partitions(t.Context()))[0]
		var got string
		for _, f := range p.Findings {
			if f.Code == finding.CommittedByLaterTransaction {
				got += fmt.Sprintf("%s %d-%d: %d records;", f.Severity, f.At.From, f.At.To, f.Records)
			}
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAbortsOfALaterTransaction(t *testing.T) {
	const records = "create 1 ; replica 1 ; segment 0\nrecords e0:0..2 pid=7 pepoch=1 seq=0 txn\n"
	scenario.Rules[bool]{
		{"An ABORT under the next producer epoch is the transaction's own", records + "marker abort pid=7 pepoch=2", false},
		{"So is one that Kafka 4.0.0 writes two epochs higher", records + "marker abort pid=7 pepoch=3", false},
		{"An election before it may have removed another marker", records + "leader 1\nmarker abort pid=7 pepoch=3 epoch=1", true},
		{"No release adds three", records + "marker abort pid=7 pepoch=4", true},
	}.Check(t, incident.Options{Transactions: true}, func(p *model.Partition) bool { return len(p.Unproved) > 0 })
}
