package logdir

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/testing/fixture"
)

func TestDeferredDirectoriesEqualListedOnes(t *testing.T) {
	dir := fixture.Unpack(t, "divergence/stage-b/broker-1")
	for i := range deferFrom {
		if err := os.Mkdir(filepath.Join(dir, fmt.Sprint("empty-", i)), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	discover := func(opt Options) []*Partition {
		c, err := Discover([]string{dir}, opt)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		return slices.Collect(c.AllPartitions())
	}
	describe := func(p *Partition) string {
		text := fmt.Sprintln(p.Name(), p.Dir, p.Root, p.HostPath)
		if f := p.ActiveLog(); f != nil {
			text += fmt.Sprintln(f.Name, f.Size, f.ModTime)
		}
		p = p.Listed()
		return text + fmt.Sprintln(p.TopicID, p.Epochs, p.LogBytes(), len(p.files), p.Incomplete)
	}
	want := discover(Options{})
	got := discover(Options{Wanted: func(topic string, _ int32) bool { return topic == "div-multi" }})
	if len(got) != len(want) {
		t.Fatalf("%d partitions, want %d", len(got), len(want))
	}
	for i, p := range got {
		isListed := p.Topic == "div-multi" || strings.HasPrefix(p.Topic, "_")
		if p.IsDeferred() == isListed || describe(p) != describe(want[i]) {
			t.Errorf("deferred: %v; got\n%swant\n%s", p.IsDeferred(), describe(p), describe(want[i]))
		}
	}
}
