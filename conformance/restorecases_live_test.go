//go:build broker

package conformance

import (
	"os/exec"
	"testing"
)

// TestLiveRestoreCases runs lab/restorecases.py: mutual TLS, kills under LogAppendTime, open
// transactions, and the limits of a topic.
func TestLiveRestoreCases(t *testing.T) {
	t.Parallel()
	binaries := t.TempDir()
	build := exec.Command("go", "build", "-o", binaries, ".", "./cmd/kafsck-restore")
	build.Dir = ".."
	for _, cmd := range []*exec.Cmd{build, exec.Command("python3", "-B", "lab/restorecases.py", binaries, "target/lab", "19740")} {
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
}
