package assemble

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"

	"kafsck/internal/lists"
	"kafsck/repair/plan"
)

// Finish drops unused roots, renumbers the others and lists the inputs. It fails if any read has failed.
func (b *Planner) Finish(begin, progress func(bytes int64)) error {
	if err := b.Failure(); err != nil {
		return err
	}
	p := b.Plan
	for a := range lists.Pointers(p.Actions) {
		b.Roots[a.Root].repaired = true
		b.completeEffects(a)
		for _, e := range a.Edits {
			for _, x := range e.Pieces {
				b.Roots[x.Root].Inputs[x.File] = true
			}
		}
	}
	b.prunePromises()
	for _, t := range b.Roots {
		spec := &t.Spec
		if !t.repaired && len(t.Inputs) == 0 {
			isDirectory := !spec.Bundle && !spec.Collected && !spec.Fetched
			if t.Index = -1; p.Salvaged == nil && isDirectory {
				p.Unused = append(p.Unused, spec.Path)
			}
			continue
		}
		if (t.repaired || p.Salvaged != nil) && t.Dir.InUse() && !spec.New {
			return RunningOn(t.Dir)
		}
		t.Index, spec.Source = len(p.Roots), !t.repaired && !spec.New
		p.Roots = append(p.Roots, t.Spec)
	}
	for a := range lists.Pointers(p.Actions) {
		a.Root = b.Roots[a.Root].Index
		for edit := range lists.Pointers(a.Edits) {
			for x := range lists.Pointers(edit.Pieces) {
				x.Root = b.Roots[x.Root].Index
			}
		}
	}
	for promise := range lists.Pointers(p.Promises) {
		promise.Root = b.Roots[promise.Root].Index
	}
	LinkPromises(p)
	b.settleHolders()
	for left := range lists.Pointers(p.Left) {
		if r := left.Root; r != nil {
			if n := b.Roots[*r].Index; n >= 0 {
				*r = n
			} else {
				left.Root = nil
			}
		}
	}
	return b.listInputs(begin, progress)
}

// completeEffects states that an action removes or empties the clean shutdown marker, and describes each of its effects.
func (b *Planner) completeEffects(a *plan.Action) {
	dir := b.Roots[a.Root].Dir
	wasClean := !b.Roots[a.Root].Spec.New && dir != nil && dir.CleanShutdown
	if wasClean && slices.ContainsFunc(a.Edits, func(e plan.Edit) bool { return e.File == plan.CleanMarker }) {
		a.Effects = append(a.Effects, plan.Effect{Kind: plan.UncleanStop})
	}
	for e := range lists.Pointers(a.Effects) {
		alone := plan.Action{Effects: []plan.Effect{*e}}
		e.Says = alone.EffectsSaid()[0]
	}
}

// prunePromises keeps one promise for each directory whose files or checkpoint lines an action
// changes. A directory that is removed whole needs none.
func (b *Planner) prunePromises() {
	changed := map[plan.FileKey]bool{}
	for a := range lists.Pointers(b.Plan.Actions) {
		if !slices.ContainsFunc(a.Edits, func(e plan.Edit) bool { return e.Op == plan.Remove && e.File == a.Dir }) {
			changed[plan.At(a.Root, a.Dir)] = true
		}
		for _, e := range a.Edits {
			if e.Op != plan.Line {
				continue
			}
			if dir := e.Line.Dir(); dir != a.Dir {
				changed[plan.At(a.Root, dir)] = true
			}
		}
	}
	kept := []plan.Promise{}
	for _, x := range slices.Concat(b.Plan.Promises, b.Unchanged) {
		if at := plan.At(x.Root, x.Dir); changed[at] {
			delete(changed, at)
			kept = append(kept, x)
		}
	}
	b.Plan.Promises = kept
}

// LinkPromises records the actions that each promise depends on.
func LinkPromises(p *plan.Plan) {
	byDir, byPartition := map[plan.FileKey][]int{}, map[plan.FileKey][]int{}
	for i := range p.Actions {
		a := &p.Actions[i]
		lists.AppendAt(byPartition, plan.At(a.Root, a.Partition), i)
		if a.Dir != "" || a.Partition == "" { // the key "" holds the actions on the log directory itself
			lists.AppendAt(byDir, plan.At(a.Root, a.Dir), i)
		}
	}
	for x := range lists.Pointers(p.Promises) {
		indexes := slices.Concat(byDir[plan.At(x.Root, x.Dir)], byDir[plan.At(x.Root, "")], byPartition[plan.At(x.Root, x.Partition)])
		slices.Sort(indexes)
		x.Actions = []string{}
		for _, j := range slices.Compact(indexes) {
			x.Actions = append(x.Actions, p.Actions[j].ID)
		}
	}
}

// SetContentID derives a plan's ID from its output, its source bytes and its Kafka release. Salvage makes a new plan on
// each run, and a resumed run must find the folder of the interrupted one. Input paths, the time and the descriptions
// of actions do not affect the ID.
func SetContentID(p *plan.Plan) error {
	type action struct {
		Kind  plan.Kind
		Root  int
		Dir   string
		Edits []plan.Edit
	}
	content := struct {
		Version int
		Kafka   string
		Roots   []plan.Root
		Inputs  []plan.PlanInput
		Actions []action
	}{Version: p.Version, Kafka: p.Kafka, Inputs: p.Inputs}
	for _, r := range p.Roots {
		r.Path = ""
		content.Roots = append(content.Roots, r)
	}
	for a := range lists.Pointers(p.Actions) {
		edits := slices.Clone(a.Edits)
		for j := range edits {
			edits[j].Kept = nil // Kept only describes, in prose, what the edit moves to lost+found
		}
		content.Actions = append(content.Actions, action{a.Kind, a.Root, a.Dir, edits})
	}
	h := sha256.New()
	if err := json.NewEncoder(h).Encode(&content); err != nil {
		return err
	}
	p.ID = hex.EncodeToString(h.Sum(nil)[:8])
	return nil
}
