//go:build broker

package conformance

import (
	"os/exec"
	"path/filepath"
	"testing"
)

// TestLiveMissedTombstones runs lab/missed.py with both transaction protocols.
func TestLiveMissedTombstones(t *testing.T) {
	programs := t.TempDir()
	if out, err := exec.Command("go", "-C", "..", "build", "-o", programs, ".", "./cmd/kafsck-restore").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	script := []string{"-B", "lab/missed.py", filepath.Join(programs, "kafsck"), filepath.Join(programs, "kafsck-restore"), "target/lab"}
	for _, args := range [][]string{
		{t.TempDir(), "20960"},
		{t.TempDir(), "20970", "--old-transactions"},
	} {
		out, err := exec.Command("python3", append(script, args...)...).CombinedOutput()
		t.Logf("%s", out)
		if err != nil {
			t.Fatal(err)
		}
	}
}
