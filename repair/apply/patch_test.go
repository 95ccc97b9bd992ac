package apply

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"testing"

	"kafsck/logdir"
)

// TestPatchStoppedAfterEveryOperation requires that a directory which is half changed shows that, that a repeated run
// completes it, and that an undo restores it.
func TestPatchStoppedAfterEveryOperation(t *testing.T) {
	t.Parallel()
	c := newInPlaceCase(t)
	written, err := WritePatches(t.Context(), c.at(c.from), Options{Out: filepath.Join(t.TempDir(), "patches")})
	must(t, err)
	apply := func(root string, sys system) error {
		patch, err := OpenPatch(written.Files[0].Path)
		must(t, err)
		defer patch.Close()
		_, err = patch.Apply(t.Context(), []string{root}, Options{sys: sys})
		return err
	}
	counted := &dying{system: quick{}, left: math.MaxInt32}
	root, _ := c.fresh(t)
	must(t, apply(root, counted))
	for n := 0; n < counted.n; n += steps() {
		root, _ := c.fresh(t)
		if err := apply(root, &dying{system: quick{}, left: n, fail: errKilled}); !errors.Is(err, errKilled) {
			t.Fatalf("after %d operations: %v", n, err)
		}
		found, err := logdir.Discover([]string{root}, logdir.Options{})
		must(t, err)
		if now := sumTree(t, root); !same(now, c.old) && !same(now, c.new) && len(FindUnfinished(found)) != 1 {
			t.Errorf("after %d operations, the directory is half changed and no repair is unfinished", n)
		}
		found.Close()
		must(t, apply(root, quick{}))
		sameTree(t, fmt.Sprintf("repeated after %d operations", n), sumTree(t, root), c.new)
		_, err = undo(t.Context(), quick{}, root)
		must(t, err)
		sameTree(t, fmt.Sprintf("undone after %d operations", n), sumTree(t, root), c.old)
		must(t, os.RemoveAll(filepath.Dir(root)))
	}
}
