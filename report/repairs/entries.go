package repairs

import (
	"cmp"
	"fmt"
	"iter"
	"path"
	"strings"

	"kafsck/format/checkpoint"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

const epochsName = "leader-epoch-checkpoint"

// An entry is a line of a checkpoint. Its key is an epoch or a partition.
type entry struct {
	key    string
	offset int64
}

func (e entry) String() string { return fmt.Sprint(e.key, "@", e.offset) }

func entriesOf(name string, text []byte) (entries []entry) {
	if name == epochsName {
		for _, x := range checkpoint.ParseEpochs(text).Entries {
			entries = append(entries, entry{fmt.Sprint(x.Epoch), x.StartOffset})
		}
		return entries
	}
	for _, x := range checkpoint.ParseOffsets(text).Entries {
		entries = append(entries, entry{fmt.Sprint(x.Topic, "-", x.Partition), x.Offset})
	}
	return entries
}

func checkpointEdits(a *plan.Action) []plan.Edit {
	return lists.Filter(a.Edits, func(e plan.Edit) bool {
		return e.Op == plan.Write && e.Text != nil && strings.HasSuffix(e.File, "-checkpoint")
	})
}

// newCheckpoints returns each checkpoint that an action writes, with all its entries.
func newCheckpoints(a *plan.Action) (files []string) {
	for _, e := range checkpointEdits(a) {
		name := path.Base(e.File)
		files = append(files, name+": "+cmp.Or(words.Join(entriesOf(name, []byte(*e.Text)), " "), "no entries"))
	}
	return files
}

// changedEntries puts each old entry that an action changes beside its new one. A file without readable entries has none.
func (t *RepairPlan) changedEntries(a *plan.Action) (changes []string) {
	for _, e := range checkpointEdits(a) {
		name := path.Base(e.File)
		old := entriesOf(name, t.oldText(a, name))
		if len(old) == 0 {
			continue
		}
		written := entriesOf(name, []byte(*e.Text))
		added := map[string]entry{}
		for _, x := range written {
			added[x.key] = x
		}
		isOld := map[entry]bool{}
		for _, x := range old {
			isOld[x] = true
		}
		for _, x := range old {
			next, stays := added[x.key]
			if stays && next != x && isOld[next] { // a repeated line, of which another one stays
				changes = append(changes, fmt.Sprint(x, " is removed"))
				continue
			}
			if !stays {
				changes = append(changes, fmt.Sprint(x, " is removed"))
			} else if next != x {
				changes = append(changes, fmt.Sprint(x, " becomes ", next))
			}
			delete(added, x.key)
		}
		for _, x := range written {
			if _, isNew := added[x.key]; isNew {
				changes = append(changes, fmt.Sprint(x, " is added"))
			}
		}
	}
	return changes
}

// oldText returns the checkpoint that an action replaces, or nil.
func (t *RepairPlan) oldText(a *plan.Action, name string) []byte {
	if t.Case == nil {
		return nil
	}
	root := t.Plan.Roots[a.Root].Path
	for _, d := range t.Case.LogDirs() {
		isRoot := t.Paths.Typed(d.Path) == root
		if isRoot && name != epochsName {
			return textOf(d.AllFiles(), name)
		}
		for _, p := range d.Partitions {
			if path.Base(p.Dir) == a.Dir && (isRoot || t.Paths.Typed(p.Dir) == root) {
				return textOf(p.AllFiles(), name)
			}
		}
	}
	return nil
}

func textOf(files iter.Seq[*logdir.File], name string) []byte {
	const maxBytes = 32 << 20
	for f := range files {
		if f.Name == name {
			text, _ := f.ReadAll(maxBytes) // the run has reported a failed read
			return text
		}
	}
	return nil
}
