package cli

import (
	"os"
	"path/filepath"
	"testing"

	"kafsck/format/restorecall"
)

const (
	confirmedRepair = "repair --yes --confirm refetch"
	epochMarker     = `{"version":0,"brokerEpoch":7}`
)

// stopCleanly gives the broker the marker with which it stays in the ELR of every partition.
func (b *askedBroker) stopCleanly() *askedBroker {
	write(b.t, b.marker(), epochMarker)
	for _, p := range b.Partitions {
		p.ISR = []int32{1}
		p.ELR = []int32{2}
	}
	return b
}

func (b *askedBroker) marker() string { return filepath.Join(b.dir, ".kafka_cleanshutdown") }

func TestTwoMovedLogsLeaveTheELR(t *testing.T) {
	b := newAskedBroker(t).own().stopCleanly()
	b.flipBit()
	editing("orders-0/*.log", 1, withFlippedBit)(t, b.dir)
	b.expect(confirmedRepair, 0, "Start broker 2", "!quarantine")
	if b.hasLog() || contentOf(b.marker()) != "" {
		t.Errorf("the marker is %q", contentOf(b.marker()))
	}
	b.expect(confirmedRepair, 0, "Start broker 2", "!NOT READ", "!no plan can", "!mv --", "!truncate -c")
}

func TestNoMoveTakesAnotherPartitionOffline(t *testing.T) {
	b := newAskedBroker(t).own().stopCleanly()
	b.flipBit()
	b.Partitions["waiting-0"] = &restorecall.Partition{Leader: -1, Replicas: []int32{2, 4}, ELR: []int32{2, 4}}
	b.expect(confirmedRepair, 1, "waiting-0", "!Start broker 2", "!quarantine", "!--yes", "!--confirm")
	if !b.hasLog() || contentOf(b.marker()) != epochMarker {
		t.Error("something was changed")
	}
}

func TestUncleanElectionsAreOffDuringARefetch(t *testing.T) {
	const off = "kafka-1:9092 --alter --entity-type topics --entity-name orders --add-config unclean.leader.election.enable=false.* Start broker 2.*"
	for want, settings := range map[string]*restorecall.Settings{
		"empty log can lead.*" + off + "enable=true": {AllowsUnclean: new(true), SetsUnclean: true},
		off + "--delete-config unclean":              {AllowsUnclean: new(true)},
		"could not be read.* Start broker 2":         nil,
	} {
		b := newAskedBroker(t).own()
		b.flipBit()
		b.Partitions["orders-1"].Settings = settings
		b.expect(confirmedRepair, 0, want, "!HOST:9092")
	}
}

func TestEmptyDiskAsksTheCluster(t *testing.T) {
	b := newAskedBroker(t)
	meta := contentOf(filepath.Join(b.dir, "meta.properties"))
	b.dir = t.TempDir()
	b.Partitions["single-0"] = &restorecall.Partition{Leader: -1, Replicas: []int32{2}}
	for _, verb := range []string{"verdict", "repair"} {
		b.expect(verb, 2, "--cluster-id="+b.ClusterID, "only replica of single-0.* Start broker 2", "!kafka-topics.sh")
	}
	write(t, filepath.Join(b.dir, "meta.properties"), meta)
	b.Partitions["orders-1"] = &restorecall.Partition{Leader: -1, Replicas: []int32{1, 2}, ELR: []int32{2}}
	for _, verb := range []string{"verdict", "repair"} {
		b.expect(verb, 2, "No broker leads orders-1", "--dead 2", "!Start broker 2")
	}
}

func TestInSyncNeedsEveryAssignedReplica(t *testing.T) {
	b := newAskedBroker(t).own()
	b.start()
	p := b.Partitions["orders-1"]
	p.ISR = []int32{1, 3}
	p.Offline = []int32{2}
	b.OfflineDirs = []string{"/disk-2"}
	b.expect("verdict", 1, "OFFLINE", "/disk-2", "Stop broker 2")
	p.Offline = nil
	p.Replicas = p.ISR
	b.Partitions["orders-0"].Settings.Throttles = []string{"follower.replication.throttled.replicas"}
	b.expect("verdict --quick", 0, "^QUICK DONE .* 17 partitions", "no longer assigns orders-1", "--delete-config follower", "!Nothing is left")
}

func TestRepairKeepsTheProofOfALateStart(t *testing.T) {
	b := newAskedBroker(t).own()
	epochs := filepath.Join(b.dir, "orders-1", "leader-epoch-checkpoint")
	for _, file := range append(glob(t, b.dir, "orders-1/00000000000000000000.*"), epochs) {
		must(t, os.Remove(file))
	}
	for range 2 {
		expectProse(t, "repair --yes", b.dir, 1, "mv -- orders-1")
	}
	if exists(epochs) {
		t.Error("the epoch file was written")
	}
}
