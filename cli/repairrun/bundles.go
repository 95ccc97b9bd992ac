package repairrun

import (
	"path/filepath"
	"slices"

	"kafsck/cli/input"
	"kafsck/internal/visible"
	"kafsck/repair/assemble"
)

// WithNewBundles adds the bundles that a plan has asked for to the command that plans again. A new bundle lies beside
// the first one, so it needs a PATH of its own if that one has one.
func WithNewBundles(command string, paths []string, need *assemble.NeedDetail) string {
	for _, c := range need.Collections {
		at := slices.IndexFunc(paths, func(p string) bool { return filepath.Base(p) == c.Bundle })
		if at >= 0 {
			command += " " + visible.Word(input.NotFlag(filepath.Join(filepath.Dir(paths[at]), c.NewBundle())))
		}
	}
	return command
}
