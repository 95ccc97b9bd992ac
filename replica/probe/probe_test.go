package probe

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"kafsck/epoch"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

// testLog returns a log of three segments with 100 offsets each. batchAt returns the options of the batch at an
// offset, or "-" to leave it out.
func testLog(t *testing.T, batchAt func(offset int) string, epochs ...epoch.Entry) *Log {
	t.Helper()
	spec := "topic t-0"
	for offset := range 300 {
		if offset%100 == 0 {
			spec += fmt.Sprintf("\nsegment %d ; file %020[1]d.index zeros=0 ; file %020[1]d.timeindex zeros=0", offset)
		}
		if options := batchAt(offset); options != "-" {
			spec += fmt.Sprintf("\nbatch base=%d %s", offset, options)
		}
	}
	return &Log{Segments: partition(t, spec).Segments, Live: true, NeedsEpochs: true, Epochs: append(epoch.Cache{{}}, epochs...)}
}

// where returns a batchAt function that gives the offsets [from, to) some options.
func where(from, to int, options string) func(int) string {
	return func(offset int) string {
		if from <= offset && offset < to {
			return options
		}
		return "epoch=0"
	}
}

func flushed(l *Log) *Log {
	l.Flushed = 300
	return l
}

func TestPlan(t *testing.T) {
	plain, elected := where(0, 0, ""), where(150, 300, "epoch=1")
	election := epoch.Entry{Epoch: 1, StartOffset: 150}
	for name, c := range map[string]struct {
		a, b          *Log
		opt           Options
		read, skipped []int64
	}{
		"equal logs":                {a: testLog(t, plain), b: testLog(t, plain), read: []int64{0, 299}, skipped: []int64{1, 100, 298}},
		"longer tail":               {a: testLog(t, plain), b: testLog(t, plain), opt: Options{TailBytes: 4000}, read: []int64{260}, skipped: []int64{200}},
		"election":                  {a: testLog(t, elected, election), b: testLog(t, elected, election), read: []int64{149, 150}, skipped: []int64{148, 151}},
		"divergence":                {a: testLog(t, plain), b: testLog(t, elected, election), read: []int64{149, 150, 200, 299}, skipped: []int64{148}},
		"lagging replica":           {a: testLog(t, plain), b: testLog(t, where(250, 300, "-")), read: []int64{249, 270}, skipped: []int64{248}},
		"one batch is larger":       {a: testLog(t, plain), b: testLog(t, where(33, 34, "size=50")), read: []int64{33}, skipped: []int64{10, 200}},
		"one batch is missing":      {a: testLog(t, plain), b: testLog(t, where(33, 34, "-")), read: []int64{33}},
		"both lack a segment's end": {a: testLog(t, where(90, 100, "-")), b: testLog(t, where(90, 100, "-")), read: []int64{89, 100}},
		"unflushed twin segment":    {a: testLog(t, plain), b: testLog(t, where(99, 100, "epoch=1")), read: []int64{99}},
		"flushed twin segment":      {a: testLog(t, plain), b: flushed(testLog(t, where(99, 100, "epoch=1"))), skipped: []int64{99}},
		"flushed shorter segments":  {a: flushed(testLog(t, where(90, 100, "-"))), b: flushed(testLog(t, where(90, 100, "-"))), read: []int64{89, 100}},
		"epoch file is behind":      {a: testLog(t, elected), b: testLog(t, elected), read: []int64{100, 149, 200}},
		"epoch file is ahead":       {a: testLog(t, plain, election), b: testLog(t, plain), read: []int64{200}, skipped: []int64{100}},
		"small compacted part":      {a: testLog(t, plain), b: testLog(t, where(20, 60, "-")), opt: Options{CleanedTo: 100, SkipCleaned: true}, read: []int64{10, 40}, skipped: []int64{200}},
		"large compacted part":      {a: testLog(t, plain), b: testLog(t, where(20, 60, "-")), opt: Options{CleanedTo: 200, SkipCleaned: true}, skipped: []int64{10, 40, 150, 250}},
		"compacted, to compare":     {a: testLog(t, plain), b: testLog(t, where(20, 60, "-")), opt: Options{CleanedTo: 200}, read: []int64{10, 40, 150}, skipped: []int64{250}},
	} {
		c.opt.ProbeBytes = 1
		plan := Plan(t.Context(), []*Log{c.a, c.b}, c.opt)
		for i := range 2 {
			for _, offset := range slices.Concat(c.read, c.skipped) {
				skipped := plan != nil && slices.ContainsFunc(plan[i], func(u logdir.UnreadRange) bool { return u.From <= offset && offset < u.To })
				if skipped != slices.Contains(c.skipped, offset) {
					t.Errorf("%s: log %d, offset %d: skipped is %t", name, i, offset, skipped)
				}
			}
		}
	}
}

func TestFinderChecksIndexEntries(t *testing.T) {
	log := "topic t-0 ; segment 0" + strings.Repeat(" ; batch records=2 key=k value=v ts=5", 10)
	size := partition(t, log).Segments[0].Log.Size / 10
	for name, c := range map[string]struct {
		offset, position int64
		ok               bool
	}{
		"the batch's last offset":      {9, 4 * size, true},
		"an append of several batches": {9, 2 * size, true},
		"inside a batch":               {9, 4*size + 1, false},
		"a later batch":                {9, 6 * size, false},
	} {
		f := NewFinder(partition(t, fmt.Sprintf("%s ; file %020d.index hex=%08x%08x%064x", log, 0, c.offset, c.position, 0)).Segments)
		if b, ok := f.AtOrAfter(14); ok != c.ok || ok && (b.BaseOffset != 14 || b.Position != 7*size) {
			t.Errorf("%s: %+v, %t", name, b, ok)
		}
		f.Close()
	}
}

func partition(t *testing.T, spec string) *logdir.Partition {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(logtest.FS(t, "broker 1\n"+spec)), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return slices.Collect(c.AllPartitions())[0]
}
