package actions

import (
	"cmp"
	"path"
	"slices"

	"kafsck/internal/files/rofs"
	"kafsck/logdir"
	"kafsck/repair/internal/plan"
)

// confirmUnreadable asks for confirmation of every action that changes a file with bad sectors. The planners saw
// zeros there, and cannot know what the action drops. Indexes are exempt, because the log determines them.
func (b *builder) confirmUnreadable() {
	for i := range b.Plan.Actions {
		a := &b.Plan.Actions[i]
		t := b.Roots[a.Root]
		check := func(dir string, f *logdir.File) {
			name := path.Join(dir, f.Name)
			if f.Unreadable() == nil || f.Kind == logdir.KindIndex || f.Kind == logdir.KindTimeIndex ||
				!slices.ContainsFunc(a.Edits, func(e plan.Edit) bool { return e.File == name || e.To == name || e.File == dir }) {
				return
			}
			bad := rofs.BadSectors{Ranges: f.Unreadable()}
			a.Confirm, a.Why = true, a.Why+". The disk cannot read "+bad.Bytes()+" of "+f.Name+", so this treats them as zeros; what they hold is unknown"
		}
		for f := range t.Dir.AllFiles() {
			check("", f)
		}
		if dir := cmp.Or(t.Partition, b.ByPartition[path.Join(t.Dir.Path, a.Dir)]); dir != nil {
			for f := range dir.AllFiles() {
				check(a.Dir, f)
			}
		}
	}
}
