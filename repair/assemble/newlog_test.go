package assemble_test

import (
	"slices"
	"testing"

	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// Compaction can empty the first segment. Without its index, Kafka starts with no producer state at all.
func TestAnEmptySegmentGetsAnIndex(t *testing.T) {
	l := assemble.NewLog{Topic: "state", End: 80, Snapshots: true, Segments: assemble.Layout{{Base: 0}, {Base: 76, Pieces: []plan.Piece{{Length: 100}}}}}
	edits := l.Edits(true)
	for _, s := range l.Segments {
		index := "state-0/" + assemble.SegmentFile(s.Base, ".index")
		if !slices.ContainsFunc(edits, func(e plan.Edit) bool { return e.File == index }) {
			t.Errorf("no edit writes %s", index)
		}
	}
}
