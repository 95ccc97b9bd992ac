package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"kafsck/batch"
	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/cmd/kafsck-restore/match"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/repair/plan"
)

// openExport reads an export as kafsck-restore does.
func openExport(t *testing.T, path string) *lostfile.Export {
	t.Helper()
	e, err := lostfile.Open(context.Background(), path, func() {})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Close)
	return e
}

func exportLostTo(t *testing.T, name string, args ...string) (*lostfile.Export, string) {
	t.Helper()
	path := t.TempDir() + "/" + name
	code, out, errs := kafsck(append([]string{"export", "--lost", "--out", path}, args...)...)
	if code > 2 {
		t.Fatalf("exit code %d: %s", code, errs)
	}
	return openExport(t, path), out
}

func recordsByPartition(t *testing.T, e *lostfile.Export) map[string][]lostfile.Record {
	all := map[string][]lostfile.Record{}
	for _, p := range e.Partitions {
		for r, err := range p.Records() {
			if err != nil {
				t.Fatal(err)
			}
			one := *r
			one.Body = slices.Clone(r.Body)
			all[p.Name()] = append(all[p.Name()], one)
		}
	}
	return all
}

func TestEveryFormOfExportLeadsToTheSameRestore(t *testing.T) {
	stage := filepath.Join(fixture.Unpack(t, "unclean-election"), "stage-b")
	want, _ := exportLostTo(t, "lost.jsonl", stage)
	for _, name := range []string{"lost.parquet", "lost/"} {
		got, _ := exportLostTo(t, name, stage)
		if diff := cmp.Diff(recordsByPartition(t, want), recordsByPartition(t, got)); diff != "" || got.ClusterID == "" || !slices.Equal(got.ConfirmWith, []string{stage}) {
			t.Errorf("%s: cluster %q, confirmed with %q\n%s", name, got.ClusterID, got.ConfirmWith, diff)
		}
		i := slices.IndexFunc(got.Partitions, func(p *lostfile.Partition) bool { return p.Count > 0 })
		if r := got.Partitions[i].Described.Ranges; len(r) != 1 || *r[0].Records != 100 || r[0].Saved != receipt.SavedAll || r[0].Election == nil {
			t.Errorf("%s: %+v", name, r)
		}
	}
	part, out := exportLostTo(t, "part.jsonl", "--offsets", "..120", stage)
	if saved := part.Partitions[0].Described.Ranges[0].Saved; saved != receipt.SavedPart || strings.Contains(out, "Start ") {
		t.Errorf("a filtered export counts as %q:\n%s", saved, out)
	}
}

func TestReleasedExportsCanBeRestored(t *testing.T) {
	for _, release := range []string{"release", "release-970dd7e"} {
		dir := fixture.Unpack(t, release)
		lines, parquet := recordsByPartition(t, openExport(t, dir+"/lost.jsonl")), recordsByPartition(t, openExport(t, dir+"/lost.parquet"))
		if diff := cmp.Diff(lines, parquet); diff != "" || len(lines) == 0 {
			t.Errorf("%s: %d partitions\n%s", release, len(lines), diff)
		}
	}
}

// TestAnInterruptedPutBackIsFinished decides against the log that a real broker had after PutBack
// had sent the first 331 of 3,000 lost updates of 100 keys.
func TestAnInterruptedPutBackIsFinished(t *testing.T) {
	dir := fixture.Unpack(t, "recovery-compacted")
	lost, _ := exportLostTo(t, "lost.jsonl", filepath.Join(dir, "incident"))
	p := lost.Partitions[slices.IndexFunc(lost.Partitions, func(p *lostfile.Partition) bool { return p.Count > 0 })]
	decision, err := match.Load(p.Records(), p.Count, match.Options{Compacted: true, Writer: 1 << 52, Rewriter: 1<<52 + 1})
	if err != nil {
		t.Fatal(err)
	}
	_, out, _ := kafsck("export", "--partition", p.Name(), filepath.Join(dir, "fresh2"))
	for r, err := range export.ReadJSONL(strings.NewReader(out)) {
		if err != nil {
			t.Fatal(err)
		}
		decision.Observe(&match.Live{Offset: r.Offset, Timestamp: r.Timestamp, ProducerID: r.ProducerID, Epoch: r.LeaderEpoch, Sequence: r.Sequence,
			ProducerEpoch: r.ProducerEpoch, AppendTime: r.TimestampType == batch.LogAppendTime, Body: lostfile.AppendBody(nil, r.Key, r.Value, r.Headers)})
	}
	decision.Decide()
	got := map[receipt.Outcome]int{}
	for i := range decision.Len() {
		outcome, _ := decision.Outcome(i)
		got[outcome]++
	}
	if diff := cmp.Diff(map[receipt.Outcome]int{receipt.Present: 331, receipt.Missing: 100, receipt.Replaced: 2569}, got); diff != "" {
		t.Error(diff)
	}
}

func TestExportHasTheStartOfATransactionWhoseMarkerIsLost(t *testing.T) {
	const shared = `
topic t-0 ; segment 0
batch base=0 records=2 epoch=1 pid=7 pepoch=0 seq=0 txn
batch base=2 records=1 epoch=1
`
	const old = "broker 1" + shared + `batch base=3 records=1 epoch=1 pid=7 pepoch=0 seq=2 txn
marker base=4 commit pid=7 pepoch=0 epoch=1
batch base=5 records=1 epoch=1 pid=7 pepoch=0 seq=3 txn
marker base=6 commit pid=7 pepoch=0 epoch=1
`
	for after, want := range map[string][]int64{
		"batch base=3 records=1 epoch=2":             {0, 1, 3, 5},
		"marker base=3 abort pid=7 pepoch=1 epoch=2": {0, 1, 3, 5},
		// The producer has another transaction open where a lost one began.
		"batch base=3 records=1 epoch=2 value=new\nmarker base=4 commit pid=7 pepoch=1 epoch=2\nbatch base=5 records=1 epoch=2 value=newer pid=7 pepoch=1 seq=0 txn": {3, 5},
	} {
		lost, _ := exportLostTo(t, "lost.jsonl", "--leader", "t-0=2", logtest.Dir(t, old+"broker 2"+shared+after))
		var got []int64
		for _, r := range recordsByPartition(t, lost)["t-0"] {
			if !r.Control {
				got = append(got, r.Offset)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("after %q: offsets %v, want %v", after, got, want)
		}
	}
	aborted := strings.Replace(old, "base=4 commit", "base=4 abort", 1)
	for marker, warns := range map[string]bool{"commit": true, "abort": false} {
		lost, out := exportLostTo(t, "lost.jsonl", "--leader", "t-0=2", logtest.Dir(t, aborted+"broker 2"+shared+"marker base=3 "+marker+" pid=7 pepoch=1 epoch=2"))
		if strings.Contains(out, "WARNING") != warns || recordsByPartition(t, lost)["t-0"][0].Offset != 3 {
			t.Errorf("a lost ABORT, and then %s:\n%s", marker, out)
		}
	}
}

// The restore reads plans with types of its own, so that it does not depend on the planner.
func TestAPlanIsReadAsItWasWritten(t *testing.T) {
	comparePlan(t, fixture.Unpack(t, "pipelines/dead-disk"))
	comparePlan(t, fixture.Unpack(t, "drills/commit-in-one-partition"))
}

func comparePlan(t *testing.T, copies string) {
	file := filepath.Join(t.TempDir(), "plan.json")
	kafsck("repair", "plan", "--stopped", "--out", file, copies)
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := plan.Decode(data)
	if err != nil {
		t.Fatal(err)
	}
	var want, got []string
	for _, r := range plan.AfterCrash.Resets {
		want = append(want, fmt.Sprint(r.Topic, r.Partition, r.Group, r.Offset))
	}
	for _, x := range plan.AfterCrash.Transactions {
		if !x.Committed() {
			want = append(want, fmt.Sprint(x.Topic, x.Partition, x.First))
		}
	}
	e, err := lostfile.OpenPlan(file)
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	for _, x := range plan.AfterCrash.Unextended {
		for _, end := range plan.AfterCrash.Ends {
			if end.Partition == x.Partition {
				t.Errorf("got %+v, want no end while broker %d may lead with less", end, x.Broker)
			}
		}
	}
	if len(plan.AfterCrash.Unextended) == 0 && len(e.CrashEnds) != plan.AfterCrash.Partitions {
		t.Errorf("got the ends of %d partitions, want %d", len(e.CrashEnds), plan.AfterCrash.Partitions)
	}
	for _, r := range e.Readers {
		got = append(got, fmt.Sprint(r.Topic, r.Partition, r.Group, r.Fork))
	}
	for _, x := range e.Aborts {
		got = append(got, fmt.Sprint(x.Topic, x.Partition, x.First))
	}
	slices.Sort(want)
	slices.Sort(got)
	if t.Log(want); len(want) == 0 || !slices.Equal(got, want) || e.ClusterID == "" {
		t.Errorf("got %q of cluster %q, want %q", got, e.ClusterID, want)
	}
}

func TestUnprovedExportHasOnlyItsTransactionAndIsHeldBack(t *testing.T) {
	// The producer has gone on in a new epoch, so its ABORT says nothing about the offsets 0, 1 and 3.
	dir := logtest.Dir(t, `broker 1
topic t-0 ; segment 0
batch base=0 records=2 epoch=1 pid=7 pepoch=0 seq=0 txn
batch base=2 records=1 epoch=1
batch base=3 records=1 epoch=1 pid=7 pepoch=0 seq=2 txn
batch base=4 records=1 epoch=2 pid=7 pepoch=2 seq=0 txn
marker base=5 abort pid=7 pepoch=2 epoch=2`)
	unproved, _ := exportLostTo(t, "unproved.jsonl", "--grade", "unproved", dir)
	var got []int64
	for _, r := range recordsByPartition(t, unproved)["t-0"] {
		got = append(got, r.Offset)
		if !r.MayBeDeleted {
			t.Errorf("offset %d would be sent without --send", r.Offset)
		}
	}
	if want := []int64{0, 1, 3}; !slices.Equal(got, want) {
		t.Errorf("got the offsets %v, want %v", got, want)
	}
}
