package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// moveAside damages orders-1, and lets a repair move it. It returns the backup.
func (b *askedBroker) moveAside(flags string) string {
	b.flipBit()
	b.expect("repair --yes --confirm refetch"+flags, 0, "Start broker 2")
	return glob(b.t, filepath.Dir(b.dir), "broker-2.kafsck-*")[0]
}

// refetch starts the broker with the given segments of the leader's orders-1, and without kept ends.
func (b *askedBroker) refetch(keeps func(index int) bool) {
	log := filepath.Join(b.dir, "orders-1")
	must(b.t, os.CopyFS(log, os.DirFS(filepath.Join(fixture.Unpack(b.t, "one-broker/killed/broker-2"), "orders-1"))))
	for i, segment := range glob(b.t, log, "*.log") {
		if keeps(i) {
			continue
		}
		for _, file := range glob(b.t, log, strings.TrimSuffix(filepath.Base(segment), "log")+"*") {
			must(b.t, os.Remove(file))
		}
	}
	for _, file := range glob(b.t, b.dir, "*prestart*") {
		must(b.t, os.Remove(file))
	}
	for _, file := range glob(b.t, b.dir, "re*-offset-checkpoint") {
		write(b.t, file, "0\n0\n")
	}
	epochs := filepath.Join(log, "leader-epoch-checkpoint")
	write(b.t, epochs, runWith(b.t, succeeds, "repair", "epochs", log, "--out", "-"))
	b.start()
}

func everySegment(int) bool { return true }

func TestDoneNamesTheBackup(t *testing.T) {
	b := newAskedBroker(t).own()
	backup := b.moveAside("")
	b.refetch(everySegment)
	b.expect("verdict --quick", 0, "^QUICK DONE", "Backup: "+backup, "Delete it only once this says DONE", "!You may delete", "!1\\. ")
	const withoutMovedLog = "4,597 batches"
	b.expect("verdict", 0, "^DONE", withoutMovedLog, "Backup: "+backup, "You may delete it now")
	b.expect("verdict --json", 0, `"type":"backup"`)
}

func TestDoneKeepsABackupWithRecordsThatHaveNotExpired(t *testing.T) {
	b := newAskedBroker(t).own()
	b.moveAside("")
	b.refetch(func(i int) bool { return i > 0 })
	epochs := filepath.Join(b.dir, "orders-1/leader-epoch-checkpoint")
	write(t, epochs, strings.Replace(contentOf(epochs), " 0\n", " 134\n", 1))
	leader := b.Partitions["orders-1"].Log
	leader.Start = 134
	leader.Epochs[0].Start = 134
	b.expect("verdict", 0, "^DONE", "Keep it, unless a client has deleted offsets 0–133 of orders-1", "!You may delete")
}

func TestAMovedLogHasWhatTheLeaderLacks(t *testing.T) {
	b := newAskedBroker(t).own()
	b.moveAside("")
	b.refetch(func(i int) bool { return i != 3 })
	b.expect("verdict", 1, "LOST", "The leader itself lacks", "kafsck export --lost", "!DONE", "!--confirm refetch", "!mv --")
	out := filepath.Join(t.TempDir(), "lost.jsonl")
	b.expect("export --lost --out "+out, 0, "SAVED")
	if len(ofType(t, contentOf(out), "record")) < 100 {
		t.Errorf("the export lacks records:\n%s", contentOf(out))
	}
}

func TestAMissingFolderOfAsideIsNamed(t *testing.T) {
	b := newAskedBroker(t).own()
	aside := t.TempDir()
	b.moveAside(" --aside " + aside)
	b.refetch(everySegment)
	b.expect("verdict", 0, "^DONE", "Backup: "+aside)
	must(t, os.RemoveAll(aside))
	b.expect("verdict", 2, aside+".* was not read", "!^DONE")
}

func TestAStuckReplicaLeadsToItsLeader(t *testing.T) {
	b := newAskedBroker(t).own()
	backup := b.moveAside("")
	b.refetch(func(i int) bool { return i < 3 })
	p := b.Partitions["orders-1"]
	p.ISR = []int32{1, 3}
	p.StuckAt = new(int64(400))
	b.expect("verdict --quick", 2, "Not catching up: orders-1 .it stays at offset 400, and broker 1 leads", "LEADER_DIR BACKUP", backup, "!--confirm refetch")
}

func TestADamagedLeaderHasLostNothingBesideInSyncReplicas(t *testing.T) {
	b := newAskedBroker(t).own()
	b.flipBit()
	b.start()
	b.Partitions["orders-1"].Leader = 2
	b.expect("verdict", 1, "DAMAGED", "Stop broker 2", "!LOST")
}

func TestTheRepairAfterAStopReadsWhatAQuickRunHasFound(t *testing.T) {
	b := newAskedBroker(t).own()
	b.flipBit()
	b.start()
	b.expect("verdict --quick", 1, "Stop broker 2", "kafsck repair --bootstrap-server", `!kafsck repair[^$]*--quick`)
}

func TestDoneNamesWhatNoRestoreCouldSend(t *testing.T) {
	b := newAskedBroker(t).own()
	b.start()
	receipt := filepath.Join(t.TempDir(), "lost.jsonl.receipt")
	write(t, receipt, `{"type":"kafsck-restore-receipt","version":1,"clusterId":"`+b.ClusterID+`"}
{"type":"partition","topic":"orders","partition":1,"ranges":[{"from":490,"to":500,"epochs":[0],"grade":"yes","saved":"no-copy","complete":true}]}
{"type":"summary","partitions":1}
`)
	b.expect("verdict --known "+receipt, 0, "^DONE", "no intact copy had them: offsets 490–499 of orders-1")
}

func TestATieredReplicaNeedsItsRemoteEpochs(t *testing.T) {
	b := newAskedBroker(t).own()
	log := filepath.Join(b.dir, "orders-1")
	for _, file := range glob(t, log, "00000000000000000000.*") {
		must(t, os.Remove(file))
	}
	epochs := filepath.Join(log, "leader-epoch-checkpoint")
	_, local, _ := kafsck("repair", "epochs", log, "--out", "-")
	write(t, epochs, strings.Replace(local, " 0\n", " 134\n", 1))
	b.start()
	b.Partitions["orders-1"].Settings.IsTiered = true
	b.expect("verdict", 1, "lacks the epochs of offsets 0–133", "!DONE")
}

func TestAKilledSingleNodeNeedsNoFolder(t *testing.T) {
	expectProse(t, "verdict --down 1", fixture.Unpack(t, "one-broker/single"), 2, "^UNDETERMINED", "1. Start broker 1. 2. Record the crash", "!--keep")
}
