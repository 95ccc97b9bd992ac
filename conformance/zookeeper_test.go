//go:build broker

package conformance

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/format/zookeeper"
	"kafsck/internal/fixture"
	"kafsck/logdir"
)

// TestZooKeeperTree compares every node that kafsck reads from a recording with what the
// ZooKeeper of the same Kafka release loads from the same files.
func TestZooKeeperTree(t *testing.T) {
	root := fixture.Unpack(t, "zookeeper-clusters")
	for _, release := range []string{"2.8.2", "3.9.1"} {
		t.Run(release, func(t *testing.T) {
			servers, _ := filepath.Glob(filepath.Join(root, release, "*/zookeeper"))
			if len(servers) == 0 {
				t.Fatal("the recording has no ZooKeeper directory")
			}
			ours := map[string]bool{}
			args := []string{"-cp", "target/lab-" + release + "/*", "testdata/zookeeper/PrintTree.java"}
			for i, server := range servers {
				tree, dirs := loadZooKeeper(t, server)
				for path, node := range tree {
					ours[fmt.Sprintf("node %d %s %v %x", i, path, node.Stat, node.Data)] = true
				}
				args = append(args, dirs[0], dirs[len(dirs)-1])
			}
			out, err := exec.Command("java", args...).CombinedOutput()
			if err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			t.Logf("%d nodes in %d stages", len(ours), len(servers))
			for line := range strings.Lines(string(out)) {
				if line = strings.TrimSuffix(line, "\n"); strings.HasPrefix(line, "node ") && !ours[line] {
					t.Errorf("only ZooKeeper has %s", line)
				}
				delete(ours, line)
			}
			for line := range ours {
				t.Errorf("only kafsck has %s", line)
			}
		})
	}
}

// loadZooKeeper returns the tree of one server, and its dataDir followed by its dataLogDir if it has one.
func loadZooKeeper(t *testing.T, server string) (tree zookeeper.Tree, dirs []string) {
	c, err := logdir.Discover([]string{server}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	members := c.ZooKeeperMembers()
	if len(members) != 1 {
		t.Fatalf("%s holds %d servers", server, len(members))
	}
	if tree, err = zookeeper.Open(members[0], nil).Tree(nil); err != nil {
		t.Fatal(err)
	}
	for _, dir := range c.ZooKeeper {
		dirs = append(dirs, filepath.Dir(dir.HostPath))
	}
	return tree, dirs
}
