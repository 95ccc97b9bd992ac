package prestart

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"kafsck/broker/clusterstate"
	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/logtest"
)

func TestOnlyTheDeletedSegmentsOfATruncationAreKept(t *testing.T) {
	const gone = "suffix=.deleted ; batch value=gone epoch=0 ; "
	for _, c := range []struct {
		name, log string
		copies    int
	}{
		{"beyond the end", "segment 0 ; batch ; segment 5 " + gone + "epochs 0:0", 1},
		{"replaced since", "segment 0 ; batch ; batch epoch=1 records=9 ; segment 5 " + gone + "segment 10 ; epochs 0:0 1:1", 1},
		{"two truncations", "segment 0 ; batch ; segment 5 suffix=.deleted ; batch value=gone epoch=2 ; segment 7 " + gone + "epochs 0:0", 2},
		{"retention", "segment 0 " + gone + "segment 1 ; batch ; epochs 0:1", 0},
		{"the cleaner, before its checkpoint", "segment 0 ; batch ; segment 1 " + gone + "segment 2 ; batch ; epochs 0:0", 0},
	} {
		dir := disk(t, "topic t-0\n"+c.log)
		run(t, dir, defaults)
		if r := run(t, dir, defaults); len(r.Kept) > 0 || !r.IsComplete() {
			t.Errorf("%s: the second run has %+v, want nothing new", c.name, r)
		}
		if got := bytes.Count(keptBatches(t, dir), []byte("gone")); got != c.copies {
			t.Errorf("%s: the files have %d such batches, want %d", c.name, got, c.copies)
		}
	}
}

func TestKeptDeletedSegmentsAreGradedLikeAnyTruncation(t *testing.T) {
	for isrBefore, wantLost := range map[int32]int64{1: 1, 2: 0} {
		m := newMetadataLog()
		m.create("t", 1, 2)
		m.change("t", logtest.TagISR, lists.Distinct([]int32{1, isrBefore})...)
		m.nowMs = second(100)
		m.elect("t", 2, 2)
		m.change("t", logtest.TagISR, 1, 2)
		m.elect("t", 1, 1, 2)
		dir := disk(t, topicLine("t")+sharedBatches+"batch epoch=1 records=3 ; segment 3 suffix=.deleted ; batch value=tail epoch=0 ; epochs 0:0 1:2 2:5")
		m.writeTo(t, dir)
		run(t, dir, defaults)
		for path := range filesIn(dir, "t-0/*.deleted") {
			must(t, os.Remove(path))
		}
		m.start(1)
		m.writeTo(t, dir)
		nightly(t, dir, at(futureMs))
		if held, _ := lostRecords(t, dir, 1); held != wantLost {
			t.Errorf("with broker %d in the ISR, %d records are lost, want %d", isrBefore, held, wantLost)
		}
		nightly(t, dir, at(futureMs+30*dayMs))
		if isKept := keptValues(t, dir) != ""; isKept != (wantLost > 0) {
			t.Errorf("with broker %d in the ISR, the batch is kept after 30 days: %v", isrBefore, isKept)
		}
	}
}

func withSettings(opt Options, values map[string]string) Options {
	opt.Properties = nil
	if values != nil {
		opt.Properties = []clusterstate.Properties{{Values: values}}
	}
	return opt
}

func TestATailStaysAsLongAsItsTopicWouldHaveIt(t *testing.T) {
	for _, c := range []struct {
		name     string
		settings map[string]string
		after    string
		days     int64
		stays    bool
	}{
		{"no retention", map[string]string{"log.retention.ms": "-1"}, forkedLog, 900, true},
		{"only compaction", map[string]string{"log.cleanup.policy": "compact"}, forkedLog, 900, true},
		{"within a long retention", map[string]string{"log.retention.hours": "2400"}, forkedLog, 99, true},
		{"after it", map[string]string{"log.retention.hours": "2400"}, forkedLog, 100, false},
		{"unknown settings", nil, forkedLog, 900, true},
		{"the log has deleted newer records", nil, expiredLog, 30, false},
	} {
		dir := failover(t, cleanElection, c.after)
		nightly(t, dir, withSettings(at(futureMs), c.settings))
		nightly(t, dir, withSettings(at(futureMs+c.days*dayMs), c.settings))
		if stays := keptValues(t, dir) != ""; stays != c.stays {
			t.Errorf("%s: the tail stays: %v, want %v", c.name, stays, c.stays)
		}
	}
}

// twoTails returns a broker with two files of failovers in a topic whose retention is unknown, the older one first.
func twoTails(t *testing.T) (dir string, files []string, size int64) {
	dir = failover(t, cleanElection, forkedLog)
	for i := range int64(2) {
		r := nightly(t, dir, withSettings(at(futureMs+i*dayMs), nil))
		files = lists.AppendNew(files, r.Shrunk...)
		if i == 0 {
			for path := range filesIn(failover(t, cleanElection, forkedLog), "prestart-*") {
				must(t, os.Rename(path, filepath.Join(dir, filepath.Base(path))))
			}
		}
	}
	for _, data := range filesIn(dir, "prestart-*") {
		size += int64(len(data))
	}
	return dir, files, size
}

func TestTheOldestTailGoesOnlyWhenRoomIsShort(t *testing.T) {
	dir, files, size := twoTails(t)
	for _, c := range []struct{ days, limit, removed int64 }{{29, 1, 0}, {40, size, 0}, {40, size - 2, 1}} {
		opt := withSettings(at(futureMs+c.days*dayMs), nil)
		opt.MaxBytes = &c.limit
		if r := nightly(t, dir, opt); int64(r.Evicted) != c.removed || (c.removed > 0 && r.Removed[0] != files[0]) {
			t.Errorf("after %d days and with %d of %d bytes: %+v, want %d removed", c.days, c.limit, size, r, c.removed)
		}
	}
}

func TestOldTailsMakeRoomForAStart(t *testing.T) {
	dir, _, size := twoTails(t)
	setLastRun(t, dir, futureMs+40*dayMs)
	opt := withSettings(at(futureMs+40*dayMs), nil)
	opt.MaxBytes = new(size + 2*bytesPerFile + 500)
	if r := run(t, dir, opt); r.Evicted == 0 {
		t.Errorf("got %+v, want an old tail removed", r)
	}
}

func TestAnEndThatWasNotKeptIsInTheNextVerdict(t *testing.T) {
	before := disk(t, "topic t-0\n"+sharedBatches+"batch value=tail ; epochs 0:0 ; hw 2")
	opt := defaults
	opt.MaxBytes = new(int64(0))
	for range 2 {
		if r := Run(t.Context(), []string{before}, opt); r.IsComplete() {
			t.Fatalf("got %+v, want it incomplete", r)
		}
	}
	if files, notes := filesIn(before, "prestart-*"), open(t, before).Notes; len(files) != 1 || len(notes) != 1 {
		t.Fatalf("got %d files and the notes %v, want one of each", len(files), notes)
	}
	for after, wantWarning := range map[string]bool{forkedLog: true, sharedBatches + "batch value=tail ; batch ; epochs 0:0": false} {
		dir := disk(t, "topic t-0\n"+after)
		for path := range filesIn(before, "prestart-*") {
			must(t, os.Link(path, filepath.Join(dir, filepath.Base(path))))
		}
		nightly(t, dir, at(futureMs))
		if got := warnsOfFile(t, dir); got != wantWarning {
			t.Errorf("%s: warns of the file: %v, want %v", after, got, wantWarning)
		}
	}
}

func warnsOfFile(t *testing.T, dir string) bool {
	_, found := lists.Find(incident.Open(open(t, dir), incident.Options{Files: true}).Findings(), func(f finding.Finding) bool {
		return f.Code == finding.PrestartFileStays && f.Severity == finding.Warning
	})
	return found
}

func TestARecoveryPointStandsInForTheHighWatermarkOfAnOnlyReplica(t *testing.T) {
	for point, wantLosses := range map[string]int{"2": 0, "5": 1} {
		m := newMetadataLog()
		m.create("t", 1)
		dir := disk(t, topicLine("t")+sharedBatches+"epochs 0:0")
		m.writeTo(t, dir)
		points := filepath.Join(dir, "recovery-point-offset-checkpoint")
		must(t, os.WriteFile(points, []byte("0\n1\nt 0 "+point+"\n"), 0o644))
		must(t, os.WriteFile(filepath.Join(dir, ".kafka_cleanshutdown"), nil, 0o644))
		run(t, dir, defaults)
		must(t, os.Remove(points))
		_, losses := lostRecords(t, dir)
		if len(losses) != wantLosses || (wantLosses > 0 && losses[0].Committed != commitment.Unknown) {
			t.Errorf("with the recovery point %s: %+v, want %d possible losses", point, losses, wantLosses)
		}
	}
}

func TestTheHighWatermarkOfAnOnlyReplicaIsKeptAfterACleanStop(t *testing.T) {
	for watermark, wantFiles := range map[string]int{"2": 0, "5": 1} {
		m := newMetadataLog()
		m.create("t", 1)
		dir := disk(t, topicLine("t")+sharedBatches+"epochs 0:0 ; hw "+watermark)
		m.writeTo(t, dir)
		must(t, os.WriteFile(filepath.Join(dir, ".kafka_cleanshutdown"), nil, 0o644))
		if r := run(t, dir, defaults); len(r.Kept) != wantFiles || len(r.Short) != wantFiles {
			t.Errorf("with the high watermark %s: %+v, want %d files", watermark, r, wantFiles)
		}
	}
}
