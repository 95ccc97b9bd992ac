//go:build broker

package conformance

import (
	"os"
	"os/exec"
	"testing"
)

// TestBusyClusterCollected collects bundles beside running brokers. They are kept until the next run.
func TestBusyClusterCollected(t *testing.T) {
	const bundles = "target/busy-collected"
	if err := os.RemoveAll(bundles); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command("python3", "-B", "lab/collect.py", bundles, buildKafsck(t), "--libs", "target/lab", "--port", "20100").CombinedOutput()
	if t.Logf("%s", out); err != nil {
		t.Fatal(err)
	}
}
