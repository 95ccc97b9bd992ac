package apply

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/format/checkpoint"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// kafkaRefuses reports whether a directory has a meta.properties on which no node starts.
func kafkaRefuses(t *testing.T, root string) bool {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, metaName))
	if !errors.Is(err, os.ErrNotExist) {
		must(t, err)
	}
	return strings.HasSuffix(string(text), "\ndirectory.id=AAAAAAAAAAAAAAAAAAAAAA\n") || strings.HasSuffix(string(text), "\nversion=unfinished-repair\n")
}

// TestNoNodeStartsOnAHalfChangedDirectory stops a small repair and its undo after each operation.
func TestNoNodeStartsOnAHalfChangedDirectory(t *testing.T) {
	const old = "version=1\nnode.id=2\ncluster.id=4L6g3nShT-eMCtK--X86sw\n"
	const valid = old + "directory.id=k_kCGHpPRjy0p5hJuSmcCA\n"
	for name, meta := range map[string]string{"valid": valid, "before 3.7": old, "damaged": "version=junk", "missing": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			from := filepath.Join(t.TempDir(), "data")
			must(t, os.Mkdir(from, 0o755))
			must(t, os.WriteFile(filepath.Join(from, watermarkFile), []byte("0\n0\n"), 0o644))
			must(t, os.WriteFile(filepath.Join(from, "old.name"), []byte("x"), 0o644))
			if meta != "" {
				must(t, os.WriteFile(filepath.Join(from, metaName), []byte(meta), 0o644))
			}
			edits := []plan.Edit{{Op: plan.Rename, File: "old.name", To: "new.name"}}
			if !strings.HasPrefix(meta, old) {
				edits = append(edits, plan.Edit{Op: plan.Write, File: metaName, Text: new(valid)})
			}
			c := &inPlaceCase{from: from, plan: handPlan(t, from), old: sumTree(t, from)}
			c.plan.Actions = []plan.Action{{ID: "a1", Kind: plan.MoveAside, Findings: []string{}, Does: "x", Why: "y", Loses: []plan.PlanLoss{}, Edits: edits}}
			root, p := c.fresh(t)
			counted := &dying{system: quick{}, left: math.MaxInt32}
			_, err := Run(t.Context(), p, Options{InPlace: true, sys: counted})
			must(t, err)
			c.new = sumTree(t, root)
			must(t, os.RemoveAll(filepath.Dir(root)))
			for n := 0; n < counted.n; n += fixture.Size(3, 1) {
				root, p := c.fresh(t)
				stop := func() system { return &dying{system: quick{}, left: n, fail: errKilled} }
				if _, err := Run(t.Context(), p, Options{InPlace: true, sys: stop()}); !errors.Is(err, errKilled) {
					t.Fatalf("after %d operations: %v", n, err)
				}
				c.checkStopped(t, root, meta)
				_, err := Run(t.Context(), p, Options{InPlace: true, sys: quick{}})
				must(t, err)
				sameTree(t, fmt.Sprintf("finished after %d operations", n), sumTree(t, root), c.new)
				if _, err = undo(t.Context(), stop(), root); err != nil {
					c.checkStopped(t, root, meta)
					if _, err := undo(t.Context(), quick{}, root); !refusedBy(err, "not repaired in place") {
						must(t, err)
					}
				}
				sameTree(t, fmt.Sprintf("undone after %d operations", n), sumTree(t, root), c.old)
				must(t, os.RemoveAll(filepath.Dir(root)))
			}
		})
	}
}

// checkStopped requires that Kafka finds the old files, the new ones, or a stand-in that kafsck explains.
func (c *inPlaceCase) checkStopped(t *testing.T, root, meta string) {
	t.Helper()
	if !kafkaRefuses(t, root) {
		now := sumTree(t, root)
		maps.DeleteFunc(now, func(name, _ string) bool { return strings.HasPrefix(name, logdir.UnfinishedRepair) })
		if !same(now, c.old) && !same(now, c.new) {
			t.Fatalf("a node would start on %v", now)
		}
		return
	}
	if unfinishedIn(root) == nil {
		t.Fatal("no node starts, and no repair is unfinished")
	}
	text, err := os.ReadFile(filepath.Join(root, metaName))
	must(t, err)
	if was := checkpoint.ParseMetaProperties([]byte(meta)); was.HasNodeID && checkpoint.ParseMetaProperties(text).DirectoryID != was.DirectoryID {
		t.Fatalf("the directory has lost its id: %s", text)
	}
}

func TestRaftMayWriteBesideARepair(t *testing.T) {
	t.Parallel()
	c := newInPlaceCase(t)
	root, p := c.fresh(t)
	defer os.RemoveAll(filepath.Dir(root))
	_, err := Run(t.Context(), p, Options{InPlace: true, sys: quick{}})
	must(t, err)
	must(t, os.MkdirAll(filepath.Join(root, logdir.MetadataDir), 0o755))
	must(t, os.WriteFile(filepath.Join(root, logdir.MetadataDir, "quorum-state"), []byte("{}"), 0o644))
	must(t, os.WriteFile(filepath.Join(root, logdir.MetadataDir, "00000000000000009999.log"), nil, 0o644))
	_, err = Run(t.Context(), p, Options{InPlace: true, sys: quick{}})
	must(t, err)
	_, err = undo(t.Context(), quick{}, root)
	must(t, err)
}

// A node may start before the gate is shut. The undo then has nothing to restore, and must leave what the node wrote.
func TestUndoAfterAStartBeforeTheFirstChange(t *testing.T) {
	t.Parallel()
	c := newInPlaceCase(t)
	root, p := c.fresh(t)
	defer os.RemoveAll(filepath.Dir(root))
	if _, err := Run(t.Context(), p, Options{InPlace: true, sys: withoutLinks{}}); !errors.Is(err, errKilled) {
		t.Fatal(err)
	}
	appendTo(t, filepath.Join(root, "tx-orders-0", "00000000000000000017.log"), "a broker wrote this")
	want := sumTree(t, root)
	maps.DeleteFunc(want, func(name, _ string) bool { return strings.HasPrefix(name, logdir.UnfinishedRepair) })
	_, err := undo(t.Context(), quick{}, root)
	must(t, err)
	sameTree(t, "undone", sumTree(t, root), want)
}

type withoutLinks struct{ quick }

func (withoutLinks) Link(from, to string) error { return errKilled }
