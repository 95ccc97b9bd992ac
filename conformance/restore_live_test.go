//go:build broker

package conformance

import (
	"os/exec"
	"testing"
)

// TestLiveRestore wipes the metadata of real quorums and restores them; the script checks the result.
func TestLiveRestore(t *testing.T) {
	t.Parallel()
	kafsck := buildKafsck(t)
	for _, c := range [][2]string{{"lab", "only-voter"}, {"lab", "dynamic"}, {"lab", "two-of-three"}, {"lab", "dynamic-two-of-three"}, {"lab", "snapshot"}, {"lab-3.9.1", "only-voter"}} {
		if out, err := exec.Command("python3", "live/restore.py", kafsck, "target/"+c[0], t.TempDir(), "21100", c[1]).CombinedOutput(); err != nil {
			t.Errorf("%v: %v\n%s", c, err, out)
		}
	}
}
