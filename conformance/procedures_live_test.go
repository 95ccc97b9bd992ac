//go:build broker

package conformance

import (
	"os/exec"
	"testing"
)

// TestLiveProcedures follows the printed election and throttle steps on real brokers; the script checks the effects.
func TestLiveProcedures(t *testing.T) {
	t.Parallel()
	kafsck := buildKafsck(t)
	for release, libs := range map[string]string{"4.4": "target/lab", "3.7": "target/lab-3.7.2"} {
		if out, err := exec.Command("python3", "live/procedures.py", kafsck, "target/lab", libs, release, t.TempDir(), "21200").CombinedOutput(); err != nil {
			t.Errorf("Kafka %s: %v\n%s", release, err, out)
		}
	}
}
