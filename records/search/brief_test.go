package search

import (
	"math/rand/v2"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"kafsck/internal/logtest"
)

func TestABriefSearchFindsTheSameWithoutWorkers(t *testing.T) {
	found := 0
	for seed := range uint64(50) {
		g := generator{rand.New(rand.NewPCG(seed, 4))}
		file := filesOf(t, fstest.MapFS{"t-0/" + logtest.LogName(0): {Data: g.segment(0)}})[0]
		search := New(Query{Pattern: compiled(t, g.expression(1))})
		usual, brief := search.Reader(t.Context(), 1), search.Reader(t.Context(), 1)
		want := hitsOfLog(t, usual, file)
		file.IsBrief = true
		if diff := cmp.Diff(want, hitsOfLog(t, brief, file)); diff != "" {
			t.Errorf("seed %d:\n%s", seed, diff)
		}
		if len(brief.spare) > 0 {
			t.Errorf("seed %d: workers have searched %d chunks", seed, len(brief.spare))
		}
		found += len(want)
		usual.Close()
		brief.Close()
	}
	if found == 0 {
		t.Error("no search has found anything")
	}
}
