//go:build broker

package conformance

import (
	"os/exec"
	"path/filepath"
	"testing"
)

// TestLiveRecoverOfATieredTopic runs lab/sweep/unclean.py, in which only the remote tier has the new leader's side of a fork.
func TestLiveRecoverOfATieredTopic(t *testing.T) {
	programs := t.TempDir()
	if out, err := exec.Command("go", "-C", "..", "build", "-o", programs, ".", "./cmd/kafsck-restore").CombinedOutput(); err != nil {
		t.Fatalf("building the programs: %v\n%s", err, out)
	}
	script := exec.Command("python3", "-B", "-m", "sweep.unclean", filepath.Join(programs, "kafsck"), "../target/lab-tiered", t.TempDir(), "21880")
	script.Dir = "lab"
	out, err := script.CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Errorf("%v, want every acknowledged record to be readable once", err)
	}
}
