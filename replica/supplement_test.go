package replica

import (
	"fmt"
	"io"
	"testing"

	"kafsck/epoch"
	"kafsck/format/bundle"
	"kafsck/internal/logtest"
	"kafsck/logdir"
)

// supplementOf returns the leader epochs that a supplement finds for a range of a log.
func supplementOf(t *testing.T, p *logdir.Partition, from, to int64) []epoch.Range {
	t.Helper()
	src := Source{Partition: p, State: Live, Segments: p.Segments}
	first, err := Read(t.Context(), src, Options{})
	if err != nil {
		t.Fatal(err)
	}
	collector := &Collector{Out: bundle.NewWriter(io.Discard, bundle.Header{})}
	s := collector.NewSupplement(t.Context(), src, first.Described(), nil)
	if err := s.AddRanges([]bundle.Range{{From: from, To: to, Detail: bundle.Records}}); err != nil {
		t.Fatal(err)
	}
	return s.Found
}

// A supplement begins in the middle of a log. Its last batch must not seem to have a flipped bit in its base offset,
// although that offset may differ in one bit from the segment's, or from the end of the batch before a gap.
func TestSupplementFindsARangeThatBeginsAtAnyOffset(t *testing.T) {
	// The arguments are the base offset of the last batch, its distance from offset 4, and the log end offset.
	for name, spec := range map[string]string{
		"intact":              "batch records=4 ; batch records=%[2]d ; batch records=4",
		"damaged header":      "batch records=4 ; batch records=%[2]d ; batch records=4 ; damage batch=0 field=magic set=9",
		"damaged length":      "batch records=4 ; batch records=%[2]d ; batch records=4 ; damage batch=0 field=length flip=20",
		"gap before the last": "batch records=4 ; batch base=%[1]d records=4 ; segment %[3]d ; cleaner %[3]d",
		"gap, no checkpoint":  "batch base=2 records=2 ; batch base=%[1]d records=4 ; segment %[3]d",
		"gap in a follower":   "batch ; batch base=2 records=2 ; batch base=%[1]d records=4",
		"thinned follower":    "batch deltas=0,3 ; batch base=%[1]d records=4",
	} {
		t.Run(name, func(t *testing.T) {
			for lastBase := int64(5); lastBase <= 17; lastBase++ {
				end := lastBase + 4
				dir := logtest.Dir(t, fmt.Sprintf("broker 1 ; topic t-0 ; segment 0 ; "+spec, lastBase, lastBase-4, end))
				c, err := logdir.Discover([]string{dir}, logdir.Options{})
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { c.Close() })
				for from := int64(4); from < end; from++ {
					found := supplementOf(t, c.LogDirs()[0].Partitions[0], from, end)
					if len(found) != 1 || found[0].From > from || found[0].To != end {
						t.Errorf("last batch at %d: found %v for the offsets from %d to %d", lastBase, found, from, end)
					}
				}
			}
		})
	}
}
