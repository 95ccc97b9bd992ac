package verdict

import (
	"path/filepath"
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/internal/testing/fixture"
	"kafsck/logdir"
)

func judged(t *testing.T, opt incident.Options, paths ...string) []*incident.Partition {
	t.Helper()
	c, err := logdir.Discover(paths, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	opt.Compare = true
	return slices.Collect(incident.Open(c, opt).Partitions(t.Context()))
}

func TestTheSpanToReplayHasOnlyRecordsThatNoCopyHas(t *testing.T) {
	var recoverable, gone int
	for _, p := range judged(t, incident.Options{}, filepath.Join(fixture.Unpack(t, "pipelines"), "two-elections")) {
		written := FactsOf(p).Written
		if !slices.ContainsFunc(p.Losses, func(l incident.Loss) bool { return len(l.HeldBy) == 0 }) {
			if recoverable += len(p.Losses); written.FromMs > 0 {
				t.Errorf("%s can be restored, but has the span %v", p.Name, written)
			}
		} else if written.FromMs > 0 {
			if gone++; written.ToMs > p.Changes[len(p.Changes)-1].TimeMs {
				t.Errorf("%s: the span %v has records that reused the offsets", p.Name, written)
			}
		}
	}
	if recoverable == 0 || gone == 0 {
		t.Errorf("%d losses are recoverable, and %d partitions have a span", recoverable, gone)
	}
}
