package incident_test

import (
	"fmt"
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/internal/fixture"
)

func TestElectionThatRemovedTheRecords(t *testing.T) {
	for _, c := range []struct {
		stage, partition string
		want             []string // each answer once, with the first offset that has it
	}{
		// The new leader had been killed in the old epoch, but was back in the ISR.
		{"rejoined", "safe-2", []string{"551 no not-replicated 2"}},
		// Offset 1496 was lost twice: as the tail of epoch 0, and with epoch 1.
		{"two-forks", "state-3", []string{"1273 yes unclean-election 3", "1496 unknown not-replicated 1", "1663 unknown unclean-election 3"}},
		// The tail at 1230 was sent again in epoch 2, kept and compacted. The real fork is at 1419.
		{"cleaned-by-successor", "state-1", []string{"1230 no not-replicated 2", "1419 yes unclean-election 4"}},
		// The elected replica has its own record of epoch 1 at offset 769.
		{"older-tail-elected", "ledger-1", []string{"769 yes unclean-election 4"}},
		// Its tail at 1609 to 1614 was sent again in epoch 2, so it kept those records and compacted them.
		{"own-tail-cleaned", "state-1", []string{"1615 yes unclean-election 4"}},
	} {
		t.Run(c.stage, func(t *testing.T) {
			var got []string
			seen := map[string]bool{}
			for _, l := range stories(t, incident.Options{}, below(fixture.Tree(t, "busy-elections"), c.stage))[c.partition].Losses {
				if l.Election == nil {
					t.Fatalf("no election for the loss at offset %d", *l.From)
				}
				if answer := fmt.Sprintf("%s %s %d", l.Committed, l.Cause, l.Election.Epoch); !seen[answer] {
					seen[answer] = true
					got = append(got, fmt.Sprintf("%d %s", *l.From, answer))
				}
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
