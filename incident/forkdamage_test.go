package incident_test

import (
	"fmt"
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/internal/fixture"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// TestDamagedFork: broker 1 has offsets 0–99 like the leader, and a lost batch 100–199 at byte 1577.
// Wherever its log is damaged, exactly that batch is lost.
func TestDamagedFork(t *testing.T) {
	const log, fork = "broker-1/unclean-demo-0/00000000000000000000.log", 1577
	recorded := below(fixture.Tree(t, "unclean-election"), "stage-b")
	for name, c := range map[string]struct {
		flips []int
		basis string
	}{
		"its records":                    {[]int{3000}, "trace"},
		"its records and epoch":          {[]int{3000, fork + 15}, "trace"},
		"its header":                     {[]int{3000, fork, fork + 8, fork + 16}, "trace"},
		"the shared batch":               {[]int{100}, "copy"},
		"the shared batch and its epoch": {[]int{100, 15}, "copy"},
	} {
		tree := recorded
		for _, at := range c.flips {
			tree = with(tree, flip(log, at), t)
		}
		var got []replica.Span
		var records int64
		for _, l := range stories(t, incident.Options{}, tree)["unclean-demo-0"].Losses {
			got, records = spans.Append(got, replica.Span{From: *l.From, To: *l.To}), records+*l.Records
			if fmt.Sprintf("%v %s %s %s", l.Epochs, l.Committed, l.Cause, l.Basis) != "[0] yes unclean-election "+c.basis {
				t.Errorf("%s: %+v", name, l)
			}
		}
		if records != 100 || !slices.Equal(got, []replica.Span{{From: 100, To: 200}}) {
			t.Errorf("%s: %d records at %v", name, records, got)
		}
	}
}
