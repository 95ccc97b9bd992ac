package cli

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

// corruptBatch flips a bit near the end of the nth batch of a segment.
func corruptBatch(n int) func([]byte) []byte {
	return func(data []byte) []byte {
		end := 0
		for range n + 1 {
			end += 12 + int(binary.BigEndian.Uint32(data[end+8:]))
		}
		data[end-3] ^= 1
		return data
	}
}

func TestAdviceOnABusyCluster(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "every prediction on every stage of the busy recording")
	t.Parallel()
	root := fixture.Unpack(t, "busy")
	broken := filepath.Join(root, "incident")
	_, loss := prose("loss", broken)
	total := regexp.MustCompile(`[\d,]+ committed records`).FindString(loss)
	for _, verb := range []string{"predict start", "predict leader", "repair plan"} {
		for _, stage := range []string{"incident", "healed"} {
			_, out, _ := kafsck(append(strings.Fields(verb), filepath.Join(root, stage))...)
			if n := strings.Count(out, "\n"); n == 0 || n > 100 {
				t.Errorf("%s %s: %d lines", verb, stage, n)
			}
			if stage == "incident" && (total == "" || !strings.Contains(strings.Join(strings.Fields(out), " "), total)) {
				t.Errorf("%s does not account for the %q of loss:\n%s", verb, total, out)
			}
		}
		expectProse(t, verb, filepath.Join(root, "healthy-frozen"), 0)
	}

	out := filepath.Join(t.TempDir(), "elections")
	expectProse(t, "predict leader", broken, 1, `A \(recommended\).*no outage B elect.*export the kept records`)
	expectProse(t, "predict leader --out "+out, inFolder(t, broken), 1, "Stop broker")
	files, _ := filepath.Glob(filepath.Join(out, "elect-*.json"))
	if len(files) != 1 {
		t.Fatalf("election files %v", files)
	}
	var elect struct{ Partitions []struct{ Topic string } }
	data, _ := os.ReadFile(files[0])
	steps, _ := os.ReadFile(filepath.Join(out, "steps.txt"))
	if err := json.Unmarshal(data, &elect); err != nil || len(elect.Partitions) != 31 || !bytes.Contains(steps, []byte(files[0])) {
		t.Errorf("%d partitions, %v\n%s", len(elect.Partitions), err, steps)
	}
	expectProse(t, "predict leader --out "+out, broken, exit.Refused, "exists")
}

// The only replica has 300 committed records. Recovery cuts it at the first of three faults.
func TestTotalsWithSeveralFaultsInOneLog(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "base/P1")
	if err := errors.Join(os.Remove(dir+"/.kafka_cleanshutdown"), os.Remove(dir+"/recovery-point-offset-checkpoint")); err != nil {
		t.Fatal(err)
	}
	rewrite(t, dir+"/orders-0/00000000000000000000.log", corruptBatch(5))
	rewrite(t, dir+"/orders-0/00000000000000000100.log", corruptBatch(2))
	rewrite(t, dir+"/orders-0/00000000000000000200.log", func(b []byte) []byte { return b[:len(b)-100] })
	expectProse(t, "loss", dir, 1, " 30 committed records")
	expectProse(t, "predict leader", dir, 1, "best leader loses (at least )?250 committed records", "LOST SO FAR (at least )?30 committed records")
	expectProse(t, "predict start", dir, 1, `orders-0, offsets 50–299\)`, "250 in all", "LOST SO FAR (at least )?30 committed records")
}

// Recorded on Kafka 3.7.2 by fork in conformance/live/procedures.py. Broker 1 must start to lead one
// partition, and holds the last copy of records in six others that need no election.
func TestLostRecordsAreSavedBeforeAnyStart(t *testing.T) {
	t.Parallel()
	expectProse(t, "predict leader --kafka 3.7", "testdata/stopped-holder.tar.zst", 1, `Keep broker 1 stopped.*--keep.*Later: .*start broker 1; export the kept records`)
}

// Broker 1 is the best leader of one partition and cannot start because of another.
func TestRepairsComeBeforeElections(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "divergence/stage-b")
	rewrite(t, dir+"/broker-1/div-unclean-shorter-0/leader-epoch-checkpoint", func([]byte) []byte { return []byte("x\n") })
	expectProse(t, "predict leader --full", dir, 1, "Keep brokers 1 and 2 stopped.*plan the repair", "![Ss]tart broker 1.*plan the repair")
	expectProse(t, "predict leader --out "+filepath.Join(t.TempDir(), "elections"), dir, 1, "repair plan", "![Ss]tart broker 1.*repair plan")
	expectProse(t, "predict leader --partition div-multi-0", dir, 1, ` 1[.] Only some partitions were checked`, "![Ss]tart broker 1")
	plan := filepath.Join(t.TempDir(), "plan.json")
	expectProse(t, "repair plan --out "+plan, dir, 1, "rewrite-epochs", "truncate")
	out := filepath.Join(t.TempDir(), "repaired")
	if code, text := prose("repair", "apply", plan, "--confirm", "truncate", "--out", out); code > exit.Findings || strings.Contains(text, "must be confirmed") {
		t.Errorf("--confirm by kind: exit code %d: %s", code, text)
	}
	if _, text := prose("predict", "start", out+"/broker-1"); !strings.Contains(text, "broker 1 starts") {
		t.Error(text)
	}
}

// After a shutdown of the whole cluster, the last broker to stop is the only one that can lead some partitions.
func TestNoStepWaitsForALeaderThatStartsLater(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "way-back/separate/stopped")
	if err := os.Truncate(dir+"/broker-1/orders-0/00000000000000000073.log", 464); err != nil {
		t.Fatal(err)
	}
	folder := inFolder(t, dir)
	kafsck("repair", "plan", "--out", folder+"/plan.json", folder)
	runWith(t, succeeds, "repair", "apply", folder+"/plan.json", "--in-place")
	_, text := prose(folder)
	if !strings.Contains(text, "Start brokers 2 and 3 in any order, and wait until all but 6 partitions have a leader") {
		t.Error(text)
	}
}

// In this recording broker 2, started first, was elected and 20 committed records were lost.
func TestStaticUncleanSetting(t *testing.T) {
	t.Parallel()
	root := fixture.Unpack(t, "static-unclean")
	dir, given := inFolder(t, root+"/copies"), "predict leader --server-properties "+root+"/controller.properties"
	expectProse(t, "check", dir, 0, "!snapshot-conflict") // its snapshots follow a ClearElrRecord
	const inOrder = "Start broker 1, and wait until every partition has a leader.*Only then start broker 2"
	expectProse(t, given, dir, 0, inOrder, "unclean.leader.election.enable is true")
	expectProse(t, given+" --json", dir, 0, `"uncleanLeaderElection":true`)
	expectProse(t, "predict leader", dir, 0, inOrder)
	expectProse(t, given+" --kafka 3.7", dir, 0, "!enable is true") // KRaft ignores the setting before 3.9
	for content, want := range map[string]string{
		"process.roles=controller\n": "!enable is true",
		"process.roles=broker\n":     inOrder,
		"process.roles=controller\r\nunclean.leader.election.enable = True \r\n": "enable is true.*" + inOrder,
	} {
		rewrite(t, root+"/controller.properties", func([]byte) []byte { return []byte(content) })
		expectProse(t, given, dir, 0, want)
	}
}

func TestThrottleByRelease(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "kraft39-unclean-election/stage-b")
	const catchup = "predict catchup --throttle 1KB --leader-throttle 1KB --all --kafka "
	expectProse(t, catchup+"3.8", dir, 1, "!--entity-default", "as soon as it is up.*--entity-name 2 --add-config leader.*--entity-name 1 --add-config follower")
	expectProse(t, catchup+"3.9", dir, 1, "--entity-default")
}

// editBatches calls edit on each batch of a segment and corrects the checksums.
func editBatches(edit func(batch []byte)) func([]byte) []byte {
	return func(data []byte) []byte {
		for rest := data; len(rest) > 0; {
			b := rest[:12+binary.BigEndian.Uint32(rest[8:])]
			edit(b)
			binary.BigEndian.PutUint32(b[17:], crc32.Checksum(b[21:], crc32.MakeTable(crc32.Castagnoli)))
			rest = rest[len(b):]
		}
		return data
	}
}

func TestUncleanSettingInHistory(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "kraft39-unclean-election/stage-b")
	replace := func(old, with string) {
		logs, _ := filepath.Glob(dir + "/*/__cluster_metadata-0/*.log")
		for _, name := range logs {
			rewrite(t, name, editBatches(func(b []byte) { copy(b, bytes.ReplaceAll(b, []byte(old), []byte(with))) }))
		}
	}
	replace("true", "True")
	expectProse(t, "history --full", dir, 1, `enable was true \(topic config`)
	replace("metadata.version\x00\x15", "metadata.version\x00\x13") // from 3.9 to 3.7
	expectProse(t, "history --full", dir, 1, "before 3.9 ignores unclean")
}

// One producer's transaction stays open for 30 minutes; the coordinator is not among the inputs.
func TestTransactionLimitIsAssumed(t *testing.T) {
	t.Parallel()
	dir := logtest.Dir(t, fmt.Sprintf("broker 1\ntopic t-0 ; segment 0 ; batch pid=1 pepoch=0 txn appendtime=%d ; batch appendtime=%d", logtest.T0, logtest.T0+30*60_000))
	written := time.UnixMilli(logtest.T0)
	if err := filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Chtimes(name, written, written))
	}); err != nil {
		t.Fatal(err)
	}
	properties := filepath.Join(t.TempDir(), "server.properties")
	write(t, properties, "transaction.max.timeout.ms=3600000\n")
	for _, verb := range []string{"", "check"} {
		_, assumed := prose(append(strings.Fields(verb), "--json", dir)...)
		_, given := prose(append(strings.Fields(verb), "--json", "--server-properties", properties, dir)...)
		if !strings.Contains(assumed, "may be hanging") || !strings.Contains(assumed, "find-hanging") || strings.Contains(assumed, "abort --topic") || strings.Contains(given, "hanging-transaction") {
			t.Errorf("assumed: %s\ngiven: %s", assumed, given)
		}
		expectProse(t, verb+" --max-transaction-timeout 15m", dir, 1, "is hanging")
	}
}

// Epoch 16 is real, but in the middle of this log.
func TestFlippedEpochAtTheEdgeOfALog(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "epoch-history/stage-c")
	first, _ := filepath.Glob(dir + "/broker-1/epochs-0/*.log")
	rewrite(t, first[0], func(b []byte) []byte { b[15] = 16; return b })
	last, _ := filepath.Glob(dir + "/broker-2/epochs-0/*.log")
	rewrite(t, last[len(last)-1], func(data []byte) []byte {
		var final []byte
		editBatches(func(b []byte) { final = b })(data)
		final[15] = 16
		return data
	})
	expectProse(t, "--json --topic epochs", dir, 1, `"epoch-out-of-line".*"epoch-out-of-line"`, "!epoch-fork")
}

func TestAdviceOnHealthyHotCopies(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "every prediction on several hot copies")
	t.Parallel()
	root := fixture.Unpack(t, "hot-copies")
	for _, stage := range []string{"name-order", "reverse-order", "during-cleaning", "fast", "kafka-3.9"} {
		for _, verb := range []string{"predict start", "predict leader", "predict catchup", "repair plan"} {
			code, out, _ := kafsck(append(strings.Fields(verb), filepath.Join(root, stage))...)
			allowed := exit.Incomplete
			if stage == "kafka-3.9" && (verb == "repair plan" || verb == "predict catchup") {
				allowed |= exit.Findings // one follower really has an uncommitted record of an earlier leader
			}
			if code&^allowed != 0 || strings.HasPrefix(out, "PLAN") || strings.Count(out, "\n") > 100 || strings.Contains(out, "To do") {
				t.Errorf("%s %s: exit code %d\n%s", verb, stage, code, out)
			}
		}
	}
}

// The metadata name a leader, but the repair stops all three replicas, and one of them is short.
func TestAnEntireISRIsJudgedAsStopped(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "unpacks the busy recording")
	t.Parallel()
	dir := fixture.Unpack(t, "busy/healthy-frozen")
	const segment = "/safe-1/00000000000000000000.log"
	rewrite(t, dir+"/broker-1"+segment, corruptBatch(3))
	rewrite(t, dir+"/broker-3"+segment, corruptBatch(9))
	rewrite(t, dir+"/broker-5"+segment, func(b []byte) []byte { return b[:9000] })
	expectProse(t, "--json", dir, 1, "Say whether brokers 1 and 3 were running", "![Ss]tart brokers")
	expectProse(t, "--json --running 1,3,5", dir, 1, `"kind":"stop","brokers":\[1\]`, "![Ss]tart brokers")
	expectProse(t, "--json --down 5 --keep "+filepath.Join(t.TempDir(), "incident-1"), dir, 1, "Stop any of brokers 1, 3 and 5 .*kafsck --stopped", "![Ss]tart brokers")
	expectProse(t, "--stopped --json --keep "+filepath.Join(t.TempDir(), "incident-1"), dir, 3, "extends every replica")
}

// Broker 3 would start with an empty log of orders-9, and Kafka may elect it.
func TestAReplicaWithoutItsDirectoryIsNotStarted(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "unpacks the busy recording")
	t.Parallel()
	dir := fixture.Unpack(t, "busy/healthy-frozen")
	if err := os.RemoveAll(dir + "/broker-3/orders-9"); err != nil {
		t.Fatal(err)
	}
	expectProse(t, "--stopped", dir, 3, ` 1[.] Broker 3 has no directory of orders-9`, "![Ss]tart brokers")
}
