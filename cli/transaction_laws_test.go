package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/verdict/closing"
)

// TestVerbsAgreeOnTransactions checks that txns, the plan, the export and the closing check give each transaction the
// same outcome. The exhaustive run has every recording.
func TestVerbsAgreeOnTransactions(t *testing.T) {
	t.Parallel()
	stages := []string{
		"drills/commit-in-one-partition", "drills/commit-and-diverged", "drills/leader-elected-again", "drills/restarted", "drills/three-branches",
		"drills/two-lost-markers", "drills/pipeline-and-two-exports", "commits-lost/kafka-3.9/copies", "folder-drills/earlier-abort", "pipelines/dead-disk",
		"drills/short-replica-before-fork", "folder-drills/aborted-commit/first",
	}
	if fixture.Exhaustive() {
		stages = stagesWithTransactions(t)
	}
	for _, stage := range stages {
		t.Run(stage, func(t *testing.T) {
			t.Parallel()
			requireOneOutcome(t, fixture.Unpack(t, stage))
		})
	}
}

func TestTxnsWarnsOfACommitThatOnlyAnotherPartitionShows(t *testing.T) {
	t.Parallel()
	out := runWith(t, anyVerdict, "txns", "--partition", "ledger-1", fixture.Unpack(t, "drills/commit-in-one-partition"))
	text := strings.Join(strings.Fields(out), " ")
	if !strings.Contains(text, "do not abort producer 1, offset 190") || !strings.Contains(text, "ledger-0 has its marker at offset 194") {
		t.Error(out)
	}
}

// An election removed the markers of the transaction at offset 319 from all partitions, and the producer's next is an ABORT.
func TestExportHasAbortedRecordsThatOnlyTheCoordinatorProvesCommitted(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "zookeeper-busy/healed")
	abort := logtest.Marker{Offset: 323, Epoch: 9, Timestamp: 1798250700000, ProducerID: 2002, ProducerEpoch: 1, CoordinatorEpoch: 9}
	for _, broker := range []string{"broker-1", "broker-2", "broker-3"} {
		log := filepath.Join(dir, broker, "ledger-0", "00000000000000000000.log")
		data, err := os.ReadFile(log)
		if err != nil {
			t.Fatal(err)
		}
		write(t, log, string(data)+string(abort.Batch().Encode()))
	}
	if got := transactionLines(t, "record", "export", "--lost", "--partition", "ledger-0", dir); len(got) != 4 {
		t.Errorf("the export has %d records, want those at offsets 319 to 322", len(got))
	}
}

// Broker 3 shows offsets 145 to 148 of producer epoch 29, whose marker is lost, as one transaction with those of epoch 36.
func TestACommitDoesNotCoverTheRecordsOfAnEarlierEpoch(t *testing.T) {
	t.Parallel()
	commits := commitsOfTheClosingCheck(t, fixture.Unpack(t, "drills/short-replica-before-fork"))
	if !commits[transactionStart{"ledger-0", 2001, 36, 149}] || commits[transactionStart{"ledger-0", 2001, 36, 145}] {
		t.Error(commits)
	}
}

// stagesWithTransactions returns the recorded folders of brokers that have __transaction_state or the lab's transactional topic.
func stagesWithTransactions(t *testing.T) []string {
	archives, err := filepath.Glob(filepath.Join(fixture.Root(t), "testdata", "fixtures", "*.tar.zst"))
	if err != nil || len(archives) == 0 {
		t.Fatal("no recordings: ", err)
	}
	stages := map[string]bool{}
	for _, archive := range archives {
		recording := strings.TrimSuffix(filepath.Base(archive), ".tar.zst")
		if strings.HasPrefix(recording, "release") { // these are outputs of kafsck
			continue
		}
		for name := range fixture.Tree(t, recording) {
			stage, file, _ := strings.Cut("/"+name, "/broker-")
			transactional := strings.Contains(file, "/__transaction_state-") || strings.Contains(file, "/ledger-")
			if transactional && path.Ext(file) == ".log" {
				stages[recording+stage] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(stages))
}

// transactionStart identifies a transaction in one partition.
type transactionStart struct {
	Partition     string
	ProducerID    int64
	ProducerEpoch int16
	From          int64
}

type transactionLine struct {
	transactionStart
	FirstEpoch      int16
	State, Decision string
}

func transactionLines(t *testing.T, kind string, args ...string) (list []transactionLine) {
	_, out, _ := kafsck(args...)
	for line := range strings.Lines(out) {
		if strings.HasPrefix(line, `{"type":"`+kind+`",`) {
			var x transactionLine
			if err := json.Unmarshal([]byte(line), &x); err != nil {
				t.Fatal(err)
			}
			list = append(list, x)
		}
	}
	return list
}

func requireOneOutcome(t *testing.T, dir string) {
	exported := map[transactionStart]bool{}
	for _, x := range transactionLines(t, "committed-transaction", "export", "--lost", dir) {
		exported[x.transactionStart] = true
	}
	expected := commitsOfTheClosingCheck(t, dir)
	for at := range exported {
		if !expected[at] {
			t.Errorf("%v is committed for the export, but not for the closing check", at)
		}
	}
	shown := map[transactionStart][]string{} // by a decision, or by the marker in another copy
	hangsUndecided := map[transactionStart]bool{}
	for _, x := range transactionLines(t, "transaction", "txns", "--json", "--state", "open,hanging,committed,aborted", dir) {
		at := x.transactionStart
		outcome := map[string]string{"": x.State, "commit": "committed", "abort": "aborted"}[x.Decision]
		shown[at] = append(shown[at], outcome)
		hangsUndecided[at] = hangsUndecided[at] || outcome == "hanging"
		// Records of several epochs are several transactions, which the export and the closing check judge one by one.
		if x.FirstEpoch != x.ProducerEpoch {
			continue
		}
		committed := outcome == "committed"
		if (x.Decision != "" || x.State == "hanging") && expected[at] != committed {
			t.Errorf("%v is %s for txns, but not for the closing check", at, outcome)
		}
		if x.State == "hanging" && exported[at] != committed {
			t.Errorf("%v hangs, and is %s for txns, but not for the export", at, outcome)
		}
	}
	for _, x := range plannedTransactions(t, dir) {
		at := transactionStart{fmt.Sprint(x.Topic, "-", x.Partition), x.ProducerID, x.ProducerEpoch, x.First}
		agrees := slices.Contains(shown[at], string(x.Outcome)) && !hangsUndecided[at]
		if x.Proof == "" {
			agrees = !expected[at] && !slices.Contains(shown[at], "committed") && !slices.Contains(shown[at], "aborted")
		}
		if !agrees {
			t.Errorf("%v is %s for the plan, but %v for txns, and the closing check expects its records: %t", at, x.Outcome, shown[at], expected[at])
		}
	}
}

func plannedTransactions(t *testing.T, dir string) []plan.CrashTxn {
	file := filepath.Join(t.TempDir(), "plan.json")
	// A false statement would make the plan judge another incident.
	stopped := !strings.Contains(t.Name(), "hot") && !strings.HasSuffix(t.Name(), "/rsync")
	kafsck("repair", "plan", fmt.Sprint("--stopped=", stopped), "--out", file, dir)
	stored, err := os.ReadFile(file)
	if err != nil {
		return nil // there is nothing to repair
	}
	plan, err := plan.Decode(stored)
	if err != nil {
		t.Fatal(err)
	}
	if plan.AfterCrash == nil {
		return nil
	}
	return plan.AfterCrash.Transactions
}

func commitsOfTheClosingCheck(t *testing.T, dir string) map[transactionStart]bool {
	c, err := logdir.Discover([]string{dir}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	inc := incident.Open(c, incident.Options{Compare: true, Transactions: true})
	var partitions []*model.Partition
	result := closing.Check(t.Context(), []*incident.Incident{inc}, inc, closing.Options{
		Skips:    func(string) bool { return true }, // only the judgement of the first evidence matters here
		Judged:   func(p *model.Partition) { partitions = append(partitions, p) },
		Finished: func() {},
	})
	commits := map[transactionStart]bool{}
	for _, p := range partitions {
		for _, x := range result.Commits(p) {
			commits[transactionStart{x.Partition, x.ProducerID, x.ProducerEpoch, x.From}] = true
		}
	}
	return commits
}
