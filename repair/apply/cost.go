package apply

import (
	"encoding/json"
	"path"
	"slices"

	"kafsck/repair/plan"
	"kafsck/segment"
)

// Estimate returns the cost of applying a plan in place with all actions confirmed. It reads no files. It returns nil
// for a plan without actions, or with actions that exclude each other.
func Estimate(p *plan.Plan) *plan.Cost {
	q := editable(p)
	for i := range q.Actions {
		q.Actions[i].Confirmed = q.Actions[i].Confirm
	}
	l, err := newLayout(q)
	if err != nil || len(l.todo) == 0 {
		return nil
	}
	return new(l.cost(false))
}

// editable returns a copy of a plan whose actions and promises can be changed without affecting the original.
func editable(p *plan.Plan) *plan.Plan {
	q := new(*p)
	q.Actions, q.Promises = slices.Clone(p.Actions), slices.Clone(p.Promises)
	for i := range q.Promises {
		q.Promises[i].Actions = slices.Clone(q.Promises[i].Actions)
	}
	return q
}

// cost assumes that the directories of a node share a disk, or with oneDisk, that all directories do.
func (l *layout) cost(oneDisk bool) (c plan.Cost) {
	free, sources := map[*root]int64{}, map[*target]bool{}
	for _, t := range l.files {
		if t.edit == nil {
			continue
		}
		read, space := l.costOf(t)
		c.ReadBytes, free[t.root] = c.ReadBytes+read, free[t.root]+(space+block-1)/block*block
		for _, name := range t.edit.Logs {
			if log := l.target(t.root, name); log != nil && !sources[log] {
				sources[log], c.ReadBytes = true, c.ReadBytes+max(log.size-t.edit.KeepBelow, 0)
			}
		}
	}
	for _, in := range l.plan.Inputs {
		if l.used.Uses(in.Root, in.File) {
			c.ReadBytes += min(in.Size, plan.TailBytes)
		}
	}
	const listedBytes = 400 // size of one input's entries in repair.json, or in the journal
	listed := map[*root]int64{}
	for _, a := range l.todo {
		text, _ := json.Marshal(a)
		listed[l.roots[a.Root]] += int64(len(text)) * 3 / 2 // indented, and with its promise
		free[l.roots[a.Root]] += block                      // the folder of its originals
	}
	// Each backup has the record of the entire run. An eighth more is for the file system's own blocks.
	for r := range free {
		var files, record, backups int64
		for o := range free {
			if oneDisk || o == r || o.BesideOnNode(&r.Root) {
				files += free[o] + 10*block + listedBytes*int64(len(o.inputs))
				record += listed[o] + listedBytes*int64(len(o.inputs))
				backups++
			}
		}
		c.FreeBytes = max(c.FreeBytes, (files+backups*record)*9/8)
	}
	return c
}

// costOf returns the bytes that are copied to make a file, and the space that it needs.
func (l *layout) costOf(t *target) (read, space int64) {
	switch ext := path.Ext(t.file); {
	case l.onlyMoves(t) && t.action.Kind != plan.Adopt: // a plan does not show whether endangersCopy will hold
		return 0, 0
	case t.isCopied():
		if s, _ := spliceOf(t); s != nil && s.Old+s.New < t.size && t.maySplice() {
			return s.Old + s.New, 2 * (s.Old + s.New + block) // the reserve files need the same space again
		}
		return t.size, t.size
	case t.edit.Op == plan.Rebuild && (ext == ".index" || ext == ".timeindex"):
		if log := l.target(t.root, t.edit.Logs[0]); log != nil {
			entries := max(log.size, 0) / segment.DefaultIndexInterval
			if ext == ".timeindex" {
				entries++ // for the largest timestamp
			}
			return 0, entries * segment.TimeEntrySize
		}
	case t.edit.Op == plan.WriteMetadata && l.plan.Rebuilt != nil:
		return 0, 4 * int64(len(l.plan.Rebuilt.Snapshot())) // repair.json describes it too
	case t.root.inputs[t.edit.Snapshot] != nil:
		return 0, 2 * t.root.inputs[t.edit.Snapshot].Size
	case t.root.inputs[t.file] != nil:
		return 0, min(t.root.inputs[t.file].Size+1, maxText)
	}
	return 0, block
}
