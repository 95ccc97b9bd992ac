//go:build broker

package conformance

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/format/zookeeper"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/logdir"
)

// TestZooKeeperStart compares the predicted start of a server with what ZooKeeper's own classes do after seeded
// faults: whether it starts, and with which last zxid.
func TestZooKeeperStart(t *testing.T) {
	const seeds = 300
	servers := []struct{ fixture, folder, data, logs string }{
		{"zookeeper-ensemble", "zookeeper-1/", "", ""}, {"zookeeper-ensemble", "zookeeper-2/", "", ""}, {"zookeeper-ensemble", "zookeeper-3/", "", ""},
		{"zookeeper-busy", "healed/zookeeper-1/", "", ""},
		{"zookeeper-clusters", "2.8.2/healed/zookeeper/", "", ""}, {"zookeeper-clusters", "3.9.1/healed/zookeeper/", "data", "datalog"},
	}
	args := []string{"-cp", "target/lab-3.9.1/*", "testdata/zookeeper/LoadDatabase.java"}
	var faults, predicted []string
	for seed := range seeds {
		random, server := rand.New(rand.NewPCG(uint64(seed), 0)), servers[seed%len(servers)]
		tree := fstest.MapFS{}
		for name, f := range fixture.Tree(t, server.fixture) {
			if rest, ok := strings.CutPrefix(name, server.folder); ok && !f.Mode.IsDir() {
				tree[rest] = f
			}
		}
		fault := fmt.Sprintf("seed %d, %s", seed, server.folder)
		for range 1 + random.IntN(3) {
			fault += "; " + logtest.HarmZooKeeper(random, tree)
		}
		root := t.TempDir()
		for _, dir := range []string{server.data, server.logs} {
			if err := os.MkdirAll(filepath.Join(root, dir, "version-2"), 0o755); err != nil {
				t.Fatal(err)
			}
			args = append(args, filepath.Join(root, dir))
		}
		if err := os.CopyFS(root, tree); err != nil {
			t.Fatal(err)
		}
		faults, predicted = append(faults, fault), append(predicted, predictZooKeeper(t, root))
	}
	out, err := exec.Command("java", args...).CombinedOutput()
	results := strings.Split("\n"+string(out), "\nresult ")[1:]
	if err != nil || len(results) != seeds {
		t.Fatalf("%v\n%s", err, out)
	}
	agreed, failing := 0, 0
	for i, result := range results {
		result, _, _ = strings.Cut(result, "\n")
		outcome, _, fails := strings.Cut(result, ":")
		if fails {
			failing++
		}
		if outcome == predicted[i] {
			agreed++
		} else {
			t.Errorf("%s\n\tkafsck: %s\n\tZooKeeper: %s", faults[i], predicted[i], result)
		}
	}
	t.Logf("%d of %d predictions agree; ZooKeeper failed on %d", agreed, seeds, failing)
}

func predictZooKeeper(t *testing.T, root string) string {
	c, err := logdir.Discover([]string{root}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	members := c.ZooKeeperMembers()
	if len(members) != 1 {
		return fmt.Sprintf("%d servers", len(members))
	}
	start := zookeeper.Open(members[0], nil).NextStart
	if start.Fails() {
		return "fails"
	}
	return fmt.Sprintf("starts at %x", start.Zxid)
}
