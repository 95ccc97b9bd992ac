//go:build broker

package conformance

import (
	"os/exec"
	"testing"
)

// TestLiveOneBrokerAlone runs lab/onebroker.py with KRaft and with ZooKeeper.
func TestLiveOneBrokerAlone(t *testing.T) {
	for _, args := range [][]string{
		{"target/lab", t.TempDir(), "20940"},
		{"target/lab-3.9.1", t.TempDir(), "20950", "--zookeeper"},
	} {
		out, err := exec.Command("python3", append([]string{"-B", "lab/onebroker.py", buildKafsck(t)}, args...)...).CombinedOutput()
		if t.Logf("%s", out); err != nil {
			t.Fatal(err)
		}
	}
}

// TestLiveLogStarts runs lab/logstarts.py.
func TestLiveLogStarts(t *testing.T) {
	out, err := exec.Command("python3", "-B", "lab/logstarts.py", buildKafsck(t), "target/lab", t.TempDir(), "20930").CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Fatal(err)
	}
}
