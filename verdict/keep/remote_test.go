package keep_test

import (
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/verdict/keep"
)

func TestUnkeptBelowTheLeadersSegments(t *testing.T) {
	const (
		tiered   = "create 1,2 remote.storage.enable=true \n"
		unclean  = "change isr=1 \n fence 1 ; leader 2 isr=2 \n"
		failover = "fence 1 ; leader 2 isr=2 \n"
		old      = "replica 1 e0:0..10 ; hw 5 ; clean \n"
		leader   = "replica 2 e1:20..25 ; "
	)
	type answer struct {
		Unkept                string
		Abandoned, Uncompared bool
	}
	scenario.Rules[answer]{
		{"The other side of a fork in the remote tier is kept", tiered + unclean + old + leader + "epochs 0:0 1:5 ; logstart 0", answer{"1 e0:5..10", true, false}},
		{"The remote tier has the records of the leader's own epochs", tiered + unclean + old + leader + "epochs 0:0 1:10 ; logstart 0", answer{}},
		{"Only the log start ends the comparison", tiered + unclean + old + leader + "epochs 1:8 ; logstart 8", answer{"1 e0:8..10", true, false}},
		{"Records below the log start have expired", tiered + unclean + old + leader + "epochs 1:20 ; logstart 20", answer{}},
		{"A clean election proves that a tail was never committed", tiered + failover + old + leader + "epochs 0:0 1:5 ; logstart 0", answer{}},
		{"It proves nothing below the high watermark", tiered + failover + old + leader + "epochs 0:0 1:3 ; logstart 0", answer{"1 e0:3..5", false, false}},
		{"What cannot be compared is kept", tiered + unclean + old + leader + "logstart 0", answer{"1 e0:0..10", true, true}},
		{"Segments that were not copied have not expired", "create 1,2 \n" + unclean + old + leader + "epochs 0:0 1:5", answer{"1 e0:5..10", true, false}},
	}.Check(t, incident.Options{Running: []int32{2}}, func(p *model.Partition) answer {
		pieces := keep.Unkept(p)
		isUncompared := func(x keep.Piece) bool { return keep.IsUncompared(p, x) }
		return answer{describe(pieces), slices.ContainsFunc(pieces, keep.Abandoned(p)), slices.ContainsFunc(pieces, isUncompared)}
	})
}
