package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// In this recording, three brokers have stopped cleanly. epochs-0 has the offsets 0–349, and a client has deleted 0–60 of
// epochs-trimmed-0.
const stoppedCluster = "epoch-history/stage-b"

const (
	startsName     = "log-start-offset-checkpoint"
	trimmedEpochs  = "epochs-trimmed-0/leader-epoch-checkpoint"
	onlyTrimmed    = "0\n1\nepochs-trimmed 0 61\n"
	withWrongStart = "0\n2\nepochs-trimmed 0 61\nepochs 0 230\n"
)

func TestOnlyARepairLowersAStartThatItsEpochFileContradicts(t *testing.T) {
	broker := filepath.Join(fixture.Unpack(t, stoppedCluster), "broker-2")
	starts := filepath.Join(broker, startsName)
	write(t, starts, withWrongStart)
	expectProse(t, "prestart --repair", broker, 0, "hides records that may not have been deleted")
	if got := contentOf(starts); got != withWrongStart {
		t.Fatalf("prestart has written %q", got)
	}
	expectProse(t, "repair --yes", broker, 1, "Find out whether a client had deleted offsets 0–229 of epochs-0", "--confirm keep-deletion")
	requireContent(t, starts, withWrongStart)
	expectProse(t, "repair --yes --confirm fix-checkpoint-line", broker, 0, "consumers get these records again.* offsets 0–229 of epochs-0")
	if got := contentOf(starts); strings.Contains(got, "230") || !strings.Contains(got, "epochs-trimmed 0 61") {
		t.Errorf("the repair has written %q", got)
	}
}

func TestAConfirmedDeletionMendsTheEpochFile(t *testing.T) {
	disks := fixture.Unpack(t, stoppedCluster)
	epochs := filepath.Join(disks, "broker-2", trimmedEpochs)
	intact := contentOf(epochs)
	write(t, epochs, strings.Replace(intact, "6\n1 61\n", "7\n0 0\n1 40\n", 1))
	expectProse(t, "repair --yes", disks, 0, "rewrite-epochs", "!fix-checkpoint-line")
	if got := contentOf(epochs); got != intact {
		t.Errorf("got the epochs %q, want %q", got, intact)
	}
}

func TestARebuiltEpochFileDoesNotBeginBelowTheSegments(t *testing.T) {
	node := fixture.Unpack(t, "everyday/data")
	write(t, filepath.Join(node, startsName), "0\n1\npurged 0 15\n")
	write(t, filepath.Join(node, "purged-0/leader-epoch-checkpoint"), "junk")
	expectProse(t, "repair --yes", node, 0, "0@120")
	expectProse(t, "", node, 0, "!removed by hand")
}

func TestAllVerbsDoubtRemovedOldestSegments(t *testing.T) {
	before := fixture.Unpack(t, "everyday/data")
	after := scene{t, fixture.Unpack(t, "everyday/data")}
	after.remove("orders-0/00000000000000000000.*")
	after.expect("", 2, "^DO NOT START", "Add the oldest segments")
	after.expect("repair --yes", 2, "Add the oldest segments", "!Start broker")
	after.expect("diff "+before, 3, "^DIFFER", "!only ordinary")
}

func TestDifferentStartsGetBothRemedies(t *testing.T) {
	disks := fixture.Unpack(t, stoppedCluster)
	write(t, filepath.Join(disks, "broker-2", startsName), withWrongStart)
	write(t, filepath.Join(disks, "broker-2/epochs-0/leader-epoch-checkpoint"), "0\n3\n6 230\n9 250\n10 272\n")
	expectProse(t, "", disks, 1, "DO NOT START", "DIFFER", "--only fix-checkpoint-line", `"offset":230.* kafka-delete-records`)
	expectProse(t, "diff", disks, 1, "offsets 0–229: broker 2 begins after these")
	plan := filepath.Join(t.TempDir(), "plan.json")
	runWith(t, []int{0, 1}, "repair", "plan", "--only", "fix-checkpoint-line", "--out", plan, disks)
	runWith(t, succeeds, "repair", "apply", plan, "--in-place", "--confirm", "fix-checkpoint-line")
	expectProse(t, "", disks, 0, "the replicas agree")
}

func TestAPartitionMovedByHandKeepsItsStart(t *testing.T) {
	broker := t.TempDir()
	from := filepath.Join(broker, "d0")
	to := filepath.Join(broker, "d1")
	must(t, os.Rename(filepath.Join(fixture.Unpack(t, stoppedCluster), "broker-1"), from))
	must(t, os.Mkdir(to, 0o700))
	meta, _, _ := strings.Cut(contentOf(filepath.Join(from, "meta.properties")), "directory.id=")
	_, rest, _ := strings.Cut(strings.TrimPrefix(contentOf(filepath.Join(from, "meta.properties")), meta), "\n")
	write(t, filepath.Join(to, "meta.properties"), meta+"directory.id=c2Vjb25kIGRpc2sgMDAwMQ\n"+rest)
	write(t, filepath.Join(to, ".kafka_cleanshutdown"), contentOf(filepath.Join(from, ".kafka_cleanshutdown")))
	for _, name := range []string{startsName, "recovery-point-offset-checkpoint", "replication-offset-checkpoint"} {
		write(t, filepath.Join(to, name), "0\n0\n")
	}
	must(t, os.Rename(filepath.Join(from, "epochs-trimmed-0"), filepath.Join(to, "epochs-trimmed-0")))
	intact := contentOf(filepath.Join(to, trimmedEpochs))
	expectProse(t, "repair --yes", broker, 0, "epochs-trimmed-0 starts at 61")
	if contentOf(filepath.Join(to, startsName)) != onlyTrimmed || contentOf(filepath.Join(to, trimmedEpochs)) != intact {
		t.Errorf("got the starts %q and the epochs %q", contentOf(filepath.Join(to, startsName)), contentOf(filepath.Join(to, trimmedEpochs)))
	}
}

func TestOtherPartitionsSupplyTheTopicID(t *testing.T) {
	broker := fixture.Unpack(t, "zookeeper-busy/healthy-frozen/broker-1")
	file := filepath.Join(broker, "orders-0/partition.metadata")
	words := strings.Fields(contentOf(file))
	write(t, file, "")
	expectProse(t, "repair -n", broker, 1, words[len(words)-1], "according to its other partitions")
}

// Broker 1 is the last in-sync replica, with 200 committed records, and broker 2 has the first 100.
func TestALastReplicaWithoutItsDirectoryStaysStopped(t *testing.T) {
	disks := fixture.Unpack(t, "unclean-election/stage-a")
	must(t, os.RemoveAll(filepath.Join(disks, "broker-1/unclean-demo-0")))
	expectProse(t, "", disks, 3, "DO NOT START broker 1", "AT RISK 100 committed records", "offsets 100–199 are in no copy")
	expectProse(t, "predict leader", disks, 1, "!start its broker")

	for _, file := range glob(t, disks, "broker-1/re*-offset-checkpoint") {
		write(t, file, "0\n0\n")
	}
	expectProse(t, "", disks, 3, "DO NOT START broker 1")
	expectProse(t, "predict leader", disks, 2, "it leads with an empty log", "!start its broker")
}

func TestALineWithoutDirectoryIsHarmlessIfAnotherReplicaReachesIt(t *testing.T) {
	for broker, code := range map[string]int{"broker-1": 1, "broker-2": 0} {
		disks := fixture.Unpack(t, "zk-unclean-election/stage-a")
		must(t, os.RemoveAll(filepath.Join(disks, broker, "zk-unclean-0")))
		expectProse(t, "--topic zk-unclean", disks, code)
	}
}
