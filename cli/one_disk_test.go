package cli

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// A diskFault changes a log directory.
type diskFault func(t *testing.T, dir string)

// editing changes the nth match of a pattern. A negative n counts from the end.
func editing(pattern string, n int, change func([]byte) []byte) diskFault {
	return func(t *testing.T, dir string) {
		files := glob(t, dir, pattern)
		changeFile(t, files[(n+len(files))%len(files)], 0, change)
	}
}

func removing(pattern string, n int) diskFault {
	return func(t *testing.T, dir string) { must(t, os.RemoveAll(glob(t, dir, pattern)[n])) }
}

func withFlippedBit(b []byte) []byte {
	b[70] ^= 4
	return b
}

func withZeroedEnd(b []byte) []byte {
	clear(b[len(b)-20:])
	return b
}

func firstHalf(b []byte) []byte { return b[:len(b)/2] }
func allZeros(b []byte) []byte  { return make([]byte, len(b)) }

// requiredSteps returns the condition or else the kind of each step that is not optional.
func requiredSteps(t *testing.T, dir string) (names []string) {
	for _, s := range askAboutStart(t, dir) {
		if s.Type == "step" && !s.Optional && s.Kind != "keep-stopped" {
			names = append(names, cmp.Or(s.Condition.Kind, s.Kind))
		}
	}
	return names
}

func TestStepsFollowFromWhatTheStartDoes(t *testing.T) {
	const (
		killed  = "one-broker/killed/broker-2"
		single  = "one-broker/single"
		lastOne = "unclean-election/stage-b/broker-1"
		start   = "partitions-led ends-kept start inspect"
		refetch = "partitions-led another-leads space-free ends-kept manual start inspect"
		repair  = "plan repair"
	)
	for _, c := range []struct {
		name, recording string
		fault           diskFault
		code            int
		steps, says     string
	}{
		{"kill", killed, nil, 0, start, "1. Before the start, let kafsck ask the cluster"},
		{"clean stop", "unlimited-retention/stopped/broker-1", nil, 2, "partitions-led ends-kept start", "kafsck --quick on its log directories"},
		{"clean stop, short log", "unlimited-retention/stopped/broker-1", editing("orders-1/*.log", -1, firstHalf), 3, refetch, "nothing was truncated"},
		{"short log", killed, editing("orders-1/*.log", -1, firstHalf), 1, start, "^DAMAGED"},
		{"short compacted log", killed, editing("users-0/*.log", -1, firstHalf), 1, start, "!cleaner"},
		{"short transactional log", killed, editing("payments-0/*.log", -1, firstHalf), 1, start, "!hang"},
		{"zeros after the metadata", killed, editing("__cluster_metadata-0/*.log", -1, withZeroedEnd), 0, start, "!DAMAGED"},
		{"zeroed checkpoint", killed, editing("orders-1/leader-epoch-checkpoint", 0, allZeros), 1, repair, "^DO NOT START"},
		{"flipped bit", killed, editing("orders-1/*.log", 1, withFlippedBit), 1, refetch, `at least \d+ KiB.* Move orders-1 aside`},
		{"middle segment", killed, removing("orders-0/*.log", 1), 1, refetch, "another broker as Leader of orders-0"},
		{"oldest segment", killed, removing("orders-1/*.log", 0), 1, refetch, "not by Kafka"},
		{"directory", killed, removing("orders-0", 0), 2, "partitions-led another-leads space-free ends-kept start inspect", "another broker as Leader of orders-0"},
		{"earlier incident", "one-broker/later", nil, 2, start, "unclean election"},
		{"last in sync", lastOne, nil, 2, "partitions-led last-copy-safe ends-kept start inspect", "^DO NOT START broker 1 yet: it was the last in-sync replica"},
		{"directory of the last in sync", lastOne, removing("unclean-demo-0", 0), 2, "manual", "^DO NOT START"},
		{"directory of a single node", single, removing("orders-0", 0), 2, "manual", "--gone orders-0"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := fixture.Unpack(t, c.recording)
			if c.fault != nil {
				c.fault(t, dir)
			}
			expectProse(t, "verdict", dir, c.code, c.says, "!LOST")
			if got := strings.Join(requiredSteps(t, dir), " "); got != c.steps {
				t.Errorf("got the steps %q, want %q", got, c.steps)
			}
		})
	}
}

func TestRepairOnOneDiskLeavesARefetchedLogAlone(t *testing.T) {
	dir := fixture.Unpack(t, "one-broker/killed/broker-2")
	editing("orders-0/leader-epoch-checkpoint", 0, allZeros)(t, dir)
	editing("orders-1/*.log", 1, withFlippedBit)(t, dir)
	damaged := contentsOf(t, filepath.Join(dir, "orders-1"))
	expectProse(t, "repair --yes", dir, 1, "^REPAIRED", "fetched again instead", "kafsck prestart .* Move orders-1 aside.* Start broker 2")
	requireSameContents(t, "orders-1", contentsOf(t, filepath.Join(dir, "orders-1")), damaged)
	expectProse(t, "prestart", dir, 0, "nothing is left to save")
}

func TestRepairOfAVoterWithoutItsVoteChecksTheQuorumFirst(t *testing.T) {
	dir := fixture.Unpack(t, "one-broker/killed/broker-2")
	removing("__cluster_metadata-0/quorum-state", 0)(t, dir)
	editing("orders-0/leader-epoch-checkpoint", 0, allZeros)(t, dir)
	for range 2 { // the second run has nothing to repair
		expectProse(t, "repair --yes", dir, 1, "kafka-metadata-quorum.sh .* Start broker 2")
	}
}

func TestRepairCanBeUndoneAfterPrestart(t *testing.T) {
	dir := fixture.Unpack(t, "one-broker/killed/broker-2")
	editing("orders-0/leader-epoch-checkpoint", 0, allZeros)(t, dir)
	damaged := contentsOf(t, filepath.Join(dir, "orders-0"))
	expectProse(t, "prestart", dir, 0)
	expectProse(t, "repair --yes", dir, 0, "^REPAIRED")
	removing("prestart-*", 0)(t, dir)
	expectProse(t, "prestart", dir, 0, "nothing is left to save")
	expectProse(t, "repair undo", dir, 0)
	requireSameContents(t, "orders-0", contentsOf(t, filepath.Join(dir, "orders-0")), damaged)
}

func TestPrestartDoesNotSayGoOnIfRecordsAreLeftToSave(t *testing.T) {
	dir := fixture.Unpack(t, "one-broker/killed/broker-2")
	expectProse(t, "prestart --max-size 64KiB", dir, 0, "!nothing is left to save", "--max-size")
}

func TestDamageIsNoLossBesideAFileOfPrestart(t *testing.T) {
	dir := fixture.Unpack(t, "one-broker/killed/broker-2")
	expectProse(t, "prestart", dir, 0)
	editing("orders-1/*.log", 1, withFlippedBit)(t, dir)
	expectProse(t, "verdict", dir, 1, "!LOST", "Move orders-1 aside")
}

func TestDamagedLogIsLostOnceItsPeersAreDead(t *testing.T) {
	dir := fixture.Unpack(t, "one-broker/killed/broker-2")
	editing("orders-1/*.log", 1, withFlippedBit)(t, dir)
	expectProse(t, "loss --partition orders-1 --dead 1", dir, 2, "!LOST")
	expectProse(t, "loss --partition orders-1 --dead 1,3", dir, 1, "LOST")
}

func TestDamageOnOneReplicaIsNoLossWithoutALeader(t *testing.T) {
	disks := filepath.Join(t.TempDir(), "disks")
	expectProse(t, "demo healthy --extract", disks, 0)
	dir := filepath.Join(disks, "broker-3")
	editing("orders-0/*17.log", 0, withFlippedBit)(t, dir)
	expectProse(t, "verdict", dir, 3, "!LOST", "DAMAGED orders-0", "Move orders-0 aside")
}
