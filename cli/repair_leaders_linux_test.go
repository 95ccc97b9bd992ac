package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"kafsck/format/restorecall"
	"kafsck/incident/fakecluster"
	"kafsck/internal/buildinfo"
	"kafsck/internal/fixture"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/internal/sweep"
)

// The recorded brokers. One was killed, and the other has stopped cleanly.
const (
	killedBroker  = "one-broker/killed/broker-2"
	stoppedBroker = "one-broker/later"
)

// ledBroker is an askedBroker whose leader has the same logs, and sends their batches.
type ledBroker struct {
	*askedBroker
	leader *fakecluster.Leader
	intact map[string]string

	mu sync.Mutex
	// refusals are the endings of the next fetches. The samples of a compacted log's gaps do not count as such.
	refusals []restorecall.Outcome
	fetches  int
}

func newLedBroker(t *testing.T, recording string) *ledBroker {
	b := &ledBroker{askedBroker: &askedBroker{t: t, dir: fixture.Unpack(t, recording), bin: t.TempDir()}}
	b.leader = fakecluster.NewLeader(t, 1, fixture.Unpack(t, recording))
	b.Survey = b.leader.Survey(map[string]int32{killedBroker: 2, stoppedBroker: 3}[recording])
	b.own()
	b.intact = b.files()
	script := fmt.Sprintf(`#!/bin/sh
cd %q
case "$*" in *--version*) echo %q; exit;; esac
case "$*" in *batches*) echo >> starts; exec 3>&1; while read -r question; do echo "$$ $question" > questions; done; exit;; esac
read -r question
exec /bin/cat answer
`, b.bin, fmt.Sprint("kafsck-restore ", buildinfo.This()))
	must(t, os.WriteFile(filepath.Join(b.bin, "kafsck-restore"), []byte(script), 0o755))
	t.Setenv("PATH", b.bin)
	must(t, syscall.Mkfifo(filepath.Join(b.bin, "questions"), 0o600))
	questions := sure(os.OpenFile(filepath.Join(b.bin, "questions"), os.O_RDWR, 0))
	t.Cleanup(func() { questions.Close() })
	go b.serve(json.NewDecoder(questions))
	return b
}

// serve answers until the test ends, on the standard output of the process that has asked. If it fails, the program has no answer,
// which the test then sees.
func (b *ledBroker) serve(questions *json.Decoder) {
	for {
		pid, q := 0, new(restorecall.BatchQuestion)
		if questions.Decode(&pid) != nil || questions.Decode(q) != nil {
			return
		}
		w, err := os.OpenFile(fmt.Sprintf("/proc/%d/fd/3", pid), os.O_WRONLY, 0)
		if err != nil {
			continue // a run that begins again has killed this process, and others still ask
		}
		b.mu.Lock()
		isFetch := q.SampleBytes == 0
		if isFetch {
			b.fetches++
		}
		if isFetch && b.fetches <= len(b.refusals) {
			_ = restorecall.WriteEnding(w, restorecall.Ending{Outcome: b.refusals[b.fetches-1], Failure: "a refusal"})
		} else {
			_ = b.leader.Answer(w, q)
		}
		b.mu.Unlock()
		w.Close()
	}
}

// files returns Kafka's files.
func (b *ledBroker) files() map[string]string {
	files := contentsOf(b.t, b.dir)
	maps.DeleteFunc(files, func(name, _ string) bool { return strings.Contains(name, "kafsck") })
	return files
}

// requireOldBytes checks that the directory is as before its damage, except for some files that Kafka can do without or writes otherwise.
func (b *ledBroker) requireOldBytes(except ...string) {
	b.t.Helper()
	got, want := b.files(), maps.Clone(b.intact)
	for _, files := range []map[string]string{got, want} {
		maps.DeleteFunc(files, func(name, _ string) bool {
			return slices.ContainsFunc(except, func(suffix string) bool { return strings.HasSuffix(name, suffix) })
		})
	}
	requireSameContents(b.t, "after the repair", got, want)
}

func allOf(faults ...diskFault) diskFault {
	return func(t *testing.T, dir string) {
		for _, fault := range faults {
			fault(t, dir)
		}
	}
}

func removingAll(pattern string) diskFault {
	return func(t *testing.T, dir string) {
		for _, file := range glob(t, dir, pattern) {
			must(t, os.Remove(file))
		}
	}
}

func flippingAt(position int) func([]byte) []byte {
	return func(b []byte) []byte {
		b[position] ^= 4
		return b
	}
}

func withZeroedMiddle(b []byte) []byte {
	clear(b[512:4608])
	return b
}

func emptied([]byte) []byte { return nil }

func TestRepairTakesBatchesFromTheLeader(t *testing.T) {
	rebuilt := []string{".index", ".timeindex", ".snapshot"}
	for _, c := range []struct {
		name, recording string
		fault           diskFault
		differ          []string
	}{
		{"a flipped bit", stoppedBroker, editing("orders-0/*.log", 1, withFlippedBit), nil},
		{"the first batch", stoppedBroker, editing("orders-1/*.log", 0, withFlippedBit), nil},
		{"the active segment", stoppedBroker, editing("payments-0/*.log", -1, withFlippedBit), nil},
		{"a leader epoch", stoppedBroker, editing("orders-0/*.log", 1, flippingAt(12)), nil},
		{"a base offset", stoppedBroker, editing("orders-0/*.log", 1, flippingAt(4)), nil},
		{"a length", stoppedBroker, editing("orders-0/*.log", 1, flippingAt(9)), nil},
		{"zeros over transactions", stoppedBroker, editing("payments-0/*.log", 1, withZeroedMiddle), nil},
		{"zeros in an uncleaned part of a compacted log", stoppedBroker, editing("__consumer_offsets-1/*.log", 0, withZeroedMiddle), nil},
		{"a flipped bit in a cleaned part", stoppedBroker, editing("users-0/*.log", 1, withFlippedBit), nil},
		{"a segment of zeros", stoppedBroker, editing("payments-0/*.log", 1, allZeros), nil},
		{"half a segment", stoppedBroker, editing("payments-0/*.log", 1, firstHalf), nil},
		{"an emptied segment", stoppedBroker, editing("payments-0/*.log", 1, emptied), nil},
		{"a missing .log", stoppedBroker, removing("payments-0/*.log", 1), nil},
		{"a missing segment", stoppedBroker, removingAll("payments-0/*108.*"), rebuilt},
		{"a missing first .log", stoppedBroker, removing("payments-0/*.log", 0), nil},
		{"a missing first segment", stoppedBroker, removingAll("payments-0/*00000.*"), rebuilt},
		{"a wrong index too", stoppedBroker, allOf(editing("orders-0/*.log", 1, withFlippedBit), editing("orders-0/*.index", 1, flippingAt(7))), rebuilt},
		{"two places in two logs", stoppedBroker, allOf(editing("orders-0/*.log", 0, withZeroedMiddle), editing("orders-0/*.log", 2, withFlippedBit),
			editing("payments-1/*.log", 0, withFlippedBit), removing("payments-1/*.log", 1)), nil},
		{"after a kill", killedBroker, editing("payments-0/*.log", 1, withFlippedBit), nil},
		{"two missing .log files", killedBroker, allOf(removing("payments-0/*.log", 2), removing("payments-0/*.log", 2)), nil},
		{"the first two", killedBroker, allOf(removing("clicks-0/*.log", 0), removing("clicks-0/*.log", 0)), nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newLedBroker(t, c.recording)
			c.fault(t, b.dir)
			damaged := b.files()
			b.expect("repair --yes", 0, "REPAIRED /.*; no record is lost", "take-from-sibling.* from broker 1, the running leader", "Start broker", "!refetch", "!NO PATCH", "!as unclean")
			b.requireOldBytes(c.differ...)
			if _, text := b.run("verdict"); !strings.Contains(text, "Start broker") || strings.Contains(text, "DAMAGED") {
				t.Error(text)
			}
			expectProse(t, "repair undo", b.dir, 0)
			requireSameContents(t, "after the undo", b.files(), damaged)
		})
	}
}

func TestPatchLeavesATornEndToTheStart(t *testing.T) {
	b := newLedBroker(t, killedBroker)
	editing("orders-1/*.log", -1, firstHalf)(t, b.dir)
	b.intact = b.files()
	b.flipBit()
	b.expect("repair --yes", 0, "take-from-sibling", "Start broker 2", "!refetch")
	b.requireOldBytes()
}

func TestDamageThatTheStartCutsOffIsNoFailure(t *testing.T) {
	b := newLedBroker(t, killedBroker)
	editing("orders-1/*.log", -1, withFlippedBit)(t, b.dir)
	b.expect("repair --yes", 0, "Start broker 2", "!IN PART", "!refetch")
}

func TestPatchBeginsAtTheLeadersLogStart(t *testing.T) {
	b := newLedBroker(t, killedBroker)
	allOf(removing("orders-1/*.log", 0), removing("orders-1/*.log", 0))(t, b.dir)
	removing("orders-1/*.log", 0)(t, b.leader.Dir)
	log := b.Partitions["orders-1"].Log
	log.Start = b.leader.Survey(2).Partitions["orders-1"].Log.Start
	log.Epochs[0].Start = log.Start
	b.expect("repair --yes", 0, "take-from-sibling", "Start broker 2", "!refetch")
	b.requireOldBytes("orders-1/00000000000000000000.log", "orders-1/00000000000000000000.index", "orders-1/00000000000000000000.timeindex", "leader-epoch-checkpoint")
	b.expect("verdict", 0, "^OK", "Start broker")
}

// Nothing on the disk shows that this log begins too late.
func TestPatchOfOldestSegmentWithoutAnyTrace(t *testing.T) {
	for _, hasMetadata := range []bool{true, false} {
		b := newLedBroker(t, killedBroker)
		b.Partitions["orders-1"].Log.Retention = &restorecall.Retention{Bytes: -1}
		allOf(removingAll("orders-1/*00000.*"), removing("orders-1/leader-epoch-checkpoint", 0))(t, b.dir)
		metadata, away := filepath.Join(b.dir, "__cluster_metadata-0"), filepath.Join(t.TempDir(), "away")
		if !hasMetadata {
			must(t, os.Rename(metadata, away))
		}
		if _, text := b.run("repair --yes"); !strings.Contains(text, "offsets 0–133") || strings.Contains(text, "Start broker") != hasMetadata {
			t.Error(text)
		}
		if !hasMetadata {
			must(t, os.Rename(away, metadata))
		}
		b.requireOldBytes("00000.index", "00000.timeindex")
	}
}

func TestRepairMovesALogThatNoBatchesRepair(t *testing.T) {
	flip := editing("orders-0/*.log", 1, withFlippedBit)
	refusing := func(outcomes ...restorecall.Outcome) func(*ledBroker) {
		return func(b *ledBroker) { b.refusals = outcomes }
	}
	for _, c := range []struct {
		says   string
		fault  diskFault
		change func(*ledBroker)
	}{
		{"this user may not read the topic", flip, refusing(restorecall.Denied)},
		{"too much is damaged", flip, refusing(restorecall.TooLarge)},
		{`could not be fetched \(a refusal\)`, flip, refusing(restorecall.Failed)},
		{"the leader keeps changing", flip, refusing(restorecall.LeaderChanged, restorecall.LeaderChanged, restorecall.LeaderChanged)},
		{"the end of the log is damaged", editing("orders-0/*.log", -1, withZeroedEnd), refusing()},
		{"the end of the log is damaged", allOf(flip, editing("orders-0/*.log", -1, emptied)), refusing()},
		{"the cleaner has changed", removing("users-0/*.log", 1), refusing()},
		{"the cleaner has changed", editing("users-0/*.log", 2, withFlippedBit), func(b *ledBroker) {
			editing("users-0/*.log", 2, func(data []byte) []byte { return data[12+int(data[10])<<8+int(data[11]):] })(b.t, b.leader.Dir)
		}},
		{"do not fit those around the damage", flip, func(b *ledBroker) {
			must(b.t, os.RemoveAll(filepath.Join(b.leader.Dir, "orders-0")))
			must(b.t, os.Rename(filepath.Join(b.leader.Dir, "clicks-0"), filepath.Join(b.leader.Dir, "orders-0")))
		}},
	} {
		t.Run(c.says, func(t *testing.T) {
			b := newLedBroker(t, stoppedBroker)
			c.fault(t, b.dir)
			c.change(b)
			b.expect("repair --yes --confirm refetch", 0, `NO PATCH for \S+: [^.]*`+c.says, "refetch: moves", "Start broker 3", "!take-from-sibling")
		})
	}
}

func TestRepairAsksAgainAfterAnElection(t *testing.T) {
	b := newLedBroker(t, stoppedBroker)
	editing("orders-0/*.log", 1, withFlippedBit)(t, b.dir)
	b.refusals = []restorecall.Outcome{restorecall.LeaderChanged}
	b.expect("repair --yes --confirm refetch", 0, "take-from-sibling", "Start broker 3", "!NO PATCH")
	b.requireOldBytes()
}

func TestRepairLeavesALogWhoseLeaderIsDamagedToo(t *testing.T) {
	for _, fault := range []diskFault{editing("orders-0/*.log", 1, withFlippedBit), editing("orders-0/*.log", 1, withZeroedMiddle), removing("orders-0/*.log", 1)} {
		b := newLedBroker(t, stoppedBroker)
		fault(t, b.leader.Dir)
		fault(t, b.dir)
		b.intact = b.files()
		editing("payments-0/*.log", 1, withFlippedBit)(t, b.dir)
		b.expect("repair --yes --confirm refetch", 1, "the leader, broker 1, has no intact batch at offset", "On broker 1, .* kafsck --bootstrap-server .* LEADER_DIR", "!Start broker", "!refetch:")
		b.requireOldBytes()
	}
}

func TestPatchOfABadSectorTakesTheConfirmationOfTheMove(t *testing.T) {
	b := newLedBroker(t, stoppedBroker)
	file := sure(filepath.EvalSymlinks(glob(t, b.dir, "payments-0/*.log")[1]))
	original := sure(os.Stat(file))
	undo := rofs.FaultOnDisk(func(path string, pos, length int64) error {
		if info, err := os.Stat(path); err == nil && os.SameFile(info, original) && pos < 1024 && pos+length > 512 {
			return syscall.EIO
		}
		return nil
	})
	defer undo()
	_, text := b.run("repair --yes")
	if !strings.Contains(text, "--confirm take-from-sibling") || strings.Contains(text, "Start broker") {
		t.Error(text)
	}
	if _, text = b.run("repair --yes --confirm refetch"); !strings.Contains(text, "REPAIRED") {
		t.Error(text)
	}
	b.requireOldBytes()
}

func (b *ledBroker) run(command string) (code int, text string) {
	b.store("answer")
	return prose(append(strings.Fields(command+asking), b.dir)...)
}

func TestOnlyRepairFetchesBatches(t *testing.T) {
	b := newLedBroker(t, stoppedBroker)
	editing("orders-0/*.log", 1, withFlippedBit)(t, b.dir)
	damaged := b.files()
	b.expect("verdict", 3, "kafsck repair")
	if b.fetches > 0 {
		t.Error("the verdict has fetched batches")
	}
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	b.expect("repair --dry-run", 1, "PLAN 1 action, no record is lost", "take-from-sibling", "!--confirm", "!Start broker")
	requireSameContents(t, "after a dry run", b.files(), damaged)
	if left := filesBelow(temporary); len(left) > 0 {
		t.Error(left)
	}
	t.Setenv("TMPDIR", filepath.Join(temporary, "absent"))
	b.expect("repair --dry-run", 1, "NO PATCH .*TMPDIR", "--confirm refetch")
}

func TestAllBatchesComeFromOneProcess(t *testing.T) {
	b := newLedBroker(t, stoppedBroker)
	allOf(editing("orders-0/*.log", 1, withFlippedBit), editing("payments-0/*.log", 1, withFlippedBit))(t, b.dir)
	b.expect("repair --dry-run", 1, "PLAN 2 actions")
	if starts := strings.Count(contentOf(filepath.Join(b.bin, "starts")), "\n"); b.fetches < 2 || starts > 2 {
		t.Errorf("%d processes have answered %d questions; want one for the gaps, and one for the patches", starts, b.fetches)
	}
}

// TestRandomDamageGetsItsOldBytesOrNoPatch also requires that no patch fails its verification.
func TestRandomDamageGetsItsOldBytesOrNoPatch(t *testing.T) {
	const cutBetweenTwoBatches = 914999
	for _, seed := range append(sweep.Seeds(t, 0, fixture.Size(6, 60)), cutBetweenTwoBatches) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			b := newLedBroker(t, []string{stoppedBroker, killedBroker}[seed%2])
			partition := []string{"orders-0", "payments-1", "clicks-2", "users-0", "__transaction_state-2"}[r.IntN(5)]
			active := filepath.Base(lists.Last(glob(t, b.leader.Dir, partition+"/*.log")))
			old := b.sealedLog(partition, active)
			wasCut := false
			for range 1 + r.IntN(2) {
				files := glob(t, b.dir, partition+"/*.log")
				if damageAtRandom(t, r, files[r.IntN(len(files))]) {
					wasCut = true
				}
			}
			_, text := b.run("repair --yes")
			t.Log(text)
			switch {
			case strings.Contains(text, "could not be applied"), strings.Contains(text, "does not match the plan"):
				t.Error("the planner and the verification disagree")
			case strings.Contains(text, "the running leader;") && !strings.Contains(text, "lost its end"):
				split := b.splitFiles(partition)
				if len(split) > 0 && !wasCut {
					t.Errorf("no segment was cut, but the repair has split one: %q", split)
				}
				b.requireOldBytes(append(split, active)...)
				b.requireNoFindingOn(split)
				if b.sealedLog(partition, active) != old {
					t.Error("the sealed segments have other bytes than before the damage")
				}
			}
		})
	}
}

// sealedLog returns the bytes of a partition's segments below the leader's active one.
func (b *ledBroker) sealedLog(partition, active string) (content string) {
	for _, file := range glob(b.t, b.dir, partition+"/*.log") {
		if filepath.Base(file) < active {
			content += contentOf(file)
		}
	}
	return content
}

// splitFiles returns the files of each new segment and of the one before it. A cut exactly between two batches leaves an intact
// segment, so the repair puts the missing batches into a new one.
func (b *ledBroker) splitFiles(partition string) (names []string) {
	segments := glob(b.t, b.dir, partition+"/*.log")
	for i := 1; i < len(segments); i++ {
		if _, isOld := b.intact[strings.TrimPrefix(segments[i], b.dir)]; isOld {
			continue
		}
		for _, segment := range segments[i-1 : i+1] {
			base := strings.TrimSuffix(strings.TrimPrefix(segment, b.dir), ".log")
			names = append(names, base+".log", base+".index", base+".timeindex", base+".txnindex")
		}
	}
	return names
}

// requireNoFindingOn checks files that have no old bytes to be compared with.
func (b *ledBroker) requireNoFindingOn(names []string) {
	if len(names) == 0 {
		return
	}
	_, out, _ := kafsck("check", "--json", b.dir)
	all := lines(b.t, out)
	if len(all) == 0 || lists.Last(all)["type"] != "summary" {
		b.t.Fatalf("the check has not ended:\n%s", out)
	}
	for _, l := range all {
		isNamed := func(name string) bool { return strings.Contains(fmt.Sprint(l), strings.TrimPrefix(name, "/")) }
		if l["type"] == "finding" && slices.ContainsFunc(names, isNamed) {
			b.t.Errorf("a file of the split segment has a finding: %v", l)
		}
	}
}

func damageAtRandom(t *testing.T, r *rand.Rand, file string) (wasCut bool) {
	size := len(contentOf(file))
	at := r.IntN(size + 1)
	kind := r.IntN(6)
	changeFile(t, file, 0, func(data []byte) []byte {
		switch {
		case at == size:
		case kind == 0:
			wasCut = true
			return data[:at]
		case kind == 1:
			clear(data[at:min(at+r.IntN(2000), size)])
		case kind == 2:
			copy(data[at:], strings.Repeat("junk", r.IntN(200)))
		default:
			data[at] ^= 1 << r.IntN(8)
		}
		return data
	})
	t.Log(filepath.Base(file), "at", at, "of kind", kind)
	return wasCut
}
