package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

var (
	ordinaryLives  = []string{"ordinary-kraft", "ordinary-zookeeper"}
	ordinaryStages = []string{"rolling", "rolled", "killed", "returned", "stalled", "reassigned", "deleted", "expired", "stopped", "restarted", "replaced"}
)

// serverLogsAlone leaves out state-change.log, as most operators do.
const serverLogsAlone = " --server-log logs/broker-1/server.log --server-log logs/broker-2/server.log --server-log logs/broker-3/server.log "

// alarmsOf runs a command line with JSON output, and returns the partitions in which it reports a loss, a doubt or a fault.
func alarmsOf(t *testing.T, dir, line string) (alarms []string) {
	t.Helper()
	_, out, errs := shellIn(t, dir, line)
	if !strings.Contains(out, `"type":"summary"`) {
		t.Fatalf("%s did not finish: %s", line, errs)
	}
	for _, l := range lines(t, out) {
		isLoss := l["type"] == "loss" && l["committed"] != "no"
		// The recordings are older than their short retention.
		isFault := l["type"] == "finding" && l["severity"] != "note" && l["code"] != "retention-empties-log"
		// Only KRaft's metadata can prove that the kept end of a deleted or moved partition is needless.
		isExpected := l["code"] == "prestart-file-stays" && strings.Contains(dir, "ordinary-zookeeper")
		switch {
		case isExpected:
		case isLoss:
			alarms = append(alarms, fmt.Sprint(l["partition"]))
		case isFault, l["type"] == "undetermined", l["type"] == "error":
			alarms = append(alarms, fmt.Sprint(l))
		}
	}
	return slices.Compact(alarms)
}

func TestAnOrdinaryLifeShowsNoLoss(t *testing.T) {
	for _, life := range ordinaryLives {
		for _, stage := range ordinaryStages {
			if (stage == "restarted" && life == ordinaryLives[0]) || fixture.Exhaustive() {
				t.Run(life+"/"+stage, func(t *testing.T) {
					t.Parallel()
					requireNoLoss(t, fixture.Unpack(t, life+"/"+stage))
				})
			}
		}
	}
}

func requireNoLoss(t *testing.T, dir string) {
	for _, line := range []string{
		"kafsck --json nodes" + serverLogsAlone,
		"kafsck loss --json --server-log logs nodes",
		"mkdir b; for n in $(ls nodes); do kafsck collect -q --quick nodes/$n --out b/$n.kafsck; done; kafsck loss --json b" + serverLogsAlone,
	} {
		if alarms := alarmsOf(t, dir, line); len(alarms) > 0 {
			t.Errorf("%s reports %v", line, alarms)
		}
	}
	// While no broker runs, the report also predicts what each election would lose.
	requirePhrases(t, dir, "kafsck report nodes --out report.md"+serverLogsAlone+"; sed 's/nothing is lost yet; if broker.*//' report.md",
		"What was lost", "!LOST", "!may have lost", "!may have been committed", "!went missing", "!every replica would lose", "!replay")
	for n := 1; n <= 3; n++ {
		nightly := fmt.Sprintf("kafsck collect -q nodes/broker-%[1]d --out %[1]d.kafsck; kafsck --json %[1]d.kafsck --metrics %[1]d.prom", n)
		if alarms := alarmsOf(t, dir, nightly); len(alarms) > 0 {
			t.Errorf("the nightly check of broker %d reports %v", n, alarms)
		}
		requirePhrases(t, dir, fmt.Sprintf("sed 's/{.*}//' %d.prom", n), "kafsck_run_complete 1", "kafsck_at_risk_records 0", "kafsck_diverging_partitions 0")
	}
}

func TestAnElectionAfterAnOrdinaryLifeNamesExactlyItsLosses(t *testing.T) {
	t.Parallel()
	for _, life := range ordinaryLives {
		dir := fixture.Unpack(t, life+"/elected")
		missing, err := os.ReadFile(filepath.Join(dir, "missing.jsonl"))
		if err != nil {
			t.Fatal(err)
		}
		var want []string
		for _, ack := range lines(t, string(missing)) {
			want = append(want, fmt.Sprintf("%s-%s", ack["topic"], ack["partition"]))
		}
		slices.Sort(want)
		want = slices.Compact(want)
		for _, prepare := range []string{"", "rm nodes/*/*/prestart-*; "} {
			if got := alarmsOf(t, dir, prepare+"kafsck loss --json nodes"+serverLogsAlone); !slices.Equal(got, want) {
				t.Errorf("%s after %q: got %v, want %v", life, prepare, got, want)
			}
		}
	}
}

func TestTruncationsFromBeforeTheMetadataShareOneNote(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "ordinary-zookeeper/replaced")
	const purge = "rm nodes/*/*/prestart-*; for kind in log snapshot; do ls -t nodes/zookeeper/version-2/$kind.* | tail -n +3 | xargs rm; done; "
	requirePhrases(t, dir, purge+"kafsck loss nodes"+serverLogsAlone, "truncations from before the metadata begin", "!LOST", "!replay")
}

func TestASequenceGapHidesNoLossThatOneBrokerProves(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "ordinary-zookeeper/elected")
	for _, command := range []string{"kafsck", "kafsck loss"} {
		requirePhrases(t, dir, command+" nodes/broker-1", "at least 44 committed records in 2 partitions", "!UNDETERMINED")
	}
}

func TestTheAdviceFollowsFromWhatWasKept(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "ordinary-kraft/elected")
	requirePhrases(t, dir, "kafsck nodes"+serverLogsAlone, "recoverable all", "!replay")
	requirePhrases(t, dir, "rm nodes/*/*/prestart-*; kafsck loss nodes"+serverLogsAlone, "replay from upstream what clicks lacks")
	requirePhrases(t, dir, "kafsck -q --running 1,2,3 --keep incident nodes"+serverLogsAlone+"; kafsck --close incident", "truncated them at its start", "!no disk had")
}

// Whoever has no folder of the first election still gets only the figures of the second.
func TestASecondIncidentCountsOnlyItsOwnRecords(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "second-election/elected-again")
	if got := alarmsOf(t, dir, "kafsck loss --json nodes"+serverLogsAlone); !slices.Equal(got, []string{"clicks-1", "clicks-2"}) {
		t.Errorf("the losses are in %v", got)
	}
	requirePhrases(t, dir, "kafsck -q --running 1,2,3 --keep incident nodes; kafsck --close incident",
		"clicks: 56 records", "!metrics:", "not counted in it: 54 records restored")
}
