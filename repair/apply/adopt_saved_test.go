package apply

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/repair/plan"
)

// adoptionInFirstEpoch returns a log directory that still has the -delete directories of a topic, and its patch. The
// topic never had an election, so its segments can be adopted unchanged.
func adoptionInFirstEpoch(t *testing.T) (root string, apply func(system) (*Done, error)) {
	copies, earlier := unpackStage(t, "way-back", "deleted/recreated"), unpackStage(t, "way-back", "deleted/deleted")
	for _, old := range glob(t, earlier, "broker-*", "orders-*-delete") {
		log, first := stamped(joinedLog(t, old), plan.Stamp{}), glob(t, old, "*.log")[0]
		removeGlob(t, old, "0*") // one segment replaces them, because a file of one block is always copied
		must(t, os.WriteFile(first, log, 0o644))
		must(t, os.WriteFile(filepath.Join(old, "leader-epoch-checkpoint"), []byte("0\n1\n0 0\n"), 0o644))
		must(t, os.Rename(old, filepath.Join(copies, strings.TrimPrefix(old, earlier))))
	}
	p, err := planAdoption(t, copies, "")
	must(t, err)
	written, err := WritePatches(t.Context(), p, Options{Out: filepath.Join(t.TempDir(), "patches")})
	must(t, err)
	root = filepath.Join(copies, "broker-1")
	return root, func(sys system) (*Done, error) {
		patch, err := OpenPatch(written.Files[0].Path)
		must(t, err)
		defer patch.Close()
		return patch.Apply(t.Context(), []string{root}, Options{sys: sys})
	}
}

// saveByLinks saves the old segments in a new folder, as cp -al does.
func saveByLinks(t *testing.T, root string) (saved string) {
	saved = t.TempDir()
	for i, name := range glob(t, root, "orders-*-delete", "*.log") {
		must(t, os.Link(name, filepath.Join(saved, fmt.Sprint(i))))
	}
	return saved
}

// TestAdoptionLeavesSavedLinksAlone truncates the adopted segments, as a follower of an empty leader does.
func TestAdoptionLeavesSavedLinksAlone(t *testing.T) {
	t.Parallel()
	root, apply := adoptionInFirstEpoch(t)
	saved := saveByLinks(t, root)
	before := sumTree(t, saved)
	done, err := apply(quick{})
	must(t, err)
	if done.Files.Bytes > done.Plan.Cost.FreeBytes || done.Plan.Cost.ReadBytes < int64(len(joinedLog(t, root, "orders-?"))) {
		t.Errorf("the files are %+v, but the estimate is %+v", done.Files, *done.Plan.Cost)
	}
	for _, name := range glob(t, root, "orders-?", "*.log") {
		must(t, os.Truncate(name, 0))
	}
	sameTree(t, "the saved segments", sumTree(t, saved), before)
}

// TestAdoptionStoppedAfterEveryOperation requires that a repeated run completes a stopped patch, and a repeated undo a
// stopped undo. Segments without a second link must be moved instead of copied, even by the repeated run.
func TestAdoptionStoppedAfterEveryOperation(t *testing.T) {
	t.Parallel()
	for name, wantMoved := range map[string]int{"moved": 3, "copied": 0} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root, apply := adoptionInFirstEpoch(t)
			if wantMoved == 0 {
				saveByLinks(t, root)
			}
			before, counted := sumTree(t, root), &dying{system: quick{}, left: math.MaxInt32}
			_, err := apply(counted)
			must(t, err)
			after := sumTree(t, root)
			_, err = undo(t.Context(), quick{}, root)
			must(t, err)
			step := steps()
			if step > 1 && !fixture.Exhaustive() {
				step = counted.n * 2 / 5
			}
			for n := 0; n < counted.n; n += step {
				if _, err := apply(&dying{system: quick{}, left: n, fail: errKilled}); !errors.Is(err, errKilled) {
					t.Fatalf("after %d operations: %v", n, err)
				}
				done, err := apply(quick{})
				must(t, err)
				if done.Files.Linked != wantMoved {
					t.Errorf("after %d operations, %d segments were moved, want %d", n, done.Files.Linked, wantMoved)
				}
				sameTree(t, fmt.Sprintf("repeated after %d operations", n), sumTree(t, root), after)
				if _, err := undo(t.Context(), &dying{system: quick{}, left: n, fail: errKilled}, root); err != nil && len(backupsAround(root)) > 0 {
					_, err = undo(t.Context(), quick{}, root)
					must(t, err)
				}
				sameTree(t, fmt.Sprintf("undone after %d operations", n), sumTree(t, root), before)
			}
			t.Log(counted.n, "operations")
		})
	}
}
