package keptend

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"kafsck/format/bundle"
	"kafsck/internal/logtest"
	"kafsck/logdir"
)

func TestCompareFollowsARunningBroker(t *testing.T) {
	const (
		head   = "broker 1 dir=data ; topic t-0 ; epochs 0:0 ; "
		active = " ; segment 6 ; batch base=6 records=2"
		listed = head + "segment 0 ; batch records=2 ; segment 2 ; batch base=2 records=2 ; batch records=2" + active + " ; cleaner 0 ; logstart 0"
	)
	for _, row := range []struct {
		rule, later string
		isRunning   bool
		want        string
	}{
		{"The cleaner has merged two segments", head + "segment 0 ; batch base=2 records=2 ; batch records=2" + active + " ; cleaner 6", true, "same"},
		{"It has removed the last kept batch too", head + "segment 0 ; batch base=4 records=2" + active + " ; cleaner 6", true, "expired"},
		{"It has rewritten a segment under its name", head + "segment 0 ; batch records=2 ; segment 2 ; batch base=4 records=2" + active + " ; cleaner 6", true, "expired"},
		{"Retention has deleted the segment", head + active[3:], true, "expired"},
		{"Nothing explains that on a stopped broker", head + active[3:], false, "error"},
	} {
		t.Run(row.rule, func(t *testing.T) {
			root := logtest.Dir(t, listed)
			dir := discoverLog(t, root)
			dir.LogDir.Live = row.isRunning
			end := discoverLog(t, logtest.Dir(t, head+"segment 2 ; batch base=2 records=2"))
			last, _, err := SegmentsOf(end).Last(t.Context())
			must(t, err)
			kept := &logdir.PrestartLog{Dir: dir, End: end, LogEnd: &bundle.LogEnd{Last: last.LastBatch, Segments: []bundle.EndSegment{{Base: 2}}}}

			must(t, os.RemoveAll(filepath.Join(root, "data", "t-0")))
			for name, file := range logtest.FS(t, row.later) {
				if path := filepath.Join(root, name); !file.Mode.IsDir() {
					must(t, os.MkdirAll(filepath.Dir(path), 0o700))
					must(t, os.WriteFile(path, file.Data, 0o600))
				}
			}
			if got := describe(Compare(t.Context(), kept)); got != row.want {
				t.Errorf("got %s, want %s", got, row.want)
			}
		})
	}
}

func discoverLog(t *testing.T, root string) *logdir.Partition {
	c, err := logdir.Discover([]string{filepath.Join(root, "data")}, logdir.Options{})
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return c.LogDirs()[0].Partitions[0].Listed()
}

func describe(now *bundle.LogNow) string {
	switch {
	case now.Error != "":
		return "error"
	case now.SameLast:
		return "same"
	case now.Fork != nil:
		return fmt.Sprint("truncated from ", *now.Fork)
	case now.Expired:
		return "expired"
	}
	return "nothing"
}
