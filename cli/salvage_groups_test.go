package cli

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"kafsck/incident/fakecluster"
	"kafsck/internal/fixture"
)

// Group billing has read events-0 to its end, and the salvage loses the last batch.
func TestTheClientsWaitUntilTheGroupsAreCheckedAfterASalvage(t *testing.T) {
	t.Parallel()
	const partition = "data/events-0"
	old, node := fixture.Unpack(t, "single-node/healthy"), fixture.Unpack(t, "single-node/healthy")
	rewrite(t, filepath.Join(old, partition, "00000000000000000240.log"), corruptBatch(5))
	out := filepath.Join(t.TempDir(), "out")
	expectProse(t, "salvage --partition events-0 --out "+out, old, 1, "Stop the producers and consumers of events-0.*Stop all brokers")

	if err := os.RemoveAll(filepath.Join(node, partition)); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(filepath.Join(node, partition), os.DirFS(filepath.Join(out, "salvaged", "events-0"))); err != nil {
		t.Fatal(err)
	}
	fakecluster.New(t, node).Start(1)
	if kinds := stepKinds(t, "--running", "1", "--before", old, node); !slices.Contains(kinds, "reset-groups") {
		t.Errorf("the steps after the start are %v, want a reset of the groups among them", kinds)
	}
}
