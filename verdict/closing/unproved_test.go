package closing_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/verdict/closing"
	"kafsck/verdict/keep"
)

func TestUnprovedRecordsNeedAnExport(t *testing.T) {
	const (
		write = "batch key=a value=1 pid=7 pepoch=0 seq=0 txn\n"
		lost  = plain + oldLeader + write
		// Both replicas have the record, and only the old leader has what followed it.
		shared  = plain + "replica 2 e0:0..5\n" + write + "replica 1 e0:0..5\n" + write
		inLog   = plain + "replica 2 e0:0..5\n" + write
		aborted = inLog + "marker abort pid=7 pepoch=0 epoch=1 ; epochs 0:0 1:6"
		// These inputs have no metadata.
		bare        = "replica 2 e0:0..5\n" + write
		abortedLate = bare + "marker abort pid=7 pepoch=1 epoch=1 ; epochs 0:0 1:6"
		abortedSoon = bare + "marker abort pid=7 pepoch=0\nbatch key=b value=2 epoch=1 ; epochs 0:0 1:7"
	)
	for _, x := range []struct {
		rule, first, now string
		unsaved          int64
	}{
		{"A lost record without a marker may have been committed", lost + "hw 6", healed, 1},
		{"Its own abort is a proof", lost + "marker abort pid=7 pepoch=0\nhw 7", healed, 0},
		{"With its own commit, it is missing instead", lost + "marker commit pid=7 pepoch=0\nhw 7", healed, 0},
		{"An open transaction is exported before its abort", shared, inLog, 1},
		{"An abort after a loss proves nothing", shared + others + "hw 9", aborted, 1},
		{"Nor does one after a restart that only the new metadata show", "create 2\nreplica 2 e0:0..5\n" + write,
			"create 2\nleader none\nleader 2\nreplica 2 e0:0..5\n" + write + "marker abort pid=7 pepoch=1 epoch=2 ; epochs 0:0 2:6", 1},
		{"Nor does one after an election that no metadata describe", abortedLate, abortedLate, 1},
		{"One before that election does", abortedSoon, abortedSoon, 0},
		{"The abort on the old leader does", shared + "marker abort pid=7 pepoch=0\nhw 7", aborted, 0},
		{"Consumers get a transaction that has committed since", shared, inLog + "marker commit pid=7 pepoch=0 epoch=1 ; epochs 0:0 1:6", 0},
	} {
		t.Run(x.rule, func(t *testing.T) {
			first := open(t, x.first)
			check := func(o closing.Options) *closing.Result {
				return closing.Check(t.Context(), []*incident.Incident{first, first}, open(t, x.now), o)
			}
			r := check(options(t, ""))
			if got := closing.RecordsIn(r.Unsaved); got != x.unsaved || (got > 0 && r.Passes()) {
				t.Fatalf("got %d records to export, want %d; the check passes: %v", got, x.unsaved, r.Passes())
			}
			exported := options(t, "")
			for _, g := range r.Unsaved {
				exported.Exported = map[string]map[string]keep.Holding{"t-0": {g.Partition.TopicID: {g.Epoch: {g.Span}}}}
			}
			givenUp := options(t, "")
			givenUp.Accepts = func(int, *model.Partition, *closing.Gap) bool { return true }
			for _, o := range []closing.Options{exported, givenUp} {
				if r := check(o); len(r.Unsaved) > 0 || int64(len(r.Unproved)) != x.unsaved {
					t.Errorf("once they are exported or given up, got %v to export and %v unproved", r.Unsaved, r.Unproved)
				}
			}
		})
	}
}
