package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// markFailed returns the flag for a server log of broker 2 in which a thread gives up orders-1.
func markFailed(t *testing.T, thread string) string {
	log := filepath.Join(t.TempDir(), "server.log")
	write(t, log, "[2027-01-05 20:44:37,209] WARN ["+thread+"] Partition orders-1 marked as failed\n")
	return " --server-log 2=" + log
}

func TestAStuckFollowerIsBlamedOnItsLeaderOnlyWithEvidence(t *testing.T) {
	b := newAskedBroker(t).own()
	b.start()
	p := b.Partitions["orders-1"]
	p.ISR = []int32{1, 3}
	p.StuckAt = new(int64(866))
	const blame = "leader probably cannot read"
	b.expect("verdict", 2, `1\. If orders-1 stays at offset 866, see whether Kafka has given it up`, "--server-log LOGS", "!"+blame)
	b.expect("verdict"+markFailed(t, "ReplicaFetcher replicaId=2, leaderId=1, fetcherId=0"), 3, "given up fetching orders-1", "Kafka tries again only", "!LEADER_DIR")
	p.ISR = b.Brokers
	p.Log.HighWatermark = new(int64(870))
	b.expect("verdict", 2, blame)
}

func TestAnUnfinishedMoveIsNotDone(t *testing.T) {
	b := newAskedBroker(t).own()
	future := filepath.Join(b.dir, "orders-1."+strings.Repeat("a", 32)+"-future")
	must(t, os.Mkdir(future, 0o755))
	write(t, filepath.Join(future, strings.Repeat("0", 20)+".log"), "")
	write(t, filepath.Join(future, "partition.metadata"), contentOf(filepath.Join(b.dir, "orders-1", "partition.metadata")))
	b.start()
	b.expect("verdict", 2, "^CATCHING UP", "not finished moving orders-1", "Wait, and run this again", "!DONE")
	b.expect("verdict"+markFailed(t, "ReplicaAlterLogDirsThread-0"), 3, "given up moving orders-1", "Kafka tries again only", "!DONE", "!Wait, and")
}
