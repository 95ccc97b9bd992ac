package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/verdict/narrate"
	"kafsck/verdict/runbook"
)

// A snapshot of a running node's volume has the original .lock, which nobody holds. No test can backdate a file's
// ctime, so this one gives that observation to a bundle.
func TestAFreeLockDoesNotProveACrash(t *testing.T) {
	t.Parallel()
	data := fixture.Unpack(t, "single-node/old-files-removed-started/data")
	bundle := filepath.Join(t.TempDir(), "node.kafsck")
	runWith(t, []int{0, 1}, "collect", data, "--out", bundle)
	c, err := logdir.Discover([]string{bundle}, logdir.Options{Opener: &logdir.Opener{Context: t.Context()}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.LogDirs()[0].Collected.LogDir.UnlockedSinceMs = 1
	for _, stated := range []runbook.Progress{{}, {Stopped: true}} {
		state, _ := judgedWith(t, c, stated)
		text := narrate.Crashed(&state.Case.Crashes.List()[0])
		if strings.Contains(text, "may have crashed") == stated.Stopped {
			t.Errorf("with --stopped=%v: %q", stated.Stopped, text)
		}
	}
}
