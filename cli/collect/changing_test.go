package collect

import (
	"bytes"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"kafsck/cli/console"
	"kafsck/format/bundle"
	"kafsck/incident"
	"kafsck/incident/scenario"
	"kafsck/internal/logtest"
	"kafsck/internal/rofstest"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/verdict/keep"
)

func TestFilesChangeWhileTheyAreRead(t *testing.T) {
	first, last := logtest.LogName(0), logtest.LogName(3)
	truncate := func(dir string) error { return os.Truncate(dir+last, 0) }
	appendBatch := func(dir string) error {
		old, _ := os.ReadFile(dir + last)
		return os.WriteFile(dir+last, append(old, logtest.Batch{BaseOffset: 5, Records: logtest.Values("a")}.Encode()...), 0o644)
	}
	for name, c := range map[string]struct {
		change        func(dir string) error // when the first segment is opened
		segments, end int
		isListed      bool // the caller's listing is from before the checkpoints, so an append begins the read anew
	}{
		"retention":                             {change: func(dir string) error { return os.Remove(dir + first) }, segments: 1, end: 5},
		"truncation":                            {change: truncate, segments: 2, end: 3},
		"append":                                {change: appendBatch, segments: 2, end: 5},
		"append after the caller's listing":     {change: appendBatch, segments: 2, end: 6, isListed: true},
		"truncation after the caller's listing": {change: truncate, segments: 2, end: 3, isListed: true},
		"topic deleted":                         {change: os.RemoveAll},
		"bad sector":                            {change: func(string) error { return syscall.EIO }, segments: -1},
	} {
		t.Run(name, func(t *testing.T) {
			root := filepath.Join(logtest.Dir(t, "broker 1 ; topic t-0 ; segment 0 ; batch base=0 records=3 ; segment 3 ; batch base=3 records=2"), "broker-1")
			found, _ := logdir.Discover([]string{root}, logdir.Options{})
			defer found.Close()
			d, change := found.Brokers[0].Dirs[0], sync.OnceValue(func() error { return c.change(root + "/t-0/") })
			d.FS = rofstest.Fault(d.FS, func(op, name string, _, _ int64) error {
				if op == "open" && strings.HasSuffix(name, first) {
					return change()
				}
				return nil
			})
			var file bytes.Buffer
			var opt Options
			if p := d.Partitions[0]; c.isListed {
				opt.listed = map[string]*logdir.Partition{p.HostPath: p}
			}
			x := plan(t.Context(), found, opt)
			x.Writer = bundle.NewWriter(&file, bundle.Header{})
			x.progress = func(int64) {}
			index, _ := x.write()
			size, _ := x.Writer.Close(index)
			b, err := bundle.Open(io.NewSectionReader(bytes.NewReader(file.Bytes()), 0, size), "b")
			if err != nil {
				t.Fatal(err)
			}
			dir, segments, end := b.LogDirs[0], 0, 0
			for _, ref := range dir.Listings[1:] {
				l, _ := dir.ReadListing(ref)
				if facts, err := l.ReadFacts(); err != nil {
					segments = -len(l.Errors)
				} else {
					segments, end = len(facts.Logs[0].Segments), int(facts.Logs[0].End)
				}
			}
			if segments != c.segments || end != c.end || dir.Running != (c.segments >= 0) {
				t.Errorf("%d segments up to %d, running: %t", segments, end, dir.Running)
			}
		})
	}
}

func TestKeepingOpensEachFileOnce(t *testing.T) {
	root := filepath.Join(logtest.Dir(t, "broker 1 ; topic t-0 ; segment 0 ; batch base=0 records=3 ; segment 3 ; batch base=3 records=2 ; epochs 0:0"), "broker-1")
	found, _ := logdir.Discover([]string{root}, logdir.Options{})
	defer found.Close()
	d := found.Brokers[0].Dirs[0]
	p := d.Partitions[0]
	opened := map[string]int{}
	d.FS = rofstest.Fault(d.FS, func(op, name string, _, _ int64) error {
		if op == "open" && strings.HasPrefix(name, p.Root) {
			opened[path.Base(name)]++
		}
		return nil
	})
	x := plan(t.Context(), found, Options{Quick: true, listed: map[string]*logdir.Partition{p.HostPath: p}})
	x.Writer = bundle.NewWriter(io.Discard, bundle.Header{})
	x.progress = func(int64) {}
	if _, err := x.write(); err != nil {
		t.Fatal(err)
	}
	if len(opened) == 0 || slices.Max(slices.Collect(maps.Values(opened))) > 1 || opened["leader-epoch-checkpoint"] > 0 {
		t.Errorf("opened %v, want each file once, and none that the listing has read", opened)
	}
}

func TestRecordsThatAreGoneAreNotTakenForKept(t *testing.T) {
	root := scenario.Dir(t, `
		create 1,2
		change isr=1
		fence 1 ; leader 2 isr=2
		replica 1 e0:0..10 ; replica 2 e0:0..5 e1:5..15`)
	c, _ := logdir.Discover([]string{root}, logdir.Options{})
	defer c.Close()
	p := scenario.Partition(t, incident.Open(c, incident.Options{Compare: true, Running: []int32{2}}))
	var gone []replica.Span
	opt := Options{Ranges: KeepRequests(t.Context(), p, keep.DefaultLimit), Gone: func(_ string, offsets []replica.Span) { gone = append(gone, offsets...) }}
	if err := os.Truncate(filepath.Join(root, "broker-1/t-0", logtest.LogName(0)), 0); err != nil {
		t.Fatal(err)
	}
	create := func(name string) (io.WriteCloser, error) { return os.Create(filepath.Join(t.TempDir(), name)) }
	if err := Keep(t.Context(), &console.App{Opener: new(logdir.Opener)}, c, func(string) bool { return true }, opt, create); err != nil {
		t.Fatal(err)
	}
	if want := []replica.Span{{From: 5, To: 10}}; !slices.Equal(gone, want) {
		t.Errorf("gone: %v, want %v", gone, want)
	}
}

func TestPacer(t *testing.T) {
	p, start := pacer{rate: 1000}, time.Now()
	p.delay(500, start)
	if got := p.delay(1500, start); got != 2*time.Second-maxCredit {
		t.Errorf("two readers wait %v for 2,000 bytes", got)
	}
	if got := p.delay(1000, start.Add(time.Hour)); got != time.Second-maxCredit {
		t.Errorf("after a pause: %v", got)
	}
}
