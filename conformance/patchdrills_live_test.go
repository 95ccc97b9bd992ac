//go:build broker

package conformance

import (
	"os/exec"
	"path/filepath"
	"testing"
)

// TestLivePatchDrills runs the drills of lab/patchdrills.py.
func TestLivePatchDrills(t *testing.T) {
	binary := filepath.Join(t.TempDir(), "kafsck")
	build := exec.Command("go", "build", "-o", binary, ".")
	build.Dir = ".."
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, drill := range []string{"controller", "combined", "large"} {
		t.Run(drill, func(t *testing.T) {
			out, err := exec.Command("python3", "-B", "lab/patchdrills.py", drill, "--kafsck", binary, "--libs", "target/lab").CombinedOutput()
			if t.Logf("%s", out); err != nil {
				t.Fatal(err)
			}
		})
	}
}
