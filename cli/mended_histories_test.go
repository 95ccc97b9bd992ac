package cli

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"kafsck/internal/testing/fixture"
)

// mendedHistory unpacks the disks that Kafka's own classes wrote for a script of conformance/histories/testdata/mended.
func mendedHistory(t *testing.T, name string) string {
	return filepath.Join(fixture.UnpackFile(t, "../internal/testing/historytest/testdata/mended.tar.zst"), name, "disks")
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
	expectProse(t, "verdict", disks, 1, "may be hanging", "find-hanging --topic orders --partition 0", "!abort --topic")
	expectProse(t, "txns", disks, 1, "MAY HANG", "Go on only if this lists it", "export the records before you abort")
}

// The controller went down with both brokers, so the metadata still have the replica in the ISR.
func TestReplicaThatKafkaCanElectIsNotMovedAside(t *testing.T) {
	folder := inFolder(t, mendedHistory(t, "missed-tombstone-all-down"))
	expectProse(t, "verdict --down 1", folder, 1, "The start does not cure orders-0", "!mv -- ")
}

func TestEmptyBrokerThatKafkaWouldElectIsNotStarted(t *testing.T) {
	expectProse(t, "verdict", mendedHistory(t, "empty-last-known-leader"), 1, "DO NOT START", "If Kafka elects it, the other replicas are emptied")
}
