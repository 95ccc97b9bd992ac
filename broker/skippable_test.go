package broker_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"kafsck/broker"
	"kafsck/format/bundle"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/replica"
)

func TestSkippingIntactBatchesDoesNotChangeALoad(t *testing.T) {
	recordings := []string{"short-power-cut/copies"}
	if fixture.Exhaustive() {
		recordings = append(recordings, "cases", "recovery-power-loss/power")
	}
	skipped := 0
	for _, recording := range recordings {
		root := fixture.Unpack(t, recording)
		nodes, err := os.ReadDir(root)
		if err != nil {
			t.Fatal(err)
		}
		for _, node := range nodes {
			c, err := logdir.Discover([]string{filepath.Join(root, node.Name())}, logdir.Options{})
			if err != nil {
				t.Fatal(err)
			}
			for _, b := range c.Brokers {
				for _, d := range b.Dirs {
					for _, p := range d.Partitions {
						skipped += compareLoads(t, p)
					}
				}
			}
			c.Close()
		}
	}
	if skipped < 20 {
		t.Errorf("only %d ranges were skipped", skipped)
	}
}

// compareLoads returns how many ranges the second load has skipped.
func compareLoads(t *testing.T, p *logdir.Partition) int {
	sources, err := replica.View(p)
	if err != nil || len(sources) == 0 || sources[0].Swapped {
		return 0
	}
	log, err := replica.Read(t.Context(), sources[0], replica.Options{Files: true, Transactions: true})
	if err != nil {
		return 0
	}
	defer log.Release()
	load := func(skip []logdir.UnreadRange) []bundle.Load {
		loads, err := broker.CollectLoads(t.Context(), p, skip)
		if err != nil {
			t.Fatalf("%s: %v", p.Dir, err)
		}
		return loads
	}
	ranges := log.SkippableRanges()
	if len(ranges) == 0 {
		return 0
	}
	if diff := cmp.Diff(load(nil), load(ranges)); diff != "" {
		t.Errorf("%s:\n%s", p.Dir, diff)
	}
	return len(ranges)
}
