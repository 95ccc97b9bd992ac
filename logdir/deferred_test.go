package logdir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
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

func TestOnlyASampleIsOpenedAroundANamedPartition(t *testing.T) {
	dir := t.TempDir()
	files := []string{"meta.properties"}
	for i := range 256 + mostSampled {
		files = append(files, fmt.Sprintf("t-%d/%020d.log", i, 0))
	}
	for _, name := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, nil, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	c, err := Discover([]string{dir}, Options{Around: []string{dir}, Wanted: func(_ string, partition int32) bool { return partition == 0 }})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	active := 0
	for p := range c.AllPartitions() {
		if p.ActiveLog() != nil {
			active++
		}
	}
	if active != 1+mostSampled {
		t.Errorf("%d active segments are known, want %d", active, 1+mostSampled)
	}
}
