package assemble

import (
	"iter"
	"path"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// unreadable returns the bad sectors found so far in a root, keyed by the file's name in the plan.
func (t *Target) unreadable() map[string]*[]rofs.Range {
	bad := map[string]*[]rofs.Range{}
	add := func(dir string, files iter.Seq[*logdir.File]) {
		for f := range files {
			if ranges := f.Unreadable(); ranges != nil {
				bad[path.Join(dir, f.Name)] = &ranges
			}
		}
	}
	if t.Dir == nil {
		return bad
	}
	add("", t.Dir.AllFiles())
	for _, p := range append(slices.Clip(t.Dir.Partitions), t.Dir.Metadata) {
		if p != nil {
			add(DirName(p), p.AllFiles())
		}
	}
	return bad
}

// ConfirmUnreadable asks for confirmation of every action that changes a file with bad sectors. The planners saw
// zeros there, and cannot know what the action drops. Indexes are exempt, because the log determines them.
func (b *Planner) ConfirmUnreadable() {
	for _, t := range b.Roots {
		bad := t.unreadable()
		for _, name := range lists.SortedKeys(bad) {
			if ext := path.Ext(name); ext == ".index" || ext == ".timeindex" {
				continue
			}
			changes := func(e plan.Edit) bool { return e.File == name || e.To == name || e.File == path.Dir(name) }
			for a := range lists.Pointers(b.Plan.Actions) {
				if a.Root == t.Index && slices.ContainsFunc(a.Edits, changes) {
					sectors := rofs.BadSectors{Ranges: *bad[name]}
					a.Confirm = true
					a.Why += ". The disk cannot read " + sectors.Bytes() + " of " + path.Base(name) + ", so what they hold is unknown, and they count as zeros"
				}
			}
		}
	}
}
