package logdir_test

import (
	"testing"
	"testing/fstest"

	"kafsck/internal/rofs"
	"kafsck/logdir"
)

func TestVersion2IsZooKeepersWhereverItLies(t *testing.T) {
	const segment = "/00000000000000000000.log"
	for _, c := range []struct {
		files               []string
		servers, partitions int
	}{
		{[]string{"b/version-2/log.1"}, 1, 1},
		{[]string{"b/version-2/log.1", "b/version-2" + segment}, 1, 1}, // the broker has loaded it as a partition
		{[]string{"zk/version-2/currentEpoch", "zk/version-2" + segment}, 1, 1},
		{[]string{"b/zookeeper/data/version-2/snapshot.0"}, 1, 1},
		{[]string{"b/version-2" + segment}, 0, 2},
	} {
		tree := fstest.MapFS{"b/meta.properties": {Data: []byte("version=0\nbroker.id=1\n")}, "b/t-0" + segment: {}}
		for _, name := range c.files {
			tree[name] = &fstest.MapFile{}
		}
		found, err := logdir.DiscoverFS(rofs.FromFS(tree), "case", logdir.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if len(found.ZooKeeper) != c.servers || len(found.Brokers) != 1 || len(found.Brokers[0].Dirs[0].Partitions) != c.partitions {
			t.Errorf("%v: %d servers, brokers %v", c.files, len(found.ZooKeeper), found.Brokers)
		}
		found.Close()
	}
}
