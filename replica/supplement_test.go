package replica

import (
	"fmt"
	"io"
	"testing"

	"kafsck/format/bundle"
	"kafsck/internal/logtest"
	"kafsck/logdir"
)

// A walk that takes the last batch for the first one of its segment sees a flipped bit in the base offsets 8 and 16.
func TestSupplementFindsARangeThatBeginsAtAnyOffset(t *testing.T) {
	for lastBase := int64(1); lastBase <= 17; lastBase++ {
		dir := logtest.Dir(t, fmt.Sprintf("broker 1 ; topic t-0 ; segment 0 ; batch base=0 records=%d ; batch base=%[1]d records=4", lastBase))
		c, err := logdir.Discover([]string{dir}, logdir.Options{})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		p := c.LogDirs()[0].Partitions[0]
		end := lastBase + 4
		for from := range end {
			collector := &Collector{Out: bundle.NewWriter(io.Discard, bundle.Header{})}
			s := collector.NewSupplement(t.Context(), Source{Partition: p, State: Live, Segments: p.Segments}, nil)
			if err := s.AddRanges([]bundle.Range{{From: from, To: end, Detail: bundle.Records}}); err != nil {
				t.Fatal(err)
			}
			if len(s.Found) != 1 || s.Found[0].From > from || s.Found[0].To != end {
				t.Errorf("last batch at %d: found %v for the offsets from %d to %d", lastBase, s.Found, from, end)
			}
		}
	}
}
