package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/format/mounts"
	"kafsck/internal/fixture"
	"kafsck/logdir"
)

// judgingVerbs are those that take the operator's statements and have a text.
var judgingVerbs = []string{"", "check", "diff", "loss", "groups", "txns", "epochs", "history", "predict start", "predict leader", "predict catchup",
	"export --lost --quiet", "repair --dry-run", "repair plan"}

func TestStatementsReachEveryVerb(t *testing.T) {
	copies := fixture.Shared(t, "quiet/quick-copy")
	for _, verb := range judgingVerbs {
		run := func(flags ...string) (int, string) {
			return prose(append(append(strings.Fields(verb), flags...), copies)...)
		}
		if code, text := run("--running", "7"); code != 64 || !strings.Contains(text, "--running 7") {
			t.Errorf("kafsck %s does not check --running: %d, %s", verb, code, text)
		}
		runningCode, running := run("--running", "1,2,3")
		stoppedCode, stopped := run("--stopped")
		if runningCode > 3 || stoppedCode > 3 || running == strings.ReplaceAll(stopped, "--stopped", "--running 1,2,3") {
			t.Errorf("kafsck %s exits with %d and %d, or gives the same answer for running and stopped brokers:\n%s", verb, runningCode, stoppedCode, running)
		}
	}
}

func TestHeldLocksCountAsRunning(t *testing.T) {
	copies := fixture.Unpack(t, "quiet/quick-copy")
	for _, dir := range sure(filepath.Glob(filepath.Join(copies, "broker-*"))) {
		holdLock(t, dir)
	}
	expectProse(t, "", copies, 0, "3 log directories are in use")
}

func TestAKillIsSettledIfTheDiskStayedMounted(t *testing.T) {
	dir := fixture.Unpack(t, "quiet/killed-node/broker-1")
	present, found := logdir.MountOf(dir)
	if !found {
		t.Skip("this kernel does not identify the mount of the temporary directory")
	}
	noteStart := func(m mounts.Mount) {
		write(t, filepath.Join(dir, mounts.File), string(sure(json.Marshal(mounts.History{}.WithStart(m, 0, 1)))))
	}
	rebooted := present
	rebooted.BootID = "an earlier boot"
	noteStart(rebooted)
	expectProse(t, "", dir, 2, "^UNDETERMINED")

	noteStart(present)
	expectProse(t, "", dir, 0, "the kill lost nothing")
	bundle := filepath.Join(t.TempDir(), "node.kafsck")
	runWith(t, succeeds, "collect", dir, "--out", bundle)
	expectProse(t, "", bundle, 0, "the kill lost nothing")

	segment := filepath.Join(dir, "single-0/00000000000000000000.log")
	must(t, os.Truncate(segment, sure(os.Stat(segment)).Size()-10))
	expectProse(t, "loss --json --topic single", dir, 3, "!same-mount")
}

func TestABrokerWhoseOpenFilesCannotBeReadMayHaveRemovedSegments(t *testing.T) {
	dir := fixture.Unpack(t, "quiet/hot-node/broker-1")
	holdLock(t, dir) // this kind of lock names no process
	expectProse(t, "", dir, 0, "!Do not stop")
	must(t, os.Remove(filepath.Join(dir, "orders-0/00000000000000000000.log")))
	expectProse(t, "", dir, 1, "Do not stop broker 1 yet")
}
