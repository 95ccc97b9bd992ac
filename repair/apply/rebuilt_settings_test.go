package apply

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"kafsck/repair/plan"
)

// ZooKeeper's logs are lost, and its snapshot has segment.bytes=4096 for two topics.
func TestRebuildFromZooKeeperHoldsOnlyAcceptedSettings(t *testing.T) {
	t.Parallel()
	copies, apart := unpackStage(t, "zookeeper-busy", "healthy-frozen"), t.TempDir()
	removeGlob(t, copies, "zookeeper-1", "version-2", "log.*")
	topics := planMetadata(t, copies, "", plan.Controller{ID: 9}).Rebuilt.Topics
	raised := 0
	for _, topic := range topics {
		if slices.Contains(topic.Adjusted, plan.Setting{Name: "segment.bytes", Value: "4096"}) && slices.Contains(topic.Settings, plan.Setting{Name: "segment.bytes", Value: "1048576"}) {
			raised++
		}
	}
	if raised != 2 {
		t.Errorf("segment.bytes was raised for %d topics", raised)
	}
	must(t, os.Rename(filepath.Join(copies, "zookeeper-1"), filepath.Join(apart, "zookeeper-1")))
	for i, topic := range planMetadata(t, copies, apart, plan.Controller{ID: 9}).Rebuilt.Topics {
		if !reflect.DeepEqual(topic.Settings, topics[i].Settings) {
			t.Errorf("%s has %v with --with, and %v with a PATH", topic.Name, topic.Settings, topics[i].Settings)
		}
	}
}
