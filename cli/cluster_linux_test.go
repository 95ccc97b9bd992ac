package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kafsck/format/checkpoint"
	"kafsck/format/restorecall"
	"kafsck/internal/buildinfo"
	"kafsck/internal/fixture"
	"kafsck/internal/words"
)

const asking = " --bootstrap-server kafka-1:9092"

// askedBroker is the recorded broker 2 after a kill, and a kafsck-restore that gives prepared answers about it.
type askedBroker struct {
	t        *testing.T
	dir, bin string
	*restorecall.Survey
}

// newAskedBroker begins with the answer that broker 1 has taken over every log at its end.
func newAskedBroker(t *testing.T) *askedBroker {
	b := &askedBroker{t: t, dir: fixture.Unpack(t, "one-broker/killed/broker-2"), bin: t.TempDir()}
	b.Survey = &restorecall.Survey{ClusterID: "BisZw3LYREWASf74VVS_Wg", Broker: 2, Brokers: []int32{1, 3}, Partitions: map[string]*restorecall.Partition{},
		Quorum: &restorecall.Quorum{Voters: []int32{1, 2, 3}, Following: []int32{1, 3}}}
	type replica struct {
		Partition, TopicID           string
		LogStartOffset, LogEndOffset int64
		Bytes                        int64
	}
	for _, r := range typedLines[replica](t, runWith(t, []int{0}, "ls", "--json", b.dir), "replica") {
		log := &restorecall.Log{Start: r.LogStartOffset, End: r.LogEndOffset + 10, HighWatermark: &r.LogEndOffset, Bytes: &r.Bytes}
		for _, e := range checkpoint.ParseEpochs([]byte(contentOf(filepath.Join(b.dir, r.Partition, "leader-epoch-checkpoint")))).Entries {
			log.Epochs = append(log.Epochs, restorecall.Epoch{Epoch: e.Epoch, Start: e.StartOffset})
		}
		log.Epochs = append(log.Epochs, restorecall.Epoch{Epoch: 9, Start: r.LogEndOffset})
		b.Partitions[r.Partition] = &restorecall.Partition{TopicID: r.TopicID, Leader: 1, LeaderEpoch: 9, Replicas: []int32{1, 2, 3}, ISR: []int32{1, 3}, Log: log,
			Settings: &restorecall.Settings{AllowsUnclean: new(false)}}
	}
	script := fmt.Sprintf(`#!/bin/sh
cd %q
case "$*" in *--version*) echo %q; exit;; esac
read -r question
read -r answer < answer || { echo "kafsck-restore: no answer within 10s" >&2; exit 2; }
echo "$answer"
if [ -f later ]; then read -r answer < later; echo "$answer" > answer; fi
`, b.bin, fmt.Sprint("kafsck-restore ", buildinfo.This()))
	must(t, os.WriteFile(filepath.Join(b.bin, "kafsck-restore"), []byte(script), 0o755))
	t.Setenv("PATH", b.bin)
	return b
}

// own makes the copy look like the broker's own directory, in which a checkpoint is newer than the lock file.
func (b *askedBroker) own() *askedBroker {
	write(b.t, filepath.Join(b.dir, ".lock"), "")
	later := time.Now().Add(time.Second)
	must(b.t, os.Chtimes(filepath.Join(b.dir, "replication-offset-checkpoint"), later, later))
	return b
}

func (b *askedBroker) store(name string) {
	write(b.t, filepath.Join(b.bin, name), string(sure(json.Marshal(b.Survey)))+"\n")
}

func (b *askedBroker) expect(command string, code int, patterns ...string) {
	b.t.Helper()
	b.store("answer")
	expectProse(b.t, command+asking, b.dir, code, patterns...)
}

// forkAt lets the next epoch begin before the end of the broker's orders-1, whose high watermark is 864 of 866.
func (b *askedBroker) forkAt(offset int64) {
	epochs := b.Partitions["orders-1"].Log.Epochs
	last := len(epochs) - 1
	epochs[last] = restorecall.Epoch{Epoch: epochs[last-1].Epoch + 1, Start: offset}
}

func (b *askedBroker) flipBit() { editing("orders-1/*.log", 1, withFlippedBit)(b.t, b.dir) }

func (b *askedBroker) hasLog() bool { return exists(filepath.Join(b.dir, "orders-1")) }

func (b *askedBroker) start() {
	holdLock(b.t, b.dir)
	b.Brokers = []int32{1, 2, 3}
	for _, p := range b.Partitions {
		p.ISR = b.Brokers
	}
}

func TestVerdictTestsTheConditionsOfTheStart(t *testing.T) {
	const start, byEye = "Start broker 2", "kafka-topics.sh"
	for _, c := range []struct {
		name   string
		change func(*askedBroker)
		code   int
		says   []string
	}{
		{"all hold", func(*askedBroker) {}, 0, []string{"^OK", "but no batches", "kafsck prestart", start, "!" + byEye}},
		{"the tail of a failover", func(b *askedBroker) { b.forkAt(864) }, 0, []string{"^OK", "truncates 2 records .* orders-1 .offsets 864–865", start}},
		{"a hidden topic", func(b *askedBroker) { delete(b.Partitions, "orders-1") }, 2, []string{"may not see it", byEye, start}},
		{"another broker's partition without a leader", func(b *askedBroker) { b.Leaderless = []string{"other-0"} }, 0, []string{"^OK", "No leader answers for other-0", start}},
		{"a leader that cannot be reached", func(b *askedBroker) {
			b.Silent = []int32{1}
			b.Addresses = map[int32]string{1: "inner:9092"}
			for _, p := range b.Partitions {
				p.Log = nil
			}
		}, 2, []string{"cannot reach broker 1, the leader of .* at inner:9092", "!" + start}},
		{"a session that has not ended", func(b *askedBroker) {
			b.Brokers = []int32{1, 2, 3}
			b.Silent = []int32{2}
			b.Partitions["orders-1"] = &restorecall.Partition{Leader: 2, Replicas: b.Brokers, ISR: b.Brokers}
		}, 2, []string{"has not noticed yet", "!" + start}},
		{"the broker runs on another disk", func(b *askedBroker) { b.Brokers = []int32{1, 2, 3} }, 0, []string{"does not run on these directories", "!" + start, "!DONE"}},
		{"a longer follower", func(b *askedBroker) {
			b.Partitions["orders-1"] = &restorecall.Partition{Leader: -1, Replicas: []int32{1, 2}, ELR: []int32{2}, Ends: map[int32]int64{1: 870}}
		}, 1, []string{"^DO NOT START", "broker 1 has offsets 866–869", "run this again without --bootstrap-server", "!" + start}},
		{"another cluster", func(b *askedBroker) { b.ClusterID = "theirs" }, 64, []string{`leads to the cluster "theirs"`, "!" + start}},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newAskedBroker(t)
			c.change(b)
			b.expect("verdict", c.code, c.says...)
		})
	}
}

func TestWithoutAnAnswerTheVerdictIsTheOfflineOne(t *testing.T) {
	b := newAskedBroker(t).own()
	b.flipBit()
	expectProse(t, "verdict", b.dir, 1, "add --bootstrap-server HOST:9092", "mv -- orders-1")
	expectProse(t, "verdict"+asking, b.dir, 3, "no answer within 10s", "mv -- orders-1", "!add --bootstrap-server")
	expectProse(t, "repair --yes"+asking, b.dir, 3, "no answer within 10s", "mv -- orders-1")
	t.Setenv("PATH", t.TempDir())
	expectProse(t, "verdict"+asking, b.dir, 3, "needs kafsck-restore", "mv -- orders-1")
	if !b.hasLog() {
		t.Error("the log was moved")
	}
}

func TestOnlyCopiesAreSavedBeforeTheStart(t *testing.T) {
	b := newAskedBroker(t)
	b.forkAt(840)
	out := filepath.Join(t.TempDir(), "lost.jsonl")
	b.expect("verdict", 1, "^DO NOT START", "LOST", "orders-1", "kafsck export --lost", "!--saved", "!Start broker 2")
	b.expect("loss", 1, "840–863")
	b.expect("loss --json", 1, `"outcome":"truncates"`, `!"kind":"start"`)
	b.expect("repair --yes", 1, "kafsck export --lost", "!Start broker 2", "!KEPT")
	b.expect("export --lost --out "+out, 0, "SAVED", "--saved", "!Start broker 2")
	if records := ofType(t, contentOf(out), "record"); len(records) != 26 || strings.Count(contentOf(out), `"mark":"unknown"`) < 26 {
		t.Errorf("the export has %d records:\n%s", len(records), contentOf(out))
	}
	b.expect("verdict --saved "+out, 1, "Start broker 2.* export the lost records again.* only the safety copy.* --saved", "!kafsck-restore")
}

func TestRepairKeepsAllThatTheStartTruncates(t *testing.T) {
	b := newAskedBroker(t).own()
	b.forkAt(840)
	b.expect("repair", 1, "PLAN save the newest records", "!Start broker 2")
	b.expect("repair --yes", 1, "LOST", "KEPT the ends", "Start broker 2", "!kafsck prestart /")
	b.expect("verdict", 1, "Start broker 2", "!kafsck export")
}

func TestRepairMovesALogAside(t *testing.T) {
	b := newAskedBroker(t).own()
	b.flipBit()
	damaged := contentsOf(t, filepath.Join(b.dir, "orders-1"))
	b.expect("verdict", 1, "DAMAGED", "kafsck repair --bootstrap-server", "!mv --")
	b.expect("repair --yes", 1, "--confirm refetch", "!Start broker 2")
	requireSameContents(t, "without a confirmation", contentsOf(t, filepath.Join(b.dir, "orders-1")), damaged)
	b.expect("repair --yes --confirm refetch", 0, "KEPT", "Undo: ", "Start broker 2", "!mv --", `!kafka-\S+\.sh`, "!throttle")
	if b.hasLog() {
		t.Fatal("the log is still there")
	}
	expectProse(t, "repair undo", b.dir, 0)
	requireSameContents(t, "after the undo", contentsOf(t, filepath.Join(b.dir, "orders-1")), damaged)
}

func TestTheStartNamesAnUnprovedSettingOfUncleanElections(t *testing.T) {
	const line = "If a controller's server.properties has unclean.leader.election.enable=true, first set it to false for the topic orders"
	for _, isFromBroker := range []bool{true, false} {
		b := newAskedBroker(t).own()
		b.flipBit()
		b.Partitions["orders-1"].Settings.IsUncleanFromBroker = isFromBroker
		b.expect("repair --yes --confirm refetch", 0, "refetch: moves", "Start broker 2", words.When(!isFromBroker, "!")+line)
	}
}

func TestRepairLeavesALogOfAnEarlierTopicToTheStart(t *testing.T) {
	b := newAskedBroker(t).own()
	b.flipBit()
	editing("payments-0/*.log", 1, withFlippedBit)(t, b.dir)
	b.Partitions["orders-1"].TopicID = "AAAAAAAAAAAAAAAAAAAAAg"
	if b.expect("repair --yes --confirm refetch", 0, "refetch: moves", "Start broker 2", "!mv --"); !b.hasLog() {
		t.Error("the log was moved")
	}
}

func TestRepairMovesDamagedMetadataAside(t *testing.T) {
	for _, c := range []struct {
		moved string
		fault diskFault
	}{
		{"__cluster_metadata-0/quorum-state", editing("__cluster_metadata-0/quorum-state", 0, allZeros)},
		{"__cluster_metadata-0", editing("__cluster_metadata-0/*.log", -1, withFlippedBit)},
	} {
		b := newAskedBroker(t).own()
		c.fault(t, b.dir)
		b.Quorum.Following = []int32{1}
		b.expect("repair --yes --confirm refetch", 1, "voter 3 is not following", "!Start broker 2")
		b.Quorum.Following = []int32{1, 3}
		b.expect("verdict", 1, "kafsck repair --bootstrap-server", "!mv --")
		b.expect("repair --yes --confirm refetch", 0, "REPAIRED /", "Start broker 2", "!mv --")
		moved := filepath.Join(b.dir, c.moved)
		isGone := !exists(moved)
		if expectProse(t, "repair undo", b.dir, 0); !isGone || !exists(moved) {
			t.Errorf("%s was not moved and put back", c.moved)
		}
	}
}

func TestRepairThrottlesALargeRefetch(t *testing.T) {
	b := newAskedBroker(t).own()
	b.flipBit()
	b.Partitions["orders-1"].Log.Bytes = new(int64(1 << 30))
	aside := t.TempDir()
	b.expect("repair --yes --confirm refetch --aside "+aside, 0, `--add-config .?leader.replication.throttled.replicas=\[1:1\].* Start broker 2.* --delete-config`)
	if len(glob(t, aside, "*/orders-1/*.log")) != 7 {
		t.Error(filesBelow(aside))
	}
}

func TestRepairMovesNothingWithoutProof(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*askedBroker, *restorecall.Partition)
		code   int
		says   string
	}{
		{"a copy", func(b *askedBroker, _ *restorecall.Partition) { must(t, os.Remove(filepath.Join(b.dir, ".lock"))) }, 1, "mv -- orders-1"},
		{"still in the ISR", func(_ *askedBroker, p *restorecall.Partition) { p.ISR = []int32{1, 2} }, 1, "can still be elected"},
		{"no room", func(_ *askedBroker, p *restorecall.Partition) { p.Log.Bytes = new(int64(1 << 60)) }, 1, "Make room"},
		{"an unknown size", func(_ *askedBroker, p *restorecall.Partition) { p.Log.Bytes = nil }, 1, "kafka-log-dirs.sh.* mv -- orders-1"},
		{"a hidden topic", func(b *askedBroker, _ *restorecall.Partition) { delete(b.Partitions, "orders-1") }, 3, "another broker as Leader of orders-1.* mv -- orders-1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newAskedBroker(t).own()
			b.flipBit()
			c.change(b, b.Partitions["orders-1"])
			if b.expect("repair --yes --confirm refetch", c.code, c.says); !b.hasLog() {
				t.Error("the log was moved")
			}
		})
	}
}

func TestRepairAsksAgainBeforeTheMove(t *testing.T) {
	b := newAskedBroker(t).own()
	b.flipBit()
	p := b.Partitions["orders-1"]
	p.Leader = 3
	b.store("later")
	p.Leader = 1
	if b.expect("repair --yes --confirm refetch", 4, "the leader of orders-1 has changed"); !b.hasLog() {
		t.Error("the log was moved")
	}
}

func TestVerdictAfterTheStart(t *testing.T) {
	b := newAskedBroker(t).own()
	b.expect("repair --yes", 0, "KEPT", "Start broker 2")
	b.start()
	b.expect("verdict", 0, "^DONE broker 2 is in sync in all 18 partitions")
	b.expect("verdict --json", 0, `"done":true`, `"outcome":"in-sync"`)
	b.expect("verdict --topic orders", 0, "!DONE")
	b.Partitions["elsewhere-0"] = b.Partitions["orders-0"]
	b.expect("verdict", 2, "!DONE", "all log directories")
	delete(b.Partitions, "elsewhere-0")
	log := b.Partitions["orders-1"].Log
	log.HighWatermark = &log.End
	b.expect("verdict", 2, "^CATCHING UP", "!DONE", "!You may delete")
	b.Partitions["orders-1"].OwnEnd = log.End // it has fetched them since its files were listed
	b.expect("verdict", 0, "^DONE")
	b.Partitions["orders-1"].ISR = []int32{1, 3}
	b.expect("verdict", 2, "^CATCHING UP", `orders-1 \(10 offsets behind\)`)
	delete(b.Partitions, "orders-1")
	b.expect("verdict", 2, "!DONE", "may not see it")
}
