package plan

import (
	"cmp"
	"iter"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// Carried reports whether the action will be carried out: it is confirmed, or needs no confirmation.
func (a *Action) Carried() bool { return !a.Confirm || a.Confirmed }

// Carried yields the actions that are carried out, in order.
func (p *Plan) Carried() iter.Seq[*Action] {
	return func(yield func(*Action) bool) {
		for a := range lists.Pointers(p.Actions) {
			if a.Carried() && !yield(a) {
				return
			}
		}
	}
}

// Inseparable returns the ids of the actions that must be carried out together. With only some of them, a broker
// would truncate the adopted logs, or rename its partitions to -stray.
func (p *Plan) Inseparable() []string {
	switch {
	case p.Adopted != nil:
		return p.Adopted.Actions
	case p.Rebuilt != nil:
		return p.Rebuilt.Actions
	case p.Quorum != nil:
		return p.Quorum.Actions
	}
	return nil
}

// NeedsEveryBroker reports whether the plan is only safe if all of its brokers apply it. Kafka could elect a replica that
// an extension has left short.
func (p *Plan) NeedsEveryBroker() bool { return p.Extends() || p.Inseparable() != nil }

// ReplacesMetadata reports whether the plan rebuilds or restores the metadata of a stopped cluster. Only the verdict on
// its result shows what else the start needs.
func (p *Plan) ReplacesMetadata() bool { return p.Rebuilt != nil || p.Quorum != nil }

// Unconfirmed returns the actions that still need confirmation.
func (p *Plan) Unconfirmed() (out []*Action) {
	for a := range lists.Pointers(p.Actions) {
		if !a.Carried() {
			out = append(out, a)
		}
	}
	return out
}

// On returns the host path of a file of the root. For a partition root, file begins with the root's own name.
func (r *Root) On(file string) string {
	if r.Partition {
		_, rest, _ := strings.Cut(file, "/")
		file = rest
	}
	return filepath.Join(r.Path, filepath.FromSlash(path.Clean(file)))
}

// Unnamed is the error for a name that matches no action of a plan.
type Unnamed struct{ Name, Has string }

func (u *Unnamed) Error() string {
	return u.Name + " is not the id or the kind of any action in this plan (it has " + u.Has + ")"
}

// Select keeps and confirms the actions named in only, by ID or kind, with those that they depend on; an empty
// list keeps all. It then removes those named in skip, with their dependants. A name that matches no action is
// an error. skip may also name a log, as [BROKER:]TOPIC-PARTITION, which is then added to Left. Promises are unchanged.
func (p *Plan) Select(only, skip []string) error {
	selected, err := p.named(only)
	if err != nil {
		return err
	}
	skip, logs := p.expandLogs(skip)
	skipped, err := p.named(skip)
	if err != nil {
		return err
	}
	p.Left = append(p.Left, logs...)
	keep := maps.Clone(selected)
	p.untilStable(func(a *Action, need string) bool { return keep[a.ID] && mark(keep, need) })
	p.untilStable(func(a *Action, need string) bool { return skipped[need] && mark(skipped, a.ID) })
	p.Actions = slices.DeleteFunc(p.Actions, func(a Action) bool { return skipped[a.ID] || len(only) > 0 && !keep[a.ID] })
	for a := range lists.Pointers(p.Actions) {
		if a.Confirmed || a.Confirm && selected[a.ID] {
			if a.Confirmed = true; len(a.After) > 0 {
				p.confirm(func(id string) bool { return slices.Contains(a.After, id) })
			}
		}
	}
	return nil
}

// named returns the IDs of the actions that names match, by ID or by kind.
func (p *Plan) named(names []string) (map[string]bool, error) {
	byName := map[string][]string{}
	for a := range lists.Pointers(p.Actions) {
		lists.AppendAt(byName, a.ID, a.ID)
		lists.AppendAt(byName, string(a.Kind), a.ID)
	}
	ids := map[string]bool{}
	for _, name := range names {
		if byName[name] == nil {
			return nil, &Unnamed{Name: name, Has: p.names()}
		}
		for _, id := range byName[name] {
			ids[id] = true
		}
	}
	return ids, nil
}

// Confirm confirms the actions with these IDs or of these kinds.
func (p *Plan) Confirm(ids ...string) error {
	named, err := p.named(ids)
	p.confirm(func(id string) bool { return named[id] })
	return err
}

// untilStable calls step for each pair of an action and one of its dependencies, until no call returns true.
func (p *Plan) untilStable(step func(a *Action, need string) bool) {
	for changed := true; changed; {
		changed = false
		for action := range lists.Pointers(p.Actions) {
			for _, id := range action.After {
				changed = step(action, id) || changed
			}
		}
	}
}

// mark adds id to a set and reports whether it is new.
func mark(set map[string]bool, id string) (added bool) {
	added, set[id] = !set[id], true
	return added
}

func (p *Plan) confirm(match func(id string) bool) {
	for a := range lists.Pointers(p.Actions) {
		if match(a.ID) {
			a.Confirmed = a.Confirm
		}
	}
}

// Overtaken is an action that is obsolete because another action removes its directory.
type Overtaken struct {
	ID  string
	By  string // the action that removes the whole directory
	Dir string
}

// DropOvertaken removes the actions and promises for a directory that another action removes. An action stays if
// a remaining one depends on it.
func (p *Plan) DropOvertaken() (dropped []Overtaken) {
	inputs := map[FileKey]bool{}
	for _, in := range p.Inputs {
		inputs[FileKey{in.Root, in.File}] = true
	}
	for g := range p.Carried() {
		for _, e := range g.Edits {
			if e.Op != Remove || inputs[FileKey{g.Root, e.File}] {
				continue
			}
			inside := func(a *Action) bool {
				return a != g && a.Root == g.Root && len(a.Edits) > 0 && !slices.ContainsFunc(a.Edits, func(x Edit) bool {
					return !IsBelow(x.File, e.File) || x.Op == Rename && !IsBelow(x.To, e.File)
				})
			}
			stays := map[string]bool{}
			for action := range lists.Pointers(p.Actions) {
				stays[action.ID] = !inside(action)
			}
			p.untilStable(func(a *Action, need string) bool { return stays[a.ID] && mark(stays, need) })
			for a := range lists.Pointers(p.Actions) {
				if !stays[a.ID] {
					dropped = append(dropped, Overtaken{ID: a.ID, By: g.ID, Dir: e.File})
				}
			}
			p.Promises = slices.DeleteFunc(p.Promises, func(x Promise) bool { return x.Root == g.Root && (x.Dir == e.File || IsBelow(x.Dir, e.File)) })
		}
	}
	over := func(id string) bool {
		return slices.ContainsFunc(dropped, func(d Overtaken) bool { return d.ID == id })
	}
	p.Actions = slices.DeleteFunc(p.Actions, func(a Action) bool { return over(a.ID) })
	for promise := range lists.Pointers(p.Promises) {
		promise.Actions = slices.DeleteFunc(promise.Actions, over)
	}
	return dropped
}

// names lists what can be selected.
func (p *Plan) names() string {
	var out words.Phrases
	for _, a := range p.Actions {
		out.Add(a.ID + " " + string(a.Kind))
	}
	return cmp.Or(strings.Join(words.First(out, 12), ", "), "none")
}

// StaysOnBroker reports whether a loss comes only from moving aside one of a broker's two directories, while the other
// still has those offsets.
func (p *Plan) StaysOnBroker(a *Action, l *PlanLoss) bool {
	id := p.Roots[a.Root].Broker
	return a.Kind == MoveAside && id != nil && slices.Contains(l.HeldBy, *id)
}
