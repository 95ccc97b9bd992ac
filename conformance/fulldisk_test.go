//go:build broker

package conformance

import (
	"os"
	"os/exec"
	"testing"
)

// TestBusyDrillFullDisk fills the disk of a broker, and follows the printed steps.
func TestBusyDrillFullDisk(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("mounting a small file system needs root")
	}
	programs := t.TempDir()
	for _, command := range [][]string{
		{"go", "build", "-C", "..", "-o", programs + "/kafsck", "."},
		{"python3", "-B", "lab/fulldisk.py", t.TempDir() + "/lab", "--libs", "target/lab", "--bin", programs},
	} {
		out, err := exec.Command(command[0], command[1:]...).CombinedOutput()
		if t.Logf("\n%s", out); err != nil {
			t.Fatal(err)
		}
	}
}
