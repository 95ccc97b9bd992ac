package cli

import (
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/internal/fixture"
)

func TestBlockedProducerKeepsTheIncidentOpen(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "arrival/self-start")
	requirePhrases(t, dir, "kafsck bundles", "transactional id payments-1 cannot commit", "may be visible only in part",
		"Stop brokers 1, 2 and 3, so that a plan can expire", "--retired-id payments-1", "!--known")
	requirePhrases(t, dir, "kafsck --retired-id payments-1 bundles", "!cannot commit", "--known")
	if fixture.Exhaustive() {
		requirePhrases(t, dir, "kafsck -q --keep incident bundles; kafsck --close --accept-loss '*' incident", "NOT CLOSED", "producer cannot commit",
			"it is not known whether a disk had", "!no disk had", "whether anything is lost in 130 partitions of ledger, orders")
	}
}

// The coordinator's log is cut back, as if the crash had taken more of it.
func TestTxnsNamesABlockedProducer(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "pipelines/self-restart")
	requirePhrases(t, dir, "kafsck txns .", "!BLOCKED")
	for _, log := range sure(filepath.Glob(dir + "/*/__transaction_state-*/*.log")) {
		data := take(log)
		put(log, data[:min(len(data), 2000)])
	}
	requirePhrases(t, dir, "kafsck txns .", "BLOCKED transactional id", "!is normal")
}

// The metadata that showed the power cut are gone.
func TestBlockedProducerIsFoundAfterARebuild(t *testing.T) {
	t.Parallel()
	requirePhrases(t, fixture.Unpack(t, "rebuilt/blocked"), "kafsck .", "transactional id copier-1 cannot commit", "!ledger-1 cannot commit")
}

// The groups' commits in the lost epoch are gone too, and the power cut took records before the brokers truncated the rest.
func TestReturnOfAFormerLeaderIsReportedWithItsDoubts(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "leader-returns/healed")
	requirePhrases(t, dir, "kafsck --server-log logs bundles", "orders (308+ records)")
	requirePhrases(t, dir, "kafsck groups --group billing --partition orders-0 --server-log logs bundles", "may have skipped offsets 188–191")
}

// Only the checks of the files need the hashes here, which the search for losses does not run.
func TestOneCollectionOfTailsHasAllThatTheVerdictAsksFor(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "zeroed-restart/healed")
	const verdict = "kafsck --json --topic ledger bundles"
	requirePhrases(t, dir, verdict, `"type":"undetermined"`)
	collect := "for n in 4 5 6; do kafsck collect node$n/d? --tails bundles --out bundles/$n.tails.kafsck; done; "
	requirePhrases(t, dir, collect+verdict, `"type":"summary"`, `!"type":"undetermined"`)
}

// Broker 6 must not be elected, so the quorum needs the node with the new disks from the first start on.
func TestSecondDirectoryOfANewVoterIsFormatted(t *testing.T) {
	t.Parallel()
	dir := filepath.Dir(fixture.Unpack(t, "rebuilt/new-voter"))
	requirePhrases(t, dir, "kafsck --new-disk 1 --keep unstated new-voter", "If all brokers were down", "!Start broker")
	requirePhrases(t, dir, "kafsck --stopped --keep incident new-voter", "kafsck --new-disk 1 incident")
	requirePhrases(t, dir, "kafsck --new-disk 1 incident", "--ignore-formatted", "Start controller 1 and broker 2", "Only then start broker 6")
}

// The producer of this recording went on committing, and its coordinator lost nothing.
func TestTransactionsThatAreVisibleInPartAreCounted(t *testing.T) {
	t.Parallel()
	requirePhrases(t, fixture.Unpack(t, "arrival/unclean"), "kafsck bundles", "At least 27 committed transactions are visible only in part", "!cannot commit")
}

// The nodes crashed at 10:15:34, and registered again 41 seconds later. The oldest lost record is from 10:15:09.
func TestCrashIsDatedBeforeTheRestart(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "arrival/self-start")
	_, out, _ := shellIn(t, dir, "kafsck --json bundles")
	crashed := time.Date(2026, 12, 30, 10, 15, 34, 0, time.UTC).UnixMilli()
	var verdict struct {
		Crashes []struct{ FromTimeMs, ToTimeMs int64 }
	}
	for line := range strings.Lines(out) {
		if strings.HasPrefix(line, `{"type":"verdict"`) {
			if err := json.Unmarshal([]byte(line), &verdict); err != nil {
				t.Fatal(err)
			}
		}
	}
	if c := verdict.Crashes; len(c) != 1 || c[0].FromTimeMs > crashed+1000 || c[0].FromTimeMs < crashed-2000 || c[0].ToTimeMs < crashed {
		t.Errorf("the crashes are %v, want one from just before %d", c, crashed)
	}
	requirePhrases(t, dir, "kafsck loss bundles", "10:15:08–10:16:16Z: replay from upstream what")
}

func TestCommitFromADeletedTopicProvesNoLoss(t *testing.T) {
	t.Parallel()
	requirePhrases(t, fixture.Unpack(t, "arrival/recreated"), "kafsck loss --json --topic audit bundles", `"type":"verdict"`, `!"type":"loss"`)
}

func TestEmptyDiskLeadsToItsFormat(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "arrival/empty-disk")
	requirePhrases(t, dir, "kafsck bundles", "DO NOT START broker 2", "1. /", "not mounted", "kafsck --new-disk 2 bundles", "!kafka-storage.sh", "!Start broker")
	requirePhrases(t, dir, "kafsck --new-disk 2 bundles", "Nothing is lost", "--config server.properties --ignore-formatted 2. Remove the empty folder lost+found",
		"find -H /srv/kafka/data2 -maxdepth 1 -name lost+found -exec rmdir {} + 3. Start broker 2", "--cluster-id=", "!rm -r", "!NOT READ")
}

func TestWhatAnEmptyDiskHeld(t *testing.T) {
	t.Parallel()
	emptied := func(patterns ...string) string {
		dir := fixture.Unpack(t, "recovery-disks/unregistered")
		for _, pattern := range append(patterns, "*/*/*-delete") {
			paths, _ := filepath.Glob(filepath.Join(dir, pattern))
			for _, path := range paths {
				if err := os.RemoveAll(path); err != nil {
					t.Fatal(err)
				}
			}
		}
		return dir
	}
	const stated = "kafsck --running 1,2 --down 3 "
	dir := emptied("broker-3/d0/*")
	requirePhrases(t, dir, stated+"--new-disk 3 --keep ../incident .", "--ignore-formatted", "Start broker 3", "!--no-initial-controllers", "!is a voter")

	// The other brokers have all their disks, so jobs-1 may only have been left out of their copies.
	dir = emptied("broker-3/d0/*", "*/*/jobs-1")
	requirePhrases(t, dir, stated+".", "1. The inputs have no in-sync replica of jobs-1", "!only copy")
	requirePhrases(t, dir, stated+"--new-disk 3 .", "--gone jobs-1", "!only copy", "!Nothing is lost")

	dir = emptied("*/d1/*")
	requirePhrases(t, dir, "kafsck --stopped .", "The old disk held the only copy of again-0")

	dir = emptied()
	if err := os.Mkdir(filepath.Join(dir, "broker-3/d2"), 0o755); err != nil {
		t.Fatal(err)
	}
	// Nothing shows that a disk is missing, so a new one is only a choice.
	requirePhrases(t, dir, stated+".", "NOT READ", "1. broker-3/d2 could not be read", "--new-disk ID", "!--new-disk 3", "!format")
}

func TestReplacedDisksOfAStoppedCluster(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "way-back")
	// Broker 2 had left the ISR first, and eligible leader replicas are left.
	requirePhrases(t, dir, "cp -a combined/stopped a && find a/broker-2/d1 -mindepth 1 -delete && kafsck a", "--new-disk 2", "!no in-sync replica")
	// The format comes before the copies, after which the disk no longer looks empty.
	requirePhrases(t, dir, "cp -a combined/stopped b && find b/broker-3/d1 -mindepth 1 -delete && kafsck --new-disk 3 b",
		"--ignore-formatted 2. Remove the empty folder", "find -H LOGDIR... -maxdepth 1 -name lost+found -exec rmdir {} + 3. Broker 3 has no directory of __consumer_offsets-1, orders-0 and state-0.")
	// The operator has copied replicas to the new disk, which only the order of the starts still concerns.
	requirePhrases(t, dir, "for p in __consumer_offsets-1 __transaction_state-0 state-0; "+
		"do cp -a b/broker-1/*/$p b/broker-3/d1; done; kafsck --new-disk 3 b", "Checked:", "!internal error")
	requirePhrases(t, dir, "cp -a separate/stopped c && rm -r c/broker-2 && mkdir c/broker-2 && kafsck --dead 2 c", "!NOT READ", "!could not be read")
}

// The cleaner keeps the header of a batch from which it has removed records, so the follower has no gap there.
func TestOnePlanReturnsKeysFromInsideABatch(t *testing.T) {
	t.Parallel()
	dir := drillWithout(t, "keys-missing-after-restore")
	const segment, base, headerSize = "state-0/00000000000000000000.log", 148, 61
	log := []byte(fileText(t, filepath.Join(dir, "broker-2/d0", segment)))
	for binary.BigEndian.Uint64(log) != base {
		log = log[12+binary.BigEndian.Uint32(log[8:]):]
	}
	header := slices.Clone(log[:headerSize])
	binary.BigEndian.PutUint32(header[8:], headerSize-12)
	binary.BigEndian.PutUint32(header[57:], 0)
	binary.BigEndian.PutUint32(header[17:], crc32.Checksum(header[21:], crc32.MakeTable(crc32.Castagnoli)))
	follower := filepath.Join(dir, "broker-3/d1", segment)
	write(t, follower, fileText(t, follower)+string(header))

	const flags = " --topic state --down 3 --known lost.jsonl.receipt broker-*"
	requirePhrases(t, dir, "kafsck repair plan --out plan.json"+flags, "truncate broker-3/d1/state-0", "fetches them from the leader")
	requirePhrases(t, dir, "kafsck repair apply plan.json --in-place --confirm truncate >&2 && kafsck diff --json --topic state broker-*", `"type":"summary"`, "!record-loss")
}

// After the restore, nothing asks for the server logs any more.
func TestServerLogsAreOfferedBeforeTheExport(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "arrival/unclean")
	shellIn(t, dir, "kafsck --keep incident-1 bundles")
	requirePhrases(t, dir, "kafsck incident-1", "kafsck export --lost", "kafsck --server-log LOGS incident-1")
}
