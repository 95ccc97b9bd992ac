package visibility

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/segment"
)

// abortedIn returns a .txnindex that lists one transaction of producer 1.
func abortedIn(base, first, marker int64) string {
	return fmt.Sprintf(" ; file %020d.txnindex hex=0000%016x%016x%016x%016x", base, 1, first, marker, marker+1)
}

func TestOutcomeOfRecordsBesideDamage(t *testing.T) {
	const (
		intact  = "batch base=0 records=3 pid=1 pepoch=0 seq=0 txn"
		damaged = intact + " ; damage batch=0 field=maxtimestamp flip=0"
		lost    = " ; raw zeros=78"
		commit  = " ; marker commit pid=1 pepoch=0"
		abort   = " ; marker abort pid=1 pepoch=0"
		later   = " ; batch base=4 pid=1 pepoch=0 seq=3 txn" + commit
		other   = " ; batch pid=2 pepoch=0 seq=0 txn ; marker abort pid=2 pepoch=0"
	)
	for _, r := range []struct {
		name, log string
		want      TransactionState
	}{
		{"An intact batch does not take the marker after a lost one", intact + lost + later, Unknown},
		{"The index gives the outcome of an intact batch", intact + lost + later + abortedIn(0, 0, 3), Aborted},
		{"A damaged batch does not take the marker after a lost one", damaged + lost + later, Unknown},
		{"Nor does it take the marker after missing offsets", damaged + " ; segment 4" + later, Unknown},
		{"The index gives the outcome of a damaged batch", damaged + lost + later + abortedIn(0, 0, 3), Aborted},
		{"That entry may be in a later segment", damaged + " ; segment 3" + lost + later + abortedIn(3, 0, 3), Aborted},
		{"The entry of a later transaction says nothing", damaged + lost + " ; batch base=4 pid=1 pepoch=0 seq=3 txn" + abort + abortedIn(0, 4, 5), Unknown},
		{"A damaged batch takes its own ABORT marker", damaged + abort + later, Aborted},
		{"A damaged batch takes its own COMMIT marker", damaged + other + commit, Committed},
	} {
		t.Run(r.name, func(t *testing.T) {
			files := logtest.FS(t, "broker 1 ; topic t-0 ; segment 0 ; "+r.log)
			c, err := logdir.DiscoverFS(rofs.FromFS(files), "case", logdir.Options{})
			if err != nil {
				t.Fatal(err)
			}
			sources, err := replica.View(slices.Collect(c.AllPartitions())[0])
			if err != nil {
				t.Fatal(err)
			}
			l, err := replica.Read(t.Context(), sources[0], replica.Options{Transactions: true})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(l.Release)
			first := transactionalBlocks(t, l)[:1]
			if got := statesOf(t, NewStates(l, nil, false), first)[0]; got != r.want || first[0].Base != 0 {
				t.Errorf("after a full pass, offset %d is %s, want %s", first[0].Base, got, r.want)
			}
			frame := &segment.Frame{Kind: segment.Batch}
			frame.Batch.ProducerID = 1
			frame.Batch.Attributes = first[0].Attributes
			if !first[0].Whole() {
				frame.Damage = errors.New("the CRC does not match")
			}
			got, err := NewLookup(l, Served{}, nil, false).Of(t.Context(), &segment.Record{Frame: frame})
			if err != nil || got.Transaction != r.want {
				t.Errorf("a lookup gives %s and %v, want %s", got.Transaction, err, r.want)
			}
		})
	}
}
