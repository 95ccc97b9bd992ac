package cli

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"kafsck/internal/fixture"
)

// mendedHistory unpacks the disks that Kafka's own classes wrote for a script of conformance/histories/testdata/mended.
func mendedHistory(t *testing.T, name string) string {
	return filepath.Join(fixture.UnpackFile(t, "internal/historytest/testdata/mended.tar.zst", name), "disks")
}

func TestOutdatedLogStartIsLowered(t *testing.T) {
	disks := mendedHistory(t, "stale-log-start")
	expectProse(t, "check", disks, 1, "log-start-outdated", "the next start hides offsets 0–19")
	broker := filepath.Join(disks, "broker-1")
	runWith(t, []int{0}, "prestart", "--repair", broker)
	got, err := os.ReadFile(filepath.Join(broker, "log-start-offset-checkpoint"))
	if want := "0\n1\norders 0 0\n"; err != nil || string(got) != want {
		t.Errorf("got the checkpoint %q, error %v; want %q", got, err, want)
	}
}

func TestExportNeedsNoLeaderForRecordsThatEveryReplicaHasDropped(t *testing.T) {
	got := exportedOffsets(t, "--lost", mendedHistory(t, "kept-records-without-leader"))
	if want := offsetRange(0, 2); !slices.Equal(got, want) {
		t.Errorf("the export has the offsets %v, want %v", got, want)
	}
}

func TestLossWithoutLeaderBeginsAtTheFork(t *testing.T) {
	expectProse(t, "loss", mendedHistory(t, "deleted-files-without-leader"), 1, "at least 30 committed records of orders-0: offsets 20–49")
}

func TestTransactionFromBeforeACrashMayHang(t *testing.T) {
	disks := mendedHistory(t, "marker-lost-in-crash")
	expectProse(t, "verdict", disks, 3, "may be hanging", "find-hanging --topic orders --partition 0", "!abort --topic")
	expectProse(t, "txns", disks, 1, "MAY HANG", "Go on only if this lists it", "export the records before you abort")
}

func TestUnprovedAbortComesAfterAnExport(t *testing.T) {
	const exportFirst = "If they include an export, run that first"
	disks := mendedHistory(t, "marker-lost-in-crash")
	expectProse(t, "verdict", disks, 3, "may hang", exportFirst)

	folder := inFolder(t, disks)
	if err := os.Rename(mendedHistory(t, "marker-lost-in-crash"), filepath.Join(folder, "evidence-2")); err != nil {
		t.Fatal(err)
	}
	expectProse(t, "verdict --close", folder, 3, "is still open", exportFirst)
}

// The controller went down with both brokers, so the metadata still have the replica in the ISR.
func TestReplicaThatKafkaCanElectIsNotMovedAside(t *testing.T) {
	folder := inFolder(t, mendedHistory(t, "missed-tombstone-all-down"))
	expectProse(t, "verdict --down 1", folder, 1, "The start does not correct orders-0", "!mv -- ")
}

func TestEmptyBrokerThatKafkaWouldElectIsNotStarted(t *testing.T) {
	expectProse(t, "verdict", mendedHistory(t, "empty-last-known-leader"), 1, "DO NOT START", "If Kafka elects it, the other replicas are emptied")
}

func TestExportMarksTheRecordsThatMayBeDeleted(t *testing.T) {
	type record struct {
		Offset int64
		Cause  string
	}
	for name, want := range map[string][]int64{
		"deletion-kept-by-follower":    offsetRange(0, 2),
		"deletion-in-former-replica":   offsetRange(0, 4),
		"extension-below-own-deletion": offsetRange(0, 3), // of four lost records
		"tombstone-expired-after-loss": {12, 18},          // the others are tombstones, or have newer values
		"deleted-files-without-leader": nil,
	} {
		var got []int64
		for _, r := range typedLines[record](t, runWith(t, anyVerdict, "export", "--lost", mendedHistory(t, name)), "record") {
			if r.Cause == "maybe-deleted" {
				got = append(got, r.Offset)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: the export marks the offsets %v, want %v", name, got, want)
		}
	}
}

func TestEmptiedSegmentsDoNotHideADeletion(t *testing.T) {
	disks := mendedHistory(t, "extension-below-own-deletion")
	if err := os.WriteFile(filepath.Join(disks, "broker-2/orders-0/00000000000000000004.log"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	expectProse(t, "export --lost --leader orders-0=2 --out "+filepath.Join(t.TempDir(), "lost.jsonl"), disks, 0, "3 records that a client may have deleted")
}

func TestClosingCheckDoubtsAValueThatWasDeletedOrLost(t *testing.T) {
	const name = "missed-tombstone-or-lost-batch"
	expectProse(t, "verdict --before "+mendedHistory(t, name), mendedHistory(t, name), 1, "1 record of orders that only some replicas had")
}

func TestFormerReplicasAreNamedIfNoOtherIsLeft(t *testing.T) {
	expectProse(t, "verdict", mendedHistory(t, "only-former-replicas-left"), 3, "DO NOT START broker 2", `broker-1/orders-0\.\w+-delete`)
}
