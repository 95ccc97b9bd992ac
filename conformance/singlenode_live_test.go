//go:build broker

package conformance

import (
	"os/exec"
	"strings"
	"testing"
)

// TestLiveSingleNode runs the cases of lab/singlenode.py.
func TestLiveSingleNode(t *testing.T) {
	programs := t.TempDir()
	if out, err := exec.Command("go", "-C", "..", "build", "-o", programs, ".", "./cmd/kafsck-restore").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for name, args := range map[string]string{
		"half a transaction":               "half_transaction",
		"half a transaction in protocol 1": "half_transaction --feature transaction.version=1",
		"keys after a power cut":           "keys_after_power_cut",
		"keys after a rollback":            "keys_after_rollback",
		"keys below the export":            "keys_below_export",
		"another cluster's directory":      "copied_directory",
		"another cluster's segments":       "copied_segments",
	} {
		t.Run(name, func(t *testing.T) {
			script := []string{"-B", "lab/singlenode.py", "--bin", programs, "--libs", "target/lab", "--work", t.TempDir()}
			out, err := exec.Command("python3", append(script, strings.Fields(args)...)...).CombinedOutput()
			t.Logf("%s", out)
			if err != nil {
				t.Fatal(err)
			}
		})
	}
}
