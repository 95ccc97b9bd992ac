package incident_test

import (
	"bytes"
	"slices"
	"testing"
	"testing/fstest"

	"kafsck/format/zookeeper"
	"kafsck/incident"
	"kafsck/internal/fixture"
	"kafsck/verdict"
)

func TestCrashOfBrokersWhoseRegistrationsArePurged(t *testing.T) {
	tree := below(fixture.Tree(t, "zookeeper-busy"), "healthy-frozen")
	snapshots := zookeeper.Open(openWith(t, tree, incident.Options{}).Case.ZooKeeperMembers()[0], nil).Snapshots
	newest := snapshots[len(snapshots)-1]
	var expired bytes.Buffer
	if err := zookeeper.RewriteSnapshot(&expired, newest, func(path, data []byte) ([]byte, bool) {
		return data, !bytes.HasPrefix(path, []byte("/brokers/ids/")) && string(path) != "/controller"
	}); err != nil {
		t.Fatal(err)
	}
	tree[busyZooKeeper+newest.File.Name] = &fstest.MapFile{Data: expired.Bytes()}
	for _, name := range []string{"snapshot.0", "snapshot.4c", "log.1"} {
		delete(tree, busyZooKeeper+name)
	}

	var crashes verdict.Crashes
	inc := openWith(t, tree, incident.Options{Compare: true, Match: func(_ string, n int32) bool { return n == 0 }})
	for p := range inc.Partitions(t.Context()) {
		crashes.Add(p.Cluster, p.Topic, p.Crashes)
	}
	if list := crashes.List(); len(list) != 1 || !slices.Equal(list[0].Brokers(), []int32{1, 2, 3}) || list[0].Open != len(inc.Refs()) {
		t.Errorf("crashes: %+v", list)
	}
}
