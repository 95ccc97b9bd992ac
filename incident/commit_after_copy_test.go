package incident_test

import (
	"testing"
	"time"

	"kafsck/incident"
	"kafsck/internal/fixture"
	"kafsck/verdict"
)

// The group had read up to offset 425 of the new leader's log, whose copy ends at offset 419.
func TestCommitBeyondAnUndatedCopyOfARunningBrokerIsNoLoss(t *testing.T) {
	t.Parallel()
	for name, copied := range map[string]time.Time{"reset": time.Now().Add(time.Hour), "impossible": time.Unix(1, 0)} {
		tree := below(fixture.Tree(t, "commit-after-copy"), "incident-hot")
		for path, file := range tree {
			undated := *file
			undated.ModTime = copied
			tree[path] = &undated
		}
		p := stories(t, incident.Options{}, tree)["orders-0"]
		if lost := verdict.Total(p.Topic, p.Losses).Lost(); lost.Records != 276 {
			t.Errorf("%s file times: lost %s; want the 276 records of the election", name, lossLines(p.Losses, true))
		}
		if u := p.Undetermined; len(u) != 1 || u[0].From != 420 || u[0].To != 426 {
			t.Errorf("%s file times: undetermined %+v; want offsets 420 to 425", name, u)
		}
	}
}
