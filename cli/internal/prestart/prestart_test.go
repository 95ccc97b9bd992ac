package prestart

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/incident"
	"kafsck/internal/files/bundle"
	"kafsck/internal/files/rofs"
	"kafsck/internal/testing/fixture"
	"kafsck/internal/testing/logtest"
	"kafsck/internal/testing/rofstest"
	"kafsck/logdir"
)

func TestMain(m *testing.M) { os.Exit(fixture.Main(m)) }

var defaults = Options{MaxBytes: 2 << 30, Timeout: time.Hour}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// disk writes the log directory of broker 1.
func disk(t *testing.T, spec string) string {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, logtest.FS(t, "broker 1\n"+spec)))
	return filepath.Join(dir, "broker-1")
}

func run(t *testing.T, dir string, opt Options) *Result {
	t.Helper()
	r := Run(t.Context(), []string{dir}, opt)
	if len(r.Errors) > 0 {
		t.Fatal(r.Errors)
	}
	return r
}

func open(t *testing.T, paths ...string) *logdir.Case {
	t.Helper()
	opener := new(logdir.Opener)
	c, err := logdir.Discover(paths, logdir.Options{Opener: opener})
	must(t, err)
	t.Cleanup(func() {
		c.Close()
		opener.Close()
	})
	if len(c.Errors) > 0 {
		t.Fatal(c.Errors)
	}
	return c
}

func logBytes(t *testing.T, p *logdir.Partition) (all []byte) {
	for _, s := range p.Segments {
		if s.HasCurrentLog() {
			data, err := s.Log.ReadAll(1 << 30)
			must(t, err)
			all = append(all, data...)
		}
	}
	return all
}

// keptSizes checks that each kept end is the end of its log, and returns their sizes.
func keptSizes(t *testing.T, dir string) map[string]int {
	t.Helper()
	sizes := map[string]int{}
	for p := range open(t, dir).AllPartitions() {
		for _, end := range p.Prestart {
			kept := logBytes(t, end)
			if !bytes.HasSuffix(logBytes(t, p), kept) {
				t.Errorf("%s: the kept bytes are not the end of the log", p.Name())
			}
			sizes[p.Name()] += len(kept)
		}
	}
	return sizes
}

// carry copies the files of prestart to a later state of the same directory.
func carry(t *testing.T, r *Result, to string) {
	for _, k := range r.Kept {
		must(t, os.Link(k.File, filepath.Join(to, filepath.Base(k.File))))
	}
}

func lostRecords(t *testing.T, dir string, running ...int32) (held int64, losses []incident.Loss) {
	for p := range incident.Open(open(t, dir), incident.Options{Compare: true, Running: running}).Partitions(t.Context()) {
		if len(p.Errors) > 0 {
			t.Fatal(p.Errors)
		}
		for _, l := range p.Losses {
			if l.Counts() && len(l.Copies) > 0 {
				held += *l.DataRecords
			}
			if l.Counts() {
				losses = append(losses, l)
			}
		}
	}
	return held, losses
}

func TestRecordedStarts(t *testing.T) {
	for _, c := range []struct {
		recording, before, after string
		lost                     int64
		removed                  []string // the brokers whose files are no longer needed afterwards
	}{
		{"unclean-election", "stage-b", "stage-c", 100, nil},
		{"kraft39-unclean-election", "stage-b", "stage-c", 100, nil},
		{"zk-unclean-election", "stage-b", "stage-c", 140, nil},
		{"unclean-three-replicas", "stage-a", "stage-b", 80, nil},
		{"divergence", "stage-a", "stage-a2", 0, []string{"broker-1"}}, // an ordinary failover
		{"compaction", "stage1-clean", "stage2-killed", 0, []string{"broker-1", "broker-2", "broker-3"}},
		{"old-formats", "stage1-0.9.0.1", "stage2-0.10.2.2", 0, []string{"broker-4"}},
	} {
		t.Run(c.recording, func(t *testing.T) {
			top := t.TempDir()
			fixture.UnpackTo(t, c.recording+"/"+c.before, top)
			fixture.UnpackTo(t, c.recording+"/"+c.after, top)
			after := filepath.Join(top, c.recording, c.after)
			dirs, _ := filepath.Glob(filepath.Join(top, c.recording, c.before, "broker-*"))
			for _, dir := range dirs {
				carry(t, run(t, dir, defaults), filepath.Join(after, filepath.Base(dir)))
				keptSizes(t, dir)
				if again := run(t, dir, defaults); len(again.Kept)+len(again.Removed) > 0 {
					t.Errorf("%s: a crash loop gives %+v", dir, again)
				}
			}
			if held, _ := lostRecords(t, after); held != c.lost {
				t.Errorf("%d lost records are held, want %d", held, c.lost)
			}
			var removed []string
			for _, dir := range dirs {
				if name := filepath.Base(dir); len(run(t, filepath.Join(after, name), defaults).Removed) > 0 {
					removed = append(removed, name)
				}
			}
			if !slices.Equal(removed, c.removed) {
				t.Errorf("removed the files of %v, want %v", removed, c.removed)
			}
		})
	}
}

// busyLog has 200 batches of about 10 kB in two segments, written a second apart.
func busyLog(partition string) string {
	spec := "topic " + partition + "\n"
	for i := range 200 {
		if i%150 == 0 {
			spec += fmt.Sprintf("segment %d\n", i)
		}
		spec += fmt.Sprintf("batch size=10000 ts=%d\n", logtest.T0+int64(i)*1000)
	}
	return spec
}

func TestSpaceGoesToInternalTopicsAndThenEqually(t *testing.T) {
	dir := disk(t, busyLog("a-0")+busyLog("__transaction_state-0")+busyLog("z-0"))
	opt := defaults
	opt.MaxBytes = 4_000_000
	r := run(t, dir, opt)
	sizes := keptSizes(t, dir)
	const twoMinutes, batch = 1_200_000, 11_000
	isEqual := max(sizes["a-0"]-sizes["z-0"], sizes["z-0"]-sizes["a-0"]) <= 2*batch
	if sizes["__transaction_state-0"] < twoMinutes || sizes["a-0"] == 0 || !isEqual {
		t.Errorf("kept %v", sizes)
	}
	if size := r.Kept[0].Bytes; size > opt.MaxBytes/2 || size < opt.MaxBytes/2-10*batch {
		t.Errorf("the file has %d bytes", size)
	}
	if notes := open(t, dir).Notes; len(notes) != 1 || notes[0].Kind != logdir.NotePrestart {
		t.Errorf("what was left out is not named: %v", notes)
	}
}

// copyFrom copies the logs of a tree, whose other replicas have been out of sync since some time.
func copyFrom(t *testing.T, ctx context.Context, tree rofs.FS, outOfSyncMs int64, hangTime time.Duration) map[string]*logEnd {
	c, err := logdir.DiscoverFS(tree, "case", logdir.Options{})
	must(t, err)
	logs := map[string]*logEnd{}
	for p := range c.AllPartitions() {
		p.Segments[len(p.Segments)-1].Log.ModTime = time.UnixMilli(logtest.T0 + 200_000)
		logs[p.Name()] = newLogEnd(p, outOfSyncMs)
	}
	x := &copier{path: filepath.Join(t.TempDir(), "file"), header: bundle.Header{Prestart: true}, room: 1 << 30, hangTime: hangTime}
	defer x.discard()
	x.copyEnds(ctx, slices.Collect(maps.Values(logs)))
	return logs
}

func TestEndReachesBackFarEnough(t *testing.T) {
	for _, c := range []struct {
		name, spec      string
		outOfSyncMs     int64
		atLeast, atMost int64 // the first offset
	}{
		{"two minutes", busyLog("t-0"), allInSync, 1, 79},
		{"since another replica left the ISR", busyLog("t-0"), logtest.T0 + 130_000, 0, 10},
		{"everything above the high watermark", busyLog("t-0") + "hw 5", allInSync, 0, 5},
		{"a minimum for wrong timestamps", busyLog("t-0") + fmt.Sprintf("batch size=90000 ts=5 ; batch ts=%d", logtest.T0+900_000), allInSync, 1, 105},
		{"everything if the metadata cannot tell", busyLog("t-0"), notKnownMs, 0, 0},
		{"across damage and a tail of zeros", busyLog("t-0") + "damage batch=40 field=length set=7 ; tail zeros=300000", allInSync, 1, 79},
	} {
		l := copyFrom(t, t.Context(), rofs.FromFS(logtest.FS(t, "broker 1\n"+c.spec)), c.outOfSyncMs, time.Hour)["t-0"]
		if first := l.Segments[0].Base; first < c.atLeast || first > c.atMost || l.Last.End < 200 || l.LeftOut != "" {
			t.Errorf("%s: kept offsets %d to %d; %s", c.name, first, l.Last.End, l.LeftOut)
		}
	}
}

func TestHangingReadCostsOnlyItsLog(t *testing.T) {
	ctx, deadline := context.WithCancel(t.Context())
	tree := rofstest.Fault(rofs.FromFS(logtest.FS(t, "broker 1\n"+busyLog("t-0"))), func(op, name string, _, _ int64) error {
		if op == "read" && strings.HasSuffix(name, "00000.log") {
			deadline()
			<-t.Context().Done()
			return fs.ErrClosed
		}
		return nil
	})
	l := copyFrom(t, ctx, tree, notKnownMs, time.Hour)["t-0"]
	if len(l.Segments) != 1 || l.Segments[0].Base != 150 || l.LeftOut == "" {
		t.Errorf("got %+v", l.LogEnd)
	}
}

func TestLaterAnswers(t *testing.T) {
	const three = "topic t-0 ; segment 0 ; batch key=a ; batch key=b ; batch key=c ; epochs 0:0\n"
	for _, c := range []struct {
		name, before, after string
		maxBytes            int64
		want                string
	}{
		{"retention", three + "hw 3", "topic t-0 ; segment 3 ; batch ; epochs 0:3", 1 << 20, ""},
		{"compaction has removed a key and its tombstone", three + "hw 3", "topic t-0 ; segment 0 ; batch key=a ; batch base=9 key=d ; batch key=e ; epochs 0:0 ; cleaner 9", 1 << 20, ""},
		{"a failover that only one broker's logs show", three + "hw 2", "topic t-0 ; segment 0 ; batch key=a ; batch key=b ; batch epoch=1 ; epochs 0:0 1:2", 1 << 20, ""},
		{"committed records", three + "hw 3", "topic t-0 ; segment 0 ; batch key=a ; batch epoch=1 ; epochs 0:0 1:1", 1 << 20, "copy 1-3"},
		{"nothing was written after the truncation", three + "hw 3", "topic t-0 ; segment 0 ; batch key=a ; epochs 0:0", 1 << 20, "copy 1-3"},
		{"more was truncated than kept", busyLog("t-0") + "hw 200", "topic t-0 ; segment 0 ; batch ; batch epoch=1 ; epochs 0:0 1:1", 28_000, "trace 1-199 copy 199-200"},
	} {
		opt := defaults
		opt.MaxBytes = c.maxBytes
		after := disk(t, c.after)
		carry(t, run(t, disk(t, c.before), opt), after)
		var got []string
		_, losses := lostRecords(t, after, 1)
		for _, l := range losses {
			got = append(got, fmt.Sprintf("%s %d-%d", l.Basis, *l.From, *l.To))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestDamagedFileIsRefusedOrReadWithoutPanic(t *testing.T) {
	dir := disk(t, "topic t-0 ; segment 0 ; batch ; batch")
	file := run(t, dir, defaults).Kept[0].File
	good, err := os.ReadFile(file)
	must(t, err)
	for at := 0; at < len(good); at += 7 {
		bad := slices.Clone(good)
		bad[at] ^= 0x11
		must(t, os.WriteFile(file, bad, 0o600))
		opener := new(logdir.Opener)
		c, _ := logdir.Discover([]string{dir}, logdir.Options{Opener: opener})
		if isKept := len(c.LogDirs()[0].Partitions[0].Prestart) == 1; isKept == (len(c.Errors) > 0) {
			t.Errorf("byte %d: read %v, with errors %v", at, isKept, c.Errors)
		}
		c.Close()
		opener.Close()
	}
}

func TestRepairMakesNoChoice(t *testing.T) {
	const log = "topic t-0 id=AAAAAAAAAAAAAAAAAAAAAg ; segment 0 ; batch ; batch ; batch ; epochs 0:0\n"
	const badEpochs, badStarts = "file leader-epoch-checkpoint zeros=8\n", "file log-start-offset-checkpoint zeros=4\n"
	for _, c := range []struct{ name, spec, want string }{
		{"intact", log, ""},
		{"a torn batch is Kafka's to truncate", log + "torn bytes=5", ""},
		{"epochs", log + badEpochs, "leader-epoch-checkpoint"},
		{"epochs beside a torn batch", log + badEpochs + "torn bytes=5", "leader-epoch-checkpoint"},
		{"the start would then truncate intact batches", log + badEpochs + "damage batch=1 field=crc flip=1", ""},
		{"watermarks beside damage", "file replication-offset-checkpoint zeros=9\n" + log + "damage batch=1 field=crc flip=1", "replication-offset-checkpoint"},
		{"log starts", badStarts + log, "log-start-offset-checkpoint"},
		{"the epochs and the log prove the log start", badStarts + log + "epochs 0:2", "log-start-offset-checkpoint"},
		{"deleted records would reappear", badStarts + log + "batch epoch=1 ; epochs 1:3", ""},
		{"no file shows the log start", badStarts + log + badEpochs, ""},
	} {
		dir := disk(t, c.spec)
		before := logBytes(t, open(t, dir).LogDirs()[0].Partitions[0])
		opt := defaults
		opt.Repair = true
		r := Run(t.Context(), []string{dir}, opt)
		var got []string
		for _, file := range r.Repaired {
			got = append(got, filepath.Base(file))
		}
		if strings.Join(got, " ") != c.want || !bytes.Equal(before, logBytes(t, open(t, dir).LogDirs()[0].Partitions[0])) {
			t.Errorf("%s: repaired %v, want %q; %v", c.name, got, c.want, r.Errors)
		}
	}
}

func TestRepairKeepsDeletedRecordsDeleted(t *testing.T) {
	var dir *logdir.LogDir
	for p := range open(t, fixture.Unpack(t, "everyday")).AllPartitions() {
		dir = p.LogDir
	}
	checkpoints, err := filepath.Glob(filepath.Join(dir.HostPath, "*-offset-checkpoint"))
	must(t, err)
	for _, file := range checkpoints {
		must(t, os.WriteFile(file, make([]byte, 20), 0o644))
	}
	opt := defaults
	opt.Repair = true
	run(t, dir.HostPath, opt)
	if start, _ := open(t, dir.HostPath).LogDirs()[0].LogStarts.Lookup("purged", 0); start != 150 {
		t.Errorf("purged-0 starts at %d, want 150", start)
	}
}
