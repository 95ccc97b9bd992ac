package apply

import (
	"path"
	"slices"
	"strings"

	"kafsck/logdir"
	"kafsck/repair/plan"
)

// touched maps each existing partition directory of a written root to the first action that changes one of its files or
// checkpoint lines.
func (l *layout) touched(r *root) map[string]*plan.Action {
	dirs := map[string]*plan.Action{}
	note := func(a *plan.Action, dir string) {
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
			case plan.Keep:
			case plan.Line:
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
	delete(dirs, logdir.MetadataDir) // it is no partition
	return dirs
}

// restoresMetadata reports whether the entire metadata log of a root is replaced. That log is not a partition and has
// no promise, but the result's findings and broker start are verified as usual.
func (l *layout) restoresMetadata(r *root) bool {
	return slices.ContainsFunc(l.todo, func(a *plan.Action) bool {
		return a.Root == r.index && (a.Kind == plan.RestoreMetadata || a.Kind == plan.RebuildMetadata)
	})
}

// promised refuses a plan that changes a partition's files or checkpoint lines without a promise for it, because
// nothing would verify how a broker loads that partition. A directory that is removed entirely needs no promise, since
// verifyGone checks its contents against the losses. Neither does a log that a broker deletes or has set aside, since
// its files are not loaded.
func (l *layout) promised() error {
	for _, r := range l.roots {
		if !r.written || r.New {
			continue
		}
		touched := l.touched(r)
		for _, g := range l.logs(r) {
			if g.changed() && touched[g.dir] == nil {
				touched[g.dir] = nil // a log in a folder that is not a partition directory
			}
		}
		for dir, a := range touched {
			d, err := logdir.ParseDirName(dir)
			isNotLive := err == nil && d.State != logdir.Live
			if !l.keepsFolder(r, dir) || isNotLive || l.promiseOf(r, dir) != nil {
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
