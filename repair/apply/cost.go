package apply

import (
	"path"
	"slices"

	"kafsck/repair"
	"kafsck/segment"
)

// Estimate returns the cost of applying a plan in place with all actions confirmed. It reads no files. It returns nil
// for a plan without actions, or with actions that exclude each other.
func Estimate(p *repair.Plan) *repair.Cost {
	q := editable(p)
	for i := range q.Actions {
		q.Actions[i].Confirmed = q.Actions[i].Confirm
	}
	l, err := newLayout(q)
	if err != nil || len(l.todo) == 0 {
		return nil
	}
	return new(l.cost())
}

// editable returns a copy of a plan whose actions and promises can be changed without affecting the original.
func editable(p *repair.Plan) *repair.Plan {
	q := new(*p)
	q.Actions, q.Promises = slices.Clone(p.Actions), slices.Clone(p.Promises)
	for i := range q.Promises {
		q.Promises[i].Actions = slices.Clone(q.Promises[i].Actions)
	}
	return q
}

func (l *layout) cost() (c repair.Cost) {
	const listedBytes = 512 // size of one input's entries in the journal and in repair.json
	free, sources := map[*root]int64{}, map[*target]bool{}
	for _, t := range l.files {
		if free[t.root] += listedBytes; t.edit == nil {
			continue
		}
		read, space := l.costOf(t)
		c.ReadBytes, free[t.root] = c.ReadBytes+read, free[t.root]+space+2*block
		for _, name := range t.edit.Logs {
			if log := l.target(t.root, name); log != nil && !sources[log] {
				sources[log], c.ReadBytes = true, c.ReadBytes+max(log.size-t.edit.KeepBelow, 0)
			}
		}
	}
	for _, in := range l.plan.Inputs {
		if l.used.Uses(in.Root, in.File) {
			c.ReadBytes += min(in.Size, repair.TailBytes)
		}
	}
	for _, bytes := range free {
		c.FreeBytes = max(c.FreeBytes, bytes+8*block)
	}
	return c
}

// costOf returns the bytes that are copied to make a file, and the space that it needs.
func (l *layout) costOf(t *target) (read, space int64) {
	switch ext := path.Ext(t.file); {
	case l.onlyMoves(t) && t.action.Kind != repair.Adopt: // a plan does not show whether endangersCopy will hold
		return 0, 0
	case t.isCopied():
		if s, _ := spliceOf(t); s != nil && s.Old+s.New < t.size {
			return s.Old + s.New, 2 * (s.Old + s.New) // the reserve files need the same space again
		}
		return t.size, t.size
	case t.edit.Op == repair.Rebuild && (ext == ".index" || ext == ".timeindex"):
		if log := l.target(t.root, t.edit.Logs[0]); log != nil {
			return 0, max(log.size, 0) / segment.DefaultIndexInterval * segment.TimeEntrySize
		}
	case t.root.inputs[t.file] != nil:
		return 0, min(t.root.inputs[t.file].Size, maxText)
	}
	return 0, 0
}
