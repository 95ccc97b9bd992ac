//go:build broker

package conformance

import (
	"os"
	"os/exec"
	"testing"
)

// TestBusyRestarts recovers from two incidents after which the nodes have restarted by themselves with kafsck prestart.
// It keeps the files of a failed run until the next one.
func TestBusyRestarts(t *testing.T) {
	programs := t.TempDir()
	if output, err := exec.Command("go", "-C", "..", "build", "-o", programs, ".", "./cmd/kafsck-restore").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	for _, libs := range []string{"lab", "lab-3.9.1"} {
		t.Run(libs, func(t *testing.T) {
			out := "target/restarts-" + libs
			if err := os.RemoveAll(out); err != nil {
				t.Fatal(err)
			}
			runInLab(t, "-m", "production.restarts", "../"+out, "--bin", programs, "--libs", "../target/"+libs)
			if err := os.RemoveAll(out); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestBusyRestartsAfterWritingAlone exports 3 GiB that a start has truncated, once from copies and once from clones.
func TestBusyRestartsAfterWritingAlone(t *testing.T) {
	programs := t.TempDir()
	if output, err := exec.Command("go", "-C", "..", "build", "-o", programs, ".").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	for _, fileSystem := range []string{"ext4", "xfs"} {
		t.Run(fileSystem, func(t *testing.T) {
			if _, err := exec.LookPath("mkfs." + fileSystem); err != nil || os.Geteuid() != 0 {
				t.Skipf("it needs root and mkfs.%s", fileSystem)
			}
			runInLab(t, "-m", "production.alone", t.TempDir(), "--bin", programs, "--libs", "../target/lab", "--file-system", fileSystem)
		})
	}
}
