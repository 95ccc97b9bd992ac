package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestDeletedTopicIsExportedWithBothBranchesOfAnElection(t *testing.T) {
	t.Parallel()
	_, out, _ := kafsck("export", "--deleted", drillWithout(t, "deleted-after-election"))
	type place struct {
		Partition string
		Offset    int64
	}
	epochs := map[place][]int32{}
	forks := 0
	for line := range strings.Lines(out) {
		var r struct {
			place
			Type        string
			LeaderEpoch int32
		}
		if json.Unmarshal([]byte(line), &r) != nil || r.Type != "record" {
			continue
		}
		if slices.Contains(epochs[r.place], r.LeaderEpoch) {
			t.Errorf("%v of epoch %d is exported twice", r.place, r.LeaderEpoch)
		}
		forks += len(epochs[r.place])
		epochs[r.place] = append(epochs[r.place], r.LeaderEpoch)
	}
	if forks == 0 {
		t.Error("no offset is exported with the records of two epochs")
	}
}

func TestDamageInSecondBranchOfDeletedTopicIsReported(t *testing.T) {
	t.Parallel()
	dir := drillWithout(t, "deleted-after-election")
	const segment = "broker-6/d1/state-0/00000000000000000156.log"
	path := filepath.Join(dir, segment)
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	data[70] ^= 1 // in the first record, after the header of its batch
	if err := os.WriteFile(path, data, 0o644); err != nil {
		t.Fatal(err)
	}
	code, out, _ := kafsck("export", "--deleted", dir)
	var skipped []int64
	for line := range strings.Lines(out) {
		var s struct {
			Type, File string
			From       int64
		}
		if json.Unmarshal([]byte(line), &s) == nil && s.Type == "not-exported" && s.File == segment {
			skipped = append(skipped, s.From)
		}
	}
	if code != 1 || !slices.Equal(skipped, []int64{156}) {
		t.Errorf("the exit code is %d, and the batches at %v are reported as skipped", code, skipped)
	}
}

// The old leader has the COMMIT marker at offset 69. The new leader has the same records, followed by an ABORT.
func TestDeletedTopicKeepsOutcomeOfTransactionAcrossElection(t *testing.T) {
	t.Parallel()
	_, out, _ := kafsck("export", "--deleted", "--partition", "ledger-1", drillWithout(t, "deleted-transactions"))
	var states []string
	for line := range strings.Lines(out) {
		var r struct {
			Type, TransactionState string
			Offset                 int64
		}
		if json.Unmarshal([]byte(line), &r) == nil && r.Type == "record" && 65 <= r.Offset && r.Offset < 69 {
			states = append(states, r.TransactionState)
		}
	}
	if !slices.Equal(states, slices.Repeat([]string{"committed"}, 4)) {
		t.Errorf("offsets 65 to 68 are exported as %v", states)
	}
}

func TestOneBrokersExportCreatesTopicWithAllReplicas(t *testing.T) {
	t.Parallel()
	dir := drillWithout(t, "deleted-and-dead")
	_, out, _ := kafsck("export", "--deleted", "--json", "--out", filepath.Join(t.TempDir(), "deleted")+"/", filepath.Join(dir, "broker-8"))
	if steps := printedSteps(t, out); len(steps) == 0 || !strings.Contains(steps[0].Command, "--replication-factor 3") {
		t.Errorf("the steps are %v", steps)
	}
}

func TestExportReportsLogWithoutIntactBatch(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(drillWithout(t, "deleted-and-dead"), "broker-8")
	segment := glob(t, dir, "ledger-0.*-delete/*.log")[0]
	data, err := os.ReadFile(segment)
	if err != nil {
		t.Fatal(err)
	}
	clear(data[:len(data)-25])
	if err := os.WriteFile(segment, data, 0o644); err != nil {
		t.Fatal(err)
	}
	code, out, _ := kafsck("export", "--deleted", "--partition", "ledger-0", dir)
	if code != 1 || !strings.Contains(out, `{"type":"not-exported"`) {
		t.Errorf("the exit code is %d:\n%s", code, out)
	}
}

func TestBundlesWithRecordsOfDeletedTopicAreExportedWhereTheyAre(t *testing.T) {
	t.Parallel()
	dir, bundles := drillWithout(t, "deleted-and-dead"), t.TempDir()
	for _, node := range []string{"broker-1", "broker-8", "broker-9"} {
		kafsck("collect", "--with-records", "--out", filepath.Join(bundles, node+".kafsck"), filepath.Join(dir, node))
	}
	_, out, _ := kafsck("--json", "--dead", "5", bundles)
	if !slices.ContainsFunc(printedSteps(t, out), func(s printedStep) bool { return s.Kind == "save" && !s.OnBroker }) {
		t.Errorf("the steps are %v", printedSteps(t, out))
	}
}

// A broker loads a -delete directory before it deletes it, and stops if it cannot parse one of these files.
func TestUnparsableFileInDeletedDirectoryIsRepairedBeforeTheStart(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"leader-epoch-checkpoint", "partition.metadata"} {
		dir := drillWithout(t, "deleted-and-dead")
		if err := os.WriteFile(glob(t, dir, "broker-8/ledger-0.*-delete/"+name)[0], make([]byte, 12), 0o644); err != nil {
			t.Fatal(err)
		}
		fails := func() bool {
			_, out, _ := kafsck("predict", "start", filepath.Join(dir, "broker-8"))
			return strings.Contains(out, "FAILS")
		}
		if !fails() {
			t.Fatalf("%s: the start does not fail", name)
		}
		if followToStart(t, dir, "--stopped --dead 5"); fails() {
			t.Errorf("%s: the start still fails after the steps", name)
		}
	}
}

// Broker 4 has no replica of the topic, but the steps of the adoption have stopped it too.
func TestAllBrokersStartAfterAnAdoption(t *testing.T) {
	t.Parallel()
	dir := drillWithout(t, "adopted-on-some-brokers")
	shellIn(t, dir, "kafsck repair plan --adopt state --with before --stopped --out plan.json stopped")
	list := printedSteps(t, checkAfterRepair(t, dir, ""))
	startsAll := func(s printedStep) bool { return s.Kind == "start" && slices.Equal(s.Brokers, []int{2, 3, 4, 5}) }
	if !slices.ContainsFunc(list, startsAll) {
		t.Errorf("no step starts all brokers: %v", list)
	}
}
