package prestart

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"kafsck/broker/clusterstate"
	"kafsck/format/bundle"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/lists"
	"kafsck/internal/logtest"
	"kafsck/logdir"
)

const (
	dayMs = 24 * 3_600_000
	// futureMs is after every recording.
	futureMs = 4_000_000_000_000
)

func at(ms int64) Options {
	return Options{Timeout: time.Hour, now: time.UnixMilli(ms), grade: gradeTruncations, Properties: []clusterstate.Properties{{}}}
}

func nightly(t *testing.T, dir string, opt Options) *Result {
	t.Helper()
	return nightlyOn(t, []string{dir}, opt)
}

func nightlyOn(t *testing.T, dirs []string, opt Options) *Result {
	t.Helper()
	r := new(Result)
	n := r.inspect(t.Context(), dirs)
	n.dirs[0].running = true
	r.removeFiles(t.Context(), n, opt)
	if len(r.Errors) > 0 {
		t.Fatal(r.Errors)
	}
	return r
}

func setLastRun(t *testing.T, dir string, ms int64) {
	err := os.Chtimes(filepath.Join(dir, "replication-offset-checkpoint"), time.Time{}, time.UnixMilli(ms))
	if !os.IsNotExist(err) {
		must(t, err)
	}
}

// filesIn returns the content of the files that match a pattern, by path.
func filesIn(dir, pattern string) map[string][]byte {
	files := map[string][]byte{}
	paths, _ := filepath.Glob(filepath.Join(dir, pattern))
	for _, path := range paths {
		files[path], _ = os.ReadFile(path) // the callers fail on an empty file
	}
	return files
}

// keptBatches returns the bytes that the indexes of a directory's files lead to.
func keptBatches(t *testing.T, dir string) (kept []byte) {
	for path, data := range filesIn(dir, "prestart-*.kafsck") {
		ends := bundle.ReadPrestartIndex(io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data))))
		if ends == nil {
			t.Fatalf("%s is damaged, want every finished file intact", path)
		}
		for _, l := range ends.Logs {
			for _, s := range l.Segments {
				for _, x := range s.Extents {
					kept = append(kept, data[x.At:x.At+x.Size]...)
				}
			}
		}
	}
	return kept
}

// killer takes a copy of prestart's files when it has been asked a number of times whether the run may go on.
type killer struct {
	context.Context
	dir   string
	mu    sync.Mutex
	calls int
	files map[string][]byte
}

func (k *killer) Err() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.calls == 0 {
		k.files = filesIn(k.dir, "*prestart-*")
	}
	k.calls--
	return k.Context.Err()
}

// reviewUntil leaves the files as a kill at some point would have. It reports whether the run got that far.
func reviewUntil(t *testing.T, dir string, opt Options, point int) (isKilled bool) {
	k := &killer{Context: t.Context(), dir: dir, calls: point}
	r := new(Result)
	r.removeFiles(k, r.inspect(t.Context(), []string{dir}), opt)
	if k.files != nil {
		putBack(t, dir, k.files)
	}
	return k.files != nil
}

func putBack(t *testing.T, dir string, files map[string][]byte) {
	for path := range filesIn(dir, "*prestart-*") {
		must(t, os.Remove(path))
	}
	for path, data := range files {
		must(t, os.WriteFile(path, data, 0o600))
	}
}

const sharedBatches = "segment 0 ; batch value=old ; batch value=shared ; "

// failover returns broker 1 after it has truncated the batch "tail". events lead to the election of broker 2.
func failover(t *testing.T, events func(*metadataLog), after string) string {
	m := newMetadataLog()
	m.create("t", 1, 2)
	before := disk(t, topicLine("t")+sharedBatches+"batch value=tail ; epochs 0:0 ; hw 2")
	m.writeTo(t, before)
	m.nowMs = second(100)
	events(m)
	m.start(1)
	m.change("t", logtest.TagISR, 1, 2)
	dir := disk(t, topicLine("t")+after)
	m.writeTo(t, dir)
	carry(t, run(t, before, defaults), dir)
	return dir
}

const (
	forkedLog  = sharedBatches + "batch epoch=1 ; epochs 0:0 1:2 ; hw 3"
	expiredLog = "segment 9 ; batch epoch=3 ; epochs 3:9 ; hw 10"
	// lateEpochLog was fetched from a leader that had compacted the offsets 2 to 8.
	lateEpochLog = sharedBatches + "batch base=9 epoch=1 ; epochs 0:0 1:9 ; hw 10 ; "
)

func cleanElection(m *metadataLog) { m.elect("t", 2, 2) }

func keptValues(t *testing.T, dir string) string {
	kept := keptBatches(t, dir)
	return strings.Join(lists.Filter([]string{"old", "shared", "tail"}, func(v string) bool { return bytes.Contains(kept, []byte(v)) }), " ")
}

func TestWhatStaysAndForHowLong(t *testing.T) {
	unclean := func(m *metadataLog) {
		m.change("t", logtest.TagISR, 1)
		m.elect("t", 2, 2)
	}
	begunShutdown := func(m *metadataLog) {
		m.elect("t", 2, 2)
		m.set(2, logtest.TagControlledShutdown, 1)
		m.elect("t", -1, 2)
		m.start(2)
		m.elect("t", 2, 2)
	}
	for _, c := range []struct {
		name                string
		events              func(*metadataLog)
		after, first, later string
	}{
		{"nothing was truncated", cleanElection, sharedBatches + "batch value=tail ; batch epoch=1 ; epochs 0:0 1:3", "", ""},
		{"a clean election", cleanElection, forkedLog, "shared tail", ""},
		{"retention hides whether it was truncated", cleanElection, expiredLog, "shared tail", ""},
		{"an unclean election", unclean, forkedLog, "shared tail", "shared tail"},
		{"compaction hides the fork", cleanElection, lateEpochLog + "cleaner 9", "shared tail", ""},
		{"the same after an unclean election", unclean, lateEpochLog + "cleaner 9", "old shared tail", "old shared tail"},
		{"the same before its own cleaner has run", unclean, lateEpochLog + "cleaner 1", "shared tail", "shared tail"},
		{"a shutdown that has only begun", begunShutdown, sharedBatches + "batch epoch=3 ; epochs 0:0 3:2", "shared tail", "shared tail"},
		{"the same after retention", begunShutdown, expiredLog, "old shared tail", "old shared tail"},
		{"the log is damaged before the fork", cleanElection, forkedLog + " ; damage batch=0 field=crc flip=1", "old shared tail", "old shared tail"},
	} {
		dir := failover(t, c.events, c.after)
		for i, ms := range []int64{0, 30*dayMs - 1, 30 * dayMs} {
			nightly(t, dir, at(futureMs+ms))
			if got, want := keptValues(t, dir), []string{c.first, c.first, c.later}[i]; got != want {
				t.Errorf("%s: after %d days the file has %q, want %q", c.name, ms/dayMs, got, want)
			}
		}
	}
}

func TestAWrongClockAtBootRemovesNothing(t *testing.T) {
	dir := failover(t, cleanElection, forkedLog)
	setLastRun(t, dir, second(200))
	for _, ms := range []int64{1, second(300), futureMs} {
		if r := run(t, dir, at(ms)); len(r.Removed) > 0 {
			t.Fatalf("at %v it removed %v, want the file kept", time.UnixMilli(ms), r.Removed)
		}
	}
}

func TestStrongerEvidenceOverridesAGrade(t *testing.T) {
	dir := failover(t, cleanElection, forkedLog)
	nightly(t, dir, at(futureMs))
	opt := at(futureMs + dayMs)
	opt.grade = func(context.Context, *logdir.Case, *logdir.PrestartFile, map[string]fork) map[string]grading {
		return map[string]grading{"t-0": {lost: &bundle.LostRange{From: 2, To: 3, Committed: true}}}
	}
	nightly(t, dir, opt)
	nightly(t, dir, at(futureMs+99*dayMs))
	if got := keptValues(t, dir); got != "shared tail" {
		t.Errorf("the file has %q, want the lost batch and the one before", got)
	}
}

func TestAKillDuringTheShrinking(t *testing.T) {
	dir := failover(t, cleanElection, forkedLog)
	original := filesIn(dir, "*prestart-*")
	unfinished := 0
	for point := 0; reviewUntil(t, dir, at(futureMs), point); point++ {
		unfinished += len(filesIn(dir, "*.partial"))
		nightly(t, dir, at(futureMs))
		names := lists.SortedKeys(filesIn(dir, "*prestart-*"))
		if got := keptValues(t, dir); got != "shared tail" || !slices.Equal(names, lists.SortedKeys(original)) {
			t.Fatalf("after a kill at point %d, %v have %q, want only the shrunk file under its name", point, names, got)
		}
		putBack(t, dir, original)
	}
	if unfinished == 0 {
		t.Error("no kill came while the new file was written, want some")
	}
}

func TestAGradeOutlivesTheMetadata(t *testing.T) {
	top := t.TempDir()
	fixture.UnpackTo(t, "divergence/stage-a/broker-1", top)
	fixture.UnpackTo(t, "divergence/stage-a2", top)
	after := filepath.Join(top, "divergence/stage-a2")
	dir := filepath.Join(after, "broker-1")
	carry(t, run(t, filepath.Join(top, "divergence/stage-a/broker-1"), defaults), dir)
	if r := nightly(t, dir, at(futureMs)); len(r.Shrunk) != 1 {
		t.Fatalf("got %+v, want the file shrunk", r)
	}
	for path := range filesIn(after, "*/"+logdir.MetadataDir) {
		must(t, os.RemoveAll(path))
	}
	if held, _ := lostRecords(t, after); held > 0 {
		t.Errorf("%d records may be lost, want none", held)
	}
	if r := nightly(t, dir, at(futureMs+30*dayMs)); len(r.Removed) != 0 || len(r.spare) != 1 {
		t.Errorf("after 30 days: %+v, want a spare file, because nothing shows the topic's retention", r)
	}
}

// The verdict compares with the leader's log, and so knows of truncations that the broker's own log does not show.
func TestShrinkingChangesNoLoss(t *testing.T) {
	lossesIn := func(top string) (list []string) {
		for p := range incident.Open(open(t, top), incident.Options{Compare: true}).Partitions(t.Context()) {
			for _, l := range lists.Filter(p.Losses, func(l model.Loss) bool { return l.From != nil && l.To != nil }) {
				list = append(list, fmt.Sprintln(p.Name, *l.From, *l.To, l.Basis, l.Committed))
			}
		}
		return list
	}
	check := func(top string, nodes ...[]string) {
		want := lossesIn(top)
		shrunk := 0
		for _, dirs := range nodes {
			shrunk += len(nightlyOn(t, dirs, at(futureMs)).Shrunk)
		}
		if got := lossesIn(top); shrunk == 0 || len(want) == 0 || !slices.Equal(got, want) {
			t.Errorf("%s: after %d files were shrunk, the losses are %v, want %v", top, shrunk, got, want)
		}
	}
	top := t.TempDir()
	unpack := func(stage, pattern string) (string, []string) {
		fixture.UnpackTo(t, stage, top)
		dirs, _ := filepath.Glob(filepath.Join(top, stage, pattern))
		return filepath.Join(top, stage), dirs
	}
	for _, stage := range []string{"truncated", "expired", "alone", "cut-shutdown", "single"} {
		disks, brokers := unpack("unflushed/"+stage+"/disks", "broker-*")
		check(disks, slices.Collect(slices.Chunk(brokers, 1))...)
	}
	_, stopped := unpack("ordinary-kraft/rolling/nodes/broker-2", "d?")
	nodes, started := unpack("ordinary-kraft/rolled/nodes", "broker-2/d?")
	carry(t, Run(t.Context(), stopped, defaults), started[0])
	check(nodes, started)
}

func TestAWatermarkAboveTheEndOutlivesLaterStarts(t *testing.T) {
	const empty = "topic t-0 ; segment 0 ; "
	const two = empty + "batch ; batch ; "
	for _, c := range []struct {
		name, before, after string
		end                 int64
		stays               bool
	}{
		{"fetched again", two, two + "batch records=3 ; epochs 0:0", 2, false},
		{"fetched in part", two, two + "batch ; epochs 0:0", 2, true},
		{"other records", two, two + "batch records=9 epoch=1 ; epochs 0:0 1:2", 2, true},
		{"other records in the same epoch", two, two + fmt.Sprintf("batch records=9 ts=%d ; epochs 0:0", second(900)), 2, true},
		{"retention", two, "topic t-0 ; " + expiredLog, 2, true},
		{"an emptied log", empty, empty + "batch records=9 epoch=1 ; epochs 1:0", 0, true},
		{"an emptied log, fetched again", empty, empty + "batch records=5 ; epochs 0:0", 0, false},
	} {
		before := disk(t, c.before+"epochs 0:0 ; hw 5")
		setLastRun(t, before, second(100))
		r := run(t, before, defaults)
		if want := []ShortLog{{"t-0", c.end, 5}}; !slices.Equal(r.Short, want) || len(r.Kept) != 1 {
			t.Fatalf("%s: got %+v, want one file and %v", c.name, r, want)
		}
		if again := run(t, before, defaults); len(again.Kept)+len(again.Removed) > 0 {
			t.Errorf("%s: a crash loop gives %+v, want no change", c.name, again)
		}
		dir := disk(t, c.after)
		carry(t, r, dir)
		nightly(t, dir, at(futureMs))
		left := nightly(t, dir, at(futureMs+99*dayMs)).Earlier
		if hasProof := len(left) == 1 && readEarlier(left[0]).ends.Logs[0].EndsBelowWatermark(); hasProof != c.stays {
			t.Errorf("%s: the proof stays: %v, want %v", c.name, hasProof, c.stays)
		}
	}
}
