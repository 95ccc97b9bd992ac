package compare_test

import (
	"fmt"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

func TestWhichEntriesOfTheEpochFileAreEvidence(t *testing.T) {
	const elected = "create 1,2\nleader 1\nleader 1\n"
	scenario.Rules[string]{
		{"Several batches refute an entry",
			"replica 1 e0:0..5 e2:5..9 ; epochs 0:0 6:5", "[{0 0} {2 5}]"},
		{"One header does not refute the entry of the last epoch",
			"replica 1 e0:0..5 e2:5..6 ; damage batch=5 field=epoch set=0", "[{0 0} {2 5}]"},
		{"Nor does it move the start of an epoch",
			"replica 1 e0:0..5 e2:5..9 ; damage batch=5 field=epoch set=0", "[{0 0} {2 5}]"},
		{"Nor does it refute an entry beyond the end of a short log",
			elected + "replica 1 e0:0..5 ; damage batch=4 field=epoch set=2 ; epochs 0:0 1:9", "[{0 0} {1 9}]"},
		{"A header that another replica confirms refutes an entry",
			"replica 1 e0:0..5 e2:5..6 ; epochs 0:0 6:5\nreplica 2 e0:0..5 e2:5..6", "[{0 0} {2 5}]"},
		{"So does one whose epoch the metadata have, if they lack that of the entry",
			elected + "replica 1 e0:0..5 e2:5..6 ; epochs 0:0 6:5", "[{0 0} {2 5}]"},
		{"No later entry begins inside a batch",
			"replica 1 e0:0..5 ; batch records=4 ; records e2:9..12 ; epochs 0:0 2:7", "[{0 0} {2 9}]"},
	}.Check(t, incident.Options{}, func(p *model.Partition) string { return fmt.Sprint(p.Copies[0].Log.Credible()) })
}
