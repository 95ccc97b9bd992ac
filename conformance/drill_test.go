package conformance

import (
	"os/exec"
	"testing"
)

// TestLiveDrill follows the printed commands after an unclean election on a cluster under load.
func TestLiveDrill(t *testing.T) {
	t.Parallel()
	runBatch(t, "unclean:1", "target/lab")
}

// runBatch runs lab/batch.py. A seed does not fix the timing, so what a failed run wrote is kept.
func runBatch(t *testing.T, runs, libs string, flags ...string) {
	out, err := exec.Command("python3", append([]string{"-B", "lab/batch.py", runs, "--libs", libs}, flags...)...).CombinedOutput()
	if t.Logf("\n%s", out); err != nil {
		t.Fatal(err)
	}
}
