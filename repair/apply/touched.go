package apply

import (
	"path"
	"slices"
	"strings"

	"kafsck/logdir"
	"kafsck/repair"
)

// touched are the partition directories of the inputs of which the actions change a file, or a line of
// a checkpoint, in a root that is written, each with the first such action.
func (l *layout) touched(r *root) map[string]*repair.Action {
	dirs := map[string]*repair.Action{}
	note := func(a *repair.Action, dir string) {
		if _, err := logdir.ParseDirName(dir); err == nil && dirs[dir] == nil && l.anyAt(r, dir) {
			dirs[dir] = a
		}
	}
	for _, a := range l.todo {
		if l.roots[a.Root] != r {
			continue
		}
		for i := range a.Edits {
			e := &a.Edits[i]
			switch e.Op {
			case repair.Keep:
			case repair.Line:
				if e.Line != nil {
					note(a, e.Line.Dir())
				}
			default:
				for _, name := range []string{e.File, e.To} {
					dir, _, _ := strings.Cut(name, "/")
					note(a, dir)
				}
			}
		}
	}
	if l.restoresMetadata(r) {
		delete(dirs, repair.MetadataDir)
	}
	return dirs
}

// restoresMetadata reports whether the metadata log of a root is replaced whole. It is no partition
// and has no promise; the findings and the start of the result are verified as always.
func (l *layout) restoresMetadata(r *root) bool {
	return slices.ContainsFunc(l.todo, func(a *repair.Action) bool {
		return a.Root == r.index && (a.Kind == repair.RestoreMetadata || a.Kind == repair.RebuildMetadata)
	})
}

// promised refuses a plan that changes a partition in any file, or in a line of a checkpoint, and
// promises nothing of it: nobody would look what a start makes of that one. A directory that goes as a
// whole has no promise: what it holds must be among the losses, see verifyGone. Nor has a log that a
// broker deletes or has set aside, whose files it does not load.
func (l *layout) promised() error {
	for _, r := range l.roots {
		if !r.written || r.New {
			continue
		}
		touched := l.touched(r)
		for _, g := range l.logs(r) {
			if g.changed() && touched[g.dir] == nil {
				touched[g.dir] = nil // a log in a folder that is no partition's
			}
		}
		promised := map[string]bool{}
		for _, p := range l.plan.Promises {
			if p.Root == r.index {
				promised[p.Dir] = true
			}
		}
		for dir, a := range touched {
			d, err := logdir.ParseDirName(dir)
			if !l.keepsFolder(r, dir) || err == nil && d.State != logdir.Live || promised[dir] {
				continue
			}
			by := "it"
			if a != nil {
				by = "action " + a.ID
			}
			return nonsense("%s changes %s, but the plan has no entry for it under \"promises\"", by, path.Join(r.Name, dir))
		}
	}
	return nil
}
