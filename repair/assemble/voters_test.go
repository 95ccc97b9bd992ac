package assemble_test

import (
	"reflect"
	"slices"
	"testing"

	"kafsck/broker"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// Each of five nodes is left out, has its old directory, or has a new one.
func TestVotersChangeOneAtATimeBeforeKafka4(t *testing.T) {
	log := &kraft.Log{Voters: []kraft.Voter{{ID: 0, DirectoryID: wire.UUID{1}}, {ID: 1, DirectoryID: wire.UUID{1}}, {ID: 2, DirectoryID: wire.UUID{1}}}}
	onlyIn := func(a, b []kraft.Voter) int {
		return len(lists.Without(a, func(v kraft.Voter) bool { return slices.Contains(b, v) }))
	}
	for choice := 1; choice < 3*3*3*3*3; choice++ {
		var wanted []plan.Voter
		digits := choice
		for id := range int32(5) {
			if digits%3 > 0 {
				wanted = append(wanted, plan.Voter{ID: id, DirectoryID: wire.UUID{byte(digits % 3)}})
			}
			digits /= 3
		}
		sets := assemble.VoterSets(log, wanted, broker.Version{Major: 3, Minor: 9})
		before := log.Voters
		for _, set := range sets {
			var now []kraft.Voter
			for _, v := range set.Voters {
				now = append(now, kraft.Voter{ID: v.ID, DirectoryID: v.DirectoryID})
			}
			if len(now) == 0 || onlyIn(now, before) > 1 || onlyIn(before, now) > 1 {
				t.Fatalf("Kafka 3.9.0 refuses %v after %v", now, before)
			}
			before = now
		}
		if !reflect.DeepEqual(lists.Last(sets).Voters, wanted) {
			t.Fatalf("%v do not end with %v", sets, wanted)
		}
	}
}
