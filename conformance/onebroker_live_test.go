//go:build broker

package conformance

import (
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

// TestLiveOneBrokerAlone runs lab/onebroker on each kind of cluster.
func TestLiveOneBrokerAlone(t *testing.T) {
	for _, args := range [][]string{
		{"target/lab", t.TempDir(), "20940"},
		{"target/lab", t.TempDir(), "20920", "--single"},
		{"target/lab", t.TempDir(), "20900", "--dynamic"},
		{"target/lab", t.TempDir(), "20910", "--controller"},
		{"target/lab-3.9.1", t.TempDir(), "20950", "--zookeeper"},
	} {
		cmd := exec.Command("python3", append([]string{"-B", "-m", "onebroker", buildKafsck(t)}, args...)...)
		cmd.Env = append(cmd.Environ(), "PYTHONPATH=lab")
		out, err := cmd.CombinedOutput()
		if t.Logf("%s", out); err != nil {
			t.Fatal(err)
		}
	}
}

// TestLiveOneBrokerAsksTheCluster plays those incidents with --bootstrap-server.
func TestLiveOneBrokerAsksTheCluster(t *testing.T) {
	programs := t.TempDir()
	if out, err := exec.Command("go", "-C", "..", "build", "-o", programs, ".", "./cmd/kafsck-restore").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, args := range [][]string{
		{"target/lab", t.TempDir(), "20940"},
		{"target/lab", t.TempDir(), "20920", "--single"},
		{"target/lab", t.TempDir(), "20900", "--dynamic"},
		{"target/lab", t.TempDir(), "20910", "--controller"},
		{"target/lab", t.TempDir(), "20940", "--secured"},
		{"target/lab-3.9.1", t.TempDir(), "20950", "--zookeeper"},
	} {
		cmd := exec.Command("python3", slices.Concat([]string{"-B", "-m", "onebroker", filepath.Join(programs, "kafsck")}, args, []string{"--ask"})...)
		cmd.Env = append(cmd.Environ(), "PYTHONPATH=lab")
		out, err := cmd.CombinedOutput()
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
