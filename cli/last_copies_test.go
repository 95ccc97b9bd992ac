package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// lastCopies unpacks disks that conformance/histories wrote with Kafka's own classes. Each has its script.txt beside it.
func lastCopies(t *testing.T, history string) string {
	return filepath.Join(fixture.UnpackFile(t, "cli/testdata/last-copies.tar.zst", history), "disks")
}

// exportedOffsets returns the offsets of the records that kafsck export writes.
func exportedOffsets(t *testing.T, args ...string) (offsets []int64) {
	t.Helper()
	for _, r := range typedLines[struct{ Offset int64 }](t, runWith(t, anyVerdict, append([]string{"export"}, args...)...), "record") {
		offsets = append(offsets, r.Offset)
	}
	return offsets
}

func offsetRange(from, to int64) (offsets []int64) {
	for offset := from; offset < to; offset++ {
		offsets = append(offsets, offset)
	}
	return offsets
}

// bundlesWithTails collects each node as the steps say: a quick bundle, and then the records that the verdict asks for.
func bundlesWithTails(t *testing.T, disks string) string {
	bundles := t.TempDir()
	for _, node := range glob(t, disks, "*") {
		runWith(t, []int{0}, "collect", "--quick", node, "--out", filepath.Join(bundles, filepath.Base(node)+".kafsck"))
	}
	for _, node := range glob(t, disks, "broker-*") {
		runWith(t, []int{0}, "collect", node, "--tails", bundles, "--out", filepath.Join(bundles, filepath.Base(node)+".tails.kafsck"))
	}
	return bundles
}

// In each history, a single copy has acknowledged records that the leader lacks.
func TestTheLastCopyCountsWhereverItLies(t *testing.T) {
	for history, lost := range map[string][]int64{
		"tiered-unclean-election":     offsetRange(2, 10),
		"tiered-prestart-file":        offsetRange(0, 8),
		"prestart-after-reassignment": offsetRange(0, 4),
		"stray-has-a-copy":            offsetRange(1, 2),
	} {
		t.Run(history, func(t *testing.T) {
			t.Parallel()
			disks := lastCopies(t, history)
			for shape, inputs := range map[string][]string{
				"the disks":        {disks},
				"a quick run":      {"--quick", disks},
				"bundles":          {bundlesWithTails(t, disks)},
				"the kept records": {filepath.Join(inFolder(t, disks), "evidence-1.kept")},
			} {
				type verdict struct {
					Lost struct{ Recoverable struct{ UserRecords int } }
				}
				got := typedLines[verdict](t, runWith(t, anyVerdict, append([]string{"--json"}, inputs...)...), "verdict")[0]
				if n := got.Lost.Recoverable.UserRecords; n != len(lost) {
					t.Errorf("%s: the verdict names %d records with a copy, want %d", shape, n, len(lost))
				}
				if offsets := exportedOffsets(t, append([]string{"--lost"}, inputs...)...); !slices.Equal(offsets, lost) {
					t.Errorf("%s: the export has the offsets %v, want %v", shape, offsets, lost)
				}
			}
			steps := printedSteps(t, runWith(t, anyVerdict, "--json", disks))
			first := 0
			if strings.HasPrefix(history, "tiered-") { // in the others, every broker is running
				first = 1
			}
			if len(steps) <= first || steps[first].Kind != "keep" {
				t.Errorf("got the steps %+v, want only the warning about stopped brokers before the keeping", steps)
			}
			closing := runWith(t, anyVerdict, "--json", "--before", disks, lastCopies(t, history))
			got := typedLines[struct{ Missing, Aborted, Expired int }](t, closing, "closing")
			// No file has the marker of the transaction in the stray directory, so its record counts as aborted.
			if len(got) != 1 || got[0].Missing+got[0].Aborted != len(lost) || got[0].Expired != 0 {
				t.Errorf("the closing check has %+v, want %d missing or aborted records and no expired one", got, len(lost))
			}
		})
	}
}

// The leader has none of the offsets below 37 on its disk, and broker 1 has the offsets 0 and 1 of the same epoch.
func TestRecordsInTheRemoteTierHaveNotExpired(t *testing.T) {
	disks := lastCopies(t, "tiered-unclean-election")
	if got, want := exportedOffsets(t, "--topic", "orders", "--offsets", "0..36", disks), offsetRange(0, 2); !slices.Equal(got, want) {
		t.Errorf("--offsets gives %v, want only %v, which are of the leader's history", got, want)
	}
	expectProse(t, "export --topic orders --below-log-start", disks, 2, "no files with records below their log start")
	expectProse(t, "predict leader --topic orders", disks, 1, `if broker 1 leads.* 50 committed records: offsets 2–51, still on broker 2 and the remote tier`)
}

func TestAFailoverOfATieredTopicNeedsOnlyTheStart(t *testing.T) {
	steps := printedSteps(t, runWith(t, anyVerdict, "--json", lastCopies(t, "tiered-failover")))
	if len(steps) != 1 || steps[0].Kind != "start" {
		t.Errorf("got the steps %+v, want one start", steps)
	}
}

// The nightly check must not take the records of a fork in the remote tier for expired ones.
func TestPrestartKeepsWhatATieredLogHasTruncated(t *testing.T) {
	broker := filepath.Join(lastCopies(t, "tiered-prestart-file"), "broker-3")
	leader := filepath.Join(broker, "..", "broker-2", "orders-0")
	file := glob(t, broker, "prestart-*.kafsck")[0]
	own := filepath.Join(broker, "orders-0")
	rename(t, own, filepath.Join(t.TempDir(), "orders-0"))
	rename(t, leader, own)
	write(t, filepath.Join(broker, "log-start-offset-checkpoint"), "0\n1\norders 0 0\n")
	runWith(t, []int{0}, "prestart", broker)
	if got := exportedOffsets(t, filepath.Join(file, "orders-0")); !slices.Equal(got, offsetRange(0, 8)) {
		t.Errorf("the file has the offsets %v, want 0 to 7", got)
	}
	if _, err := os.Stat(filepath.Join(broker, "."+filepath.Base(file)+".lost")); err != nil {
		t.Errorf("want a list of the lost records: %v", err)
	}
}

// Broker 3 was down with the offsets 0 to 299, while retention cut the other replicas at 600.
func TestRemovedRecordsComeFromAReplicaThatWasDown(t *testing.T) {
	root := fixture.Unpack(t, "replica-rebuild")
	disks := filepath.Join(root, "stage-a")
	for _, broker := range []string{"broker-1", "broker-2"} {
		dir := filepath.Join(disks, broker, "d1.rebuild-0")
		rename(t, dir, filepath.Join(t.TempDir(), "old"))
		if err := os.CopyFS(dir, os.DirFS(filepath.Join(root, "stage-c", "broker-3", "d1.rebuild-0"))); err != nil {
			t.Fatal(err)
		}
	}
	for flags, end := range map[string]int64{"--below-log-start": 607, "--offsets=0..": 700} {
		want := append(offsetRange(0, 300), offsetRange(600, end)...)
		if got := exportedOffsets(t, flags, "--topic", "d1.rebuild", disks); !slices.Equal(got, want) {
			t.Errorf("%s gives %d records, want those at 0 to 299 and 600 to %d", flags, len(got), end-1)
		}
	}
	if got := exportedOffsets(t, "--lost", disks); len(got) > 0 {
		t.Errorf("--lost gives the offsets %v, want none, because retention has removed them", got)
	}
}
