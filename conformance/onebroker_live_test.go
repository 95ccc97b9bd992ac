//go:build broker

package conformance

import (
	"os/exec"
	"path/filepath"
	"testing"
)

// oneBrokerClusters are the kinds of clusters of lab/onebroker.
var oneBrokerClusters = []struct {
	name, libs, port string
	flags            []string
	needsAddress     bool
}{
	{name: "combined", libs: "lab", port: "20940"},
	{name: "single", libs: "lab", port: "20920", flags: []string{"--single"}},
	{name: "dynamic", libs: "lab", port: "20900", flags: []string{"--dynamic"}},
	{name: "controller", libs: "lab", port: "20910", flags: []string{"--controller"}},
	{name: "two-disks", libs: "lab", port: "20910", flags: []string{"--two-disks"}, needsAddress: true},
	{name: "secured", libs: "lab", port: "20940", flags: []string{"--secured"}, needsAddress: true},
	{name: "zookeeper", libs: "lab-3.9.1", port: "20950", flags: []string{"--zookeeper"}},
}

// TestLiveOneBrokerAlone runs lab/onebroker on each kind of cluster.
func TestLiveOneBrokerAlone(t *testing.T) { runOneBroker(t, false) }

// TestLiveOneBrokerAsksTheCluster plays those incidents with --bootstrap-server.
func TestLiveOneBrokerAsksTheCluster(t *testing.T) { runOneBroker(t, true) }

func runOneBroker(t *testing.T, asks bool) {
	programs := t.TempDir()
	if out, err := exec.Command("go", "-C", "..", "build", "-o", programs, ".", "./cmd/kafsck-restore").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, cluster := range oneBrokerClusters {
		if cluster.needsAddress && !asks {
			continue
		}
		t.Run(cluster.name, func(t *testing.T) {
			args := []string{"-m", "onebroker", filepath.Join(programs, "kafsck"), "../target/" + cluster.libs, labFolder(t), cluster.port}
			if asks {
				args = append(args, "--ask")
			}
			runInLab(t, append(args, cluster.flags...)...)
		})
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
