package replica

import (
	"fmt"
	"io"
	"testing"

	"kafsck/format/bundle"
	"kafsck/internal/logtest"
	"kafsck/logdir"
)

// checkEveryRange reads a log once, and asks a supplement for each range from an offset at or after start to the end.
func checkEveryRange(t *testing.T, spec string, start, end int64) {
	t.Helper()
	c, err := logdir.Discover([]string{logtest.Dir(t, "broker 1 ; topic t-0 ; segment 0 ; "+spec)}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	p := c.LogDirs()[0].Partitions[0]
	src := Source{Partition: p, State: Live, Segments: p.Segments}
	first, err := Read(t.Context(), src, Options{})
	if err != nil {
		t.Fatal(err)
	}
	for from := start; from < end; from++ {
		collector := &Collector{Out: bundle.NewWriter(io.Discard, bundle.Header{})}
		s := collector.NewSupplement(t.Context(), src, first.Described(), nil)
		if err := s.AddRanges([]bundle.Range{{From: from, To: end, Detail: bundle.Records}}); err != nil {
			t.Fatal(err)
		}
		if len(s.Found) != 1 || s.Found[0].From > from || s.Found[0].To != end {
			t.Errorf("%s: found %v for the offsets from %d to %d", spec, s.Found, from, end)
		}
	}
}

// A supplement begins in the middle of a log. Its last batch must not seem to have a flipped bit in its base offset,
// although that offset may differ in one bit from the segment's.
func TestSupplementFindsARangeThatBeginsAtAnyOffset(t *testing.T) {
	for lastBase := int64(1); lastBase <= 17; lastBase++ {
		checkEveryRange(t, fmt.Sprintf("batch records=%d ; batch records=4", lastBase), 0, lastBase+4)
	}
}

// The base offset of the last batch may also differ in one bit from the end of the batch before a gap.
func TestSupplementFindsARangeAfterDamageOrAGap(t *testing.T) {
	// The arguments of a spec are the base offset of the last batch, its distance from offset 4, and the log end offset.
	for name, log := range map[string]struct {
		start int64 // the first offset that can be read
		spec  string
	}{
		"intact":              {0, "batch records=4 ; batch records=%[2]d ; batch records=4"},
		"damaged header":      {4, "batch records=4 ; batch records=%[2]d ; batch records=4 ; damage batch=0 field=magic set=9"},
		"damaged length":      {4, "batch records=4 ; batch records=%[2]d ; batch records=4 ; damage batch=0 field=length flip=20"},
		"gap before the last": {0, "batch records=4 ; batch base=%[1]d records=4 ; segment %[3]d ; cleaner %[3]d"},
		"gap, no checkpoint":  {2, "batch base=2 records=2 ; batch base=%[1]d records=4 ; segment %[3]d"},
		"gap in a follower":   {0, "batch ; batch base=2 records=2 ; batch base=%[1]d records=4"},
		"thinned follower":    {0, "batch deltas=0,3 ; batch base=%[1]d records=4"},
	} {
		t.Run(name, func(t *testing.T) {
			for lastBase := int64(5); lastBase <= 17; lastBase++ {
				end := lastBase + 4
				checkEveryRange(t, fmt.Sprintf(log.spec, lastBase, lastBase-4, end), log.start, end)
			}
		})
	}
}
