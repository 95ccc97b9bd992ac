package prestart

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/logdir"
	"kafsck/repair/apply"
)

func TestMain(m *testing.M) { os.Exit(fixture.Main(m)) }

var defaults = Options{Timeout: time.Hour}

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

func lostRecords(t *testing.T, dir string, running ...int32) (held int64, losses []model.Loss) {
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
		{"divergence", "stage-a", "stage-a2", 0, nil}, // an ordinary failover, whose truncated batches stay
		// Without metadata, nothing can be proved once the cleaner has removed the last kept batch.
		{"compaction", "stage1-clean", "stage2-killed", 0, []string{"broker-3"}},
		{"old-formats", "stage1-0.9.0.1", "stage2-0.10.2.2", 0, nil},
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

// Each stage stands for the disks before a start, and the last one for those of the nightly run.
func TestOrdinaryLifeLeavesOnlyTheTailOfACompactedTopic(t *testing.T) {
	top := t.TempDir()
	dirsAt := func(stage string) []string {
		node := "ordinary-kraft/" + stage + "/nodes/broker-1"
		fixture.UnpackTo(t, node, top)
		return []string{filepath.Join(top, node, "d0"), filepath.Join(top, node, "d1")}
	}
	last := dirsAt("restarted")
	kept := 0
	for _, stage := range []string{"rolling", "killed", "stalled", "reassigned"} {
		r := Run(t.Context(), dirsAt(stage), defaults)
		carry(t, r, last[0])
		kept += len(r.Kept)
	}
	first := nightlyOn(t, last, at(futureMs))
	r := nightlyOn(t, last, at(futureMs+30*dayMs))
	if len(first.Removed)+len(r.Removed) < kept-1 || len(r.Earlier) != 1 || len(r.spare) != 1 {
		t.Fatalf("of %d files, %v stay after 30 days, want one that may make room", kept, r.Earlier)
	}
	if logs := r.spare[0].ends.Logs; len(logs) != 1 || logs[0].Partition != "state-0" {
		t.Errorf("it has %d logs, the first of which is %+v; want only state-0", len(logs), logs[0])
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
		opt.MaxBytes = &c.maxBytes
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

func TestDamageCostsOnlyItsOwnPiece(t *testing.T) {
	dir := disk(t, "topic a-0 ; segment 0 ; batch value=first ; topic b-0 ; segment 0 ; batch value=second")
	file := run(t, dir, defaults).Kept[0].File
	good, err := os.ReadFile(file)
	must(t, err)
	check := func(bad []byte) {
		must(t, os.WriteFile(file, bad, 0o600))
		for p := range open(t, dir).AllPartitions() {
			batch := logBytes(t, p)
			isRead := len(p.Prestart) == 1 && bytes.Equal(logBytes(t, p.Prestart[0]), batch)
			if isRead != bytes.Contains(bad, batch) {
				t.Fatalf("%s is read: %v, from %x", p.Name(), isRead, bad)
			}
		}
	}
	for at := 0; at < len(good); at += 7 {
		bad := slices.Clone(good)
		bad[at] ^= 0x11
		check(bad)
		check(good[:at])
	}
	if r := run(t, dir, defaults); len(r.Removed) > 0 || len(r.Kept) != 1 {
		t.Errorf("beside a damaged file: %+v", r)
	}
}

func TestEachDirectoryIsRepairedAndUndoneAlone(t *testing.T) {
	const badWatermarks = "file replication-offset-checkpoint zeros=9\n"
	const log = " id=AAAAAAAAAAAAAAAAAAAAAg ; segment 0 ; batch ; batch epoch=1 ; epochs "
	top := t.TempDir()
	must(t, os.CopyFS(top, logtest.FS(t, "broker 1 dir=d0/kafka\n"+badWatermarks+"topic t-0"+log+"0:0 1:1\n"+
		"broker 1 dir=d1/kafka\n"+badWatermarks+"topic t-1"+log+"0:0 1:1\n"+
		"broker 1 dir=d2/kafka ; file log-start-offset-checkpoint zeros=4 ; topic t-2"+log+"1:1")))
	dirs, _ := filepath.Glob(filepath.Join(top, "*", "kafka"))
	opt := defaults
	opt.Repair = true
	r := Run(t.Context(), dirs, opt)
	if len(r.Repaired) != 2 || len(r.Errors) != 1 || !errors.Is(r.Errors[0].Err, errLeftToOperator) {
		t.Fatalf("repaired %v, with errors %v", r.Repaired, r.Errors)
	}
	must(t, os.RemoveAll(filepath.Dir(dirs[1])))
	if undone, err := apply.Undo(t.Context(), dirs[0]); err != nil || undone.Files != 1 {
		t.Errorf("after the other disk has failed: %+v, %v", undone, err)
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

func TestRepairBesideAPreallocatedSegment(t *testing.T) {
	dir := disk(t, "topic t-0 id=AAAAAAAAAAAAAAAAAAAAAg ; segment 0 ; batch ; file leader-epoch-checkpoint zeros=8")
	must(t, os.Truncate(filepath.Join(dir, "t-0", logtest.LogName(0)), 4<<20))
	opt := defaults
	opt.Repair = true
	for _, want := range []int{1, 0} {
		if r := run(t, dir, opt); len(r.Repaired) != want {
			t.Errorf("repaired %v, want %d files", r.Repaired, want)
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

func TestFilesBelongToTheOwnerOfTheSegments(t *testing.T) {
	const user = 1234
	before := disk(t, "topic t-0 ; segment 0 ; batch ; batch ; hw 2")
	if os.Chown(filepath.Join(before, "t-0", logtest.LogName(0)), user, user) != nil {
		t.Skip("it needs root")
	}
	if run(t, before, defaults); open(t, before).LogDirs()[0].PrestartFiles[0].Owner.UID != user {
		t.Error("the file belongs to another user")
	}
}
