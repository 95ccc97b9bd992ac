package replica

import (
	"context"
	"fmt"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
	"kafsck/segment"
)

// normal are the kinds that files of healthy brokers show.
var normal = map[anomaly.Kind]bool{
	anomaly.IndexMissing: true, anomaly.TimeIndexMissing: true, anomaly.IndexNotTrimmed: true, anomaly.IndexStale: true,
	anomaly.Gap: true, anomaly.SegmentGap: true, anomaly.BelowSegment: true, // compacted logs and files set aside; not about index files
}

// sourcesOf yields the sources of each directory below the stages of a recording.
func sourcesOf(t *testing.T, name string, f func(where string, src Source)) {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(fixture.Tree(t, name)), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for p := range c.AllPartitions() {
		sources, err := View(p)
		if err != nil {
			t.Fatal(err)
		}
		for _, src := range sources {
			f(fmt.Sprintf("%s/%s %s", name, p.Dir, src.State), src)
		}
	}
}

// Index, time index, txn index and snapshot of every recorded directory agree with its
// batches, in every stage: killed, copied alive, compacted, truncated, set aside.
func TestFilesOfRecordings(t *testing.T) {
	entries := 0
	for _, name := range fixture.Names {
		sourcesOf(t, name, func(where string, src Source) {
			l, err := Read(context.Background(), src, Options{Files: true})
			if err != nil {
				t.Fatalf("%s: %v", where, err)
			}
			for _, a := range l.Anomalies.Kept {
				closed := l.watchedLog().Closed(a.Segment)
				if !normal[a.Kind] || closed && (a.Kind == anomaly.IndexStale || a.Kind == anomaly.IndexNotTrimmed) {
					t.Errorf("%s, segment %d: %s: want %s, got %s (%s)", where, l.Segments[a.Segment].BaseOffset, a.Kind, a.Want, a.Got, a.Detail)
				}
			}
			for _, s := range l.Segments {
				if s.Index != nil {
					entries += int(s.Index.Size / segment.IndexEntrySize)
				}
			}
		})
	}
	if entries < 1000 {
		t.Errorf("only %d entries were looked at", entries)
	}
}
