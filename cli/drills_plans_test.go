package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/cli/repairrun"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/repair/plan"
)

// Broker 8 is down and damaged. Broker 7 runs, and the plan offers it batches that need confirmation.
func TestRepairOfOneBrokerDoesNotStopAnother(t *testing.T) {
	t.Parallel()
	dir := drillWithout(t, "unreadable-and-running")
	shellIn(t, filepath.Dir(dir), "kafsck export --lost --out lost.jsonl "+filepath.Base(dir))
	_, out, _ := shellIn(t, filepath.Dir(dir), "kafsck repair plan --json --quick --saved lost.jsonl --out plan.json "+filepath.Base(dir))
	if !strings.Contains(out, `"take-from-sibling"`) {
		t.Fatal("the plan has no action on broker 7")
	}
	steps := printedSteps(t, out)
	i := slices.IndexFunc(steps, func(s printedStep) bool { return s.Kind == "repair" })
	if i < 0 || !slices.Equal(steps[i].Brokers, []int{8}) || strings.Contains(steps[i].Command, "take-from-sibling") {
		t.Errorf("the steps are %v", steps)
	}
}

// The coordinator has lost only its own abort, and repeats it. An abort by hand would then fail.
func TestNoAbortOfTransactionThatCoordinatorEnds(t *testing.T) {
	t.Parallel()
	kinds := followToStart(t, drillWithout(t, "election-and-abort"), "repair plan --rebuild-metadata --controller 9 --kafka 3.9 --out plan.json")
	if !slices.Contains(kinds, "start") || slices.Contains(kinds, "abort") {
		t.Errorf("the steps are %v", kinds)
	}
}

// The plan truncates a pipeline's output, which the first export has saved.
func TestSecondExportDoesNotRewindPipeline(t *testing.T) {
	t.Parallel()
	dir := drillWithout(t, "pipeline-and-two-exports")
	run := func(command string) string {
		_, out, _ := shellIn(t, filepath.Dir(dir), "kafsck "+strings.ReplaceAll(command, "DIR", filepath.Base(dir)))
		return out
	}
	run("export --lost --stopped --out lost.jsonl DIR")
	run("repair plan --stopped --saved lost.jsonl --out plan.json DIR")
	run("repair apply plan.json --in-place --confirm truncate")
	const export = "export --lost --stopped --leader mirror-0=1 --leader mirror-1=1 --leader orders-0=1 --leader orders-1=1 --leader orders-2=1 "
	if out := run(export + "DIR"); !strings.Contains(out, `"rewinds":[{`) {
		t.Fatal("the logs alone do not call for a rewind")
	}
	if out := run(export + "--applied plan.json DIR"); !strings.Contains(out, `"rewinds":[],"duplicates":0`) {
		t.Error("the pipeline is moved back although the first export has its output")
	}
	run("repair plan --stopped --saved lost.jsonl --out later.json --partition ledger-1 DIR") // it truncates nothing
	if out := run(export + "--applied later.json DIR"); !strings.Contains(out, `"rewinds":[{`) {
		t.Error("the rewinds are dropped although this export replaces the first one")
	}
}

// Broker 8 cannot read offsets 96 to 251 of orders-1, and its log leaves the leader's history at 188.
func TestTruncationFindsForkInsideDamage(t *testing.T) {
	t.Parallel()
	dir := drillWithout(t, "fork-in-damage")
	shellIn(t, dir, "kafsck repair plan --partition orders-1 --out ../plan.json .")
	shellIn(t, dir, "kafsck repair apply ../plan.json --in-place --confirm truncate")
	if code, out, _ := kafsck("check", filepath.Join(dir, "broker-8/d1/orders-1")); code != 0 {
		t.Errorf("the repaired replica is still damaged:\n%s", out)
	}
}

// The crash took a COMMIT marker of ledger-0, and the coordinator would abort the producer's next transaction there.
// Broker 8 had diverged in an earlier epoch.
func TestPlanWritesCommitBesideDivergedReplica(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "plan.json")
	kafsck("repair", "plan", "--out", file, drillWithout(t, "commit-and-diverged"))
	p, err := repairrun.ReadPlan(file)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(p.AfterCrash.Transactions, func(x plan.CrashTxn) bool { return x.First == 92 && x.Committed() && x.EndedBy == plan.ByPlan }) {
		t.Errorf("the transactions are %v", p.AfterCrash.Transactions)
	}
}

// With transaction protocol 1, the crash took the coordinator's record of a commit, and its marker in ledger-1.
func TestMarkerInOnePartitionProvesCommitInAnother(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "plan.json")
	kafsck("repair", "plan", "--stopped", "--out", file, drillWithout(t, "commit-in-one-partition"))
	plan, err := repairrun.ReadPlan(file)
	if err != nil {
		t.Fatal(err)
	}
	// The transaction that is open in ledger-0 is the next one, whose outcome nothing shows.
	if open := plan.AfterCrash.Transactions; len(open) != 2 || open[0].Committed() || !open[1].Committed() || open[1].First != 190 {
		t.Errorf("the transactions are %v", open)
	}
}

// The power cut took the marker of a transaction in ledger-0, and the coordinator's record of it. ledger-1 has its COMMIT.
func TestExportHasRecordsThatOnlyAnotherPartitionProvesCommitted(t *testing.T) {
	t.Parallel()
	const log = "broker-4/ledger-0/00000000000000000000.log"
	abort := logtest.Marker{Offset: 87, Epoch: 7, Timestamp: 1798374500000, ProducerID: 2, ProducerEpoch: 25, CoordinatorEpoch: 9}
	for _, c := range []struct {
		name, recording, without string
		appended                 []byte
		want                     string
	}{
		// An election had removed the marker before too, so the log shows two transactions as one, from offset 63.
		{"after another lost marker", "two-lost-markers", "", nil, "[65 committed commit-marker-lost 66 committed commit-marker-lost]"},
		{"open", "leader-elected-again", "", nil, "[85 committed commit-marker-lost 86 committed commit-marker-lost]"},
		{"aborted by the restarted coordinator", "leader-elected-again", "", abort.Batch().Encode(), "[85 committed aborted-by-later-marker 86 committed aborted-by-later-marker]"},
		{"without the proof", "leader-elected-again", "*/ledger-1", nil, "[]"},
	} {
		dir := drillWithout(t, c.recording, strings.Fields(c.without)...)
		data, err := os.ReadFile(filepath.Join(dir, log))
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, log), append(data, c.appended...), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
		_, out, _ := kafsck("export", "--lost", dir)
		var got []any
		for line := range strings.Lines(out) {
			var r struct {
				Type, Partition, TransactionState, Cause string
				Offset, Broker                           int64
			}
			if json.Unmarshal([]byte(line), &r) == nil && r.Type == "record" && r.Partition == "ledger-0" && r.Broker == 4 {
				got = append(got, r.Offset, r.TransactionState, r.Cause)
			}
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: the export has %v of the leader's log, want %s", c.name, got, c.want)
		}
	}
}

// Broker 8 is truncated at 96, but the cleaner has removed its offsets from 88 on. Its .deleted files still have them.
func TestTruncationOfCompactedLogPassesVerification(t *testing.T) {
	t.Parallel()
	dir := drillWithout(t, "compacted-fork")
	shellIn(t, dir, "kafsck repair plan --partition state-1 --out ../plan.json .")
	if _, out, errs := shellIn(t, dir, "kafsck repair apply ../plan.json --in-place --confirm truncate"); !strings.Contains(out, "REPAIRED  2 actions") {
		t.Errorf("%s%s", out, errs)
	}
}

// The steps of kafsck usage end with the start, so they must not replace those for the lost records.
func TestFullDiskDoesNotEndTheStepsOfALoss(t *testing.T) {
	t.Parallel()
	_, out, _ := shellIn(t, drillWithout(t, "full-and-election"), "kafsck --json --topic orders --server-log LOGS broker-*")
	steps := printedSteps(t, out)
	i := slices.IndexFunc(steps, func(s printedStep) bool { return s.Continues })
	if i < 0 || !strings.Contains(steps[i].Command, "--freed 5") {
		t.Errorf("the steps are %v", steps)
	}
}

// The voters are 3, 4 and 8. All went down at once, and the disk of 8 is dead. Broker 4 has to start first.
func TestElectionsKeepTheQuorumAfterAnOutage(t *testing.T) {
	t.Parallel()
	_, out, _ := shellIn(t, drillWithout(t, "extended-with-dead-voter"), "kafsck predict leader --json --applied plan.json --dead 8 --out elections NEW-COPIES")
	steps := printedSteps(t, out)
	if !slices.ContainsFunc(steps, func(s printedStep) bool { return s.Kind == "start-controller" && slices.Equal(s.Brokers, []int{3}) }) {
		t.Errorf("the steps are %v", steps)
	}
}

// Broker 7 gets back batches that it had compacted away. A follower refuses a fetch that exceeds the segment size.
func TestRepairKeepsSegmentsWithinTheirLimit(t *testing.T) {
	t.Parallel()
	const segmentBytes = 4096
	dir, plan := drillWithout(t, "segment-nearly-full"), filepath.Join(t.TempDir(), "plan.json")
	if _, out, _ := kafsck("repair", "plan", "--json", "--dead", "6", "--stopped", "--out", plan, dir); !strings.Contains(out, `"take-from-sibling"`) {
		t.Fatal("the plan takes no batches")
	}
	if code, _, errs := kafsck("repair", "apply", plan, "--in-place"); code != 0 {
		t.Fatalf("the exit code is %d: %s", code, errs)
	}
	for _, path := range glob(t, dir, "broker-7/state-1/*.log") {
		if data, err := os.ReadFile(path); err != nil || len(data) > segmentBytes {
			t.Errorf("%s has %d bytes (%v)", path, len(data), err)
		}
	}
}

// Zeros had hidden the crash of orders-0, so the first export lacks the diverged records of broker 3.
func TestRecordsAreSavedAgainIfARepairRevealsACrash(t *testing.T) {
	t.Parallel()
	dir := drillWithout(t, "crash-revealed-by-repair")
	_, out, _ := shellIn(t, dir, "kafsck --json --saved lost.jsonl --applied plan.json repaired")
	if s := printedSteps(t, out)[2]; s.Kind != "save" {
		t.Fatalf("the step after keep-stopped and keep is %v, want an export", s)
	}
	_, out, _ = shellIn(t, dir, "kafsck export --json --lost --out lost-2.jsonl --saved lost.jsonl --applied plan.json repaired")
	if !strings.Contains(out, "--saved lost.jsonl --saved lost-2.jsonl --applied plan.json") || !strings.Contains(out, `"kind":"plan"`) {
		t.Errorf("the steps do not go on with both exports: %v", printedSteps(t, out))
	}
}

func TestAnOnlyNodeWithoutMetadataIsLedToTheirRebuild(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "single-node/healthy/data")
	if err := os.RemoveAll(filepath.Join(dir, "__cluster_metadata-0")); err != nil {
		t.Fatal(err)
	}
	folder := filepath.Join(t.TempDir(), "incident-1")
	_, out, _ := kafsck("--json", "--keep", folder, dir)
	for _, step := range printedSteps(t, out) {
		if len(step.Instead) > 0 && strings.Contains(step.Instead[0].Command, "--rebuild-metadata") {
			return
		}
	}
	t.Errorf("no step offers the rebuild:\n%s", out)
}
