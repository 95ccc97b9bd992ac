package cli

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"kafsck/internal/fixture"
)

func doubtfulDisks(t *testing.T, name string) string {
	return fixture.Unpack(t, "doubts/"+name+"/disks")
}

// changeFile edits a file, and moves its time by later.
func changeFile(t *testing.T, path string, later time.Duration, change func([]byte) []byte) {
	t.Helper()
	info, err := os.Stat(path)
	must(t, err)
	content, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, change(content), 0o644))
	must(t, os.Chtimes(path, time.Time{}, info.ModTime().Add(later)))
}

func TestLogStartComesBackAfterAFailedStart(t *testing.T) {
	for _, command := range [][]string{{"repair", "--yes"}, {"prestart", "--repair"}} {
		broker := filepath.Join(doubtfulDisks(t, "failed-start"), "broker-1")
		expectProse(t, "check", broker, 1, "has no line for this log", "offsets 0–69")
		runWith(t, []int{0}, append(command, broker)...)
		requireContent(t, filepath.Join(broker, "log-start-offset-checkpoint"), "0\n1\norders 0 70\n")
		requireContent(t, filepath.Join(broker, "orders-0/leader-epoch-checkpoint"), "0\n1\n0 70\n")
		expectProse(t, "check", broker, 0)
	}
}

func TestEachReplicaAloneProvesItsLogStart(t *testing.T) {
	disks := doubtfulDisks(t, "deleted-crashed")
	for id := 1; id <= 3; id++ {
		broker := filepath.Join(disks, fmt.Sprint("broker-", id))
		for _, name := range []string{"log-start-offset-checkpoint", "recovery-point-offset-checkpoint"} {
			changeFile(t, filepath.Join(broker, name), 2*time.Minute, func([]byte) []byte { return []byte("0\n0\n") })
		}
		runWith(t, []int{0}, "prestart", "--repair", broker)
		requireContent(t, filepath.Join(broker, "log-start-offset-checkpoint"), "0\n1\norders 0 65\n")
	}
}

func TestNewEpochFileProvesNoDeletion(t *testing.T) {
	// The snapshot and the metadata each show the stop.
	for _, gone := range []string{"orders-0/00000000000000000050.snapshot", "__cluster_metadata-0"} {
		broker := filepath.Join(doubtfulDisks(t, "late-epochs"), "broker-2")
		must(t, os.RemoveAll(filepath.Join(broker, gone)))
		expectProse(t, "repair --dry-run", broker, 1, "an empty log-start-offset-checkpoint", "0–49")
	}
}

func TestRecordsTakenBelowMinISRAreLost(t *testing.T) {
	disks := doubtfulDisks(t, "acks-1-prestart")
	expectProse(t, "verdict", disks, 1, "LOST 1,000 acknowledged but not committed records of orders-0: offsets 25–1024", "restore the records")
	broker := filepath.Join(disks, "broker-1")
	runWith(t, []int{0}, "prestart", broker)
	expectProse(t, "check", broker, 1, "25–1024")
}

func TestTailOfAFailoverIsLostOnlyIfAcknowledged(t *testing.T) {
	disks := doubtfulDisks(t, "in-flight")
	expectProse(t, "loss", disks, 0)
	acks := filepath.Join(t.TempDir(), "acks.jsonl")
	must(t, os.WriteFile(acks, []byte(`{"topic":"orders","partition":0,"offset":21,"acks":"1","value":"v21"}`), 0o644))
	expectProse(t, "loss --acks "+acks, disks, 1, "LOST 1 acknowledged but not committed record of orders-0: offset 21")
}

func TestCleanDirectoryDoesNotSpeakForAnother(t *testing.T) {
	const lines = `[2025-01-06 09:03:24,000] INFO [BrokerServer id=2] Starting broker (kafka.server.BrokerServer)
[2025-01-06 09:03:25,000] INFO Skipping recovery of 1 logs from /data/d2 since clean shutdown file was found (kafka.log.LogManager)
[2025-01-06 09:03:26,000] INFO Recovering 1 logs from /data/d1 since no clean shutdown file was found (kafka.log.LogManager)
`
	log := filepath.Join(t.TempDir(), "server.log")
	must(t, os.WriteFile(log, []byte(lines), 0o644))
	expectProse(t, "loss --server-log "+log, doubtfulDisks(t, "two-disks"), 1, `LOST\?`)
}

func TestRecoveryPointStaysBelowATornSegment(t *testing.T) {
	broker := filepath.Join(doubtfulDisks(t, "catch-up"), "broker-2")
	changeFile(t, filepath.Join(broker, "orders-0/00000000000000000040.log"), 0, func(b []byte) []byte { return b[:len(b)-50] })
	changeFile(t, filepath.Join(broker, "recovery-point-offset-checkpoint"), 0, func([]byte) []byte { return make([]byte, 20) })
	copied := time.Now()
	must(t, filepath.WalkDir(broker, func(path string, _ fs.DirEntry, _ error) error { return os.Chtimes(path, copied, copied) }))
	runWith(t, []int{0}, "prestart", "--repair", broker)
	requireContent(t, filepath.Join(broker, "recovery-point-offset-checkpoint"), "0\n1\norders 0 40\n")
}

func TestOKNamesItsAssumption(t *testing.T) {
	disks := doubtfulDisks(t, "stray")
	for _, verb := range []string{"verdict", "loss"} {
		expectProse(t, verb, disks, 0, "This assumes that the brokers ran. If all were down: kafsck --stopped ", "! 1[.] ")
		expectProse(t, verb+" --running 1", disks, 0, "!--stopped")
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestTailOfAFailoverInABackupIsNoProblem(t *testing.T) {
	disks := doubtfulDisks(t, "in-flight")
	earlier := doubtfulDisks(t, "in-flight")
	rename(t, earlier+"/broker-1", disks+"/broker-1.bak")
	must(t, os.RemoveAll(disks+"/broker-1/orders-0"))
	rename(t, earlier+"/broker-2/orders-0", disks+"/broker-1/orders-0")
	expectProse(t, "verdict", disks, 0, "^OK", "offsets 20–24")
	expectProse(t, "diff", disks, 1, "replaced offsets 20–24", "perhaps committed")
}
