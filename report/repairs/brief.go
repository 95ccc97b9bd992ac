package repairs

import (
	"path"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/report/page"
)

// NeedsNoReview reports whether the text of the result can stand for that of the plan. It cannot if an action is left
// for the operator to decide.
func (t *RepairPlan) NeedsNoReview() bool {
	p := t.Plan
	isOrdinary := p.Inseparable() == nil && !t.needless()
	return isOrdinary && len(p.Actions) > 0 && len(p.Unconfirmed()) == 0 && !t.Paths.Full
}

// result says what a repair did whose plan was not shown. It has the plan's warnings, but not its reasons.
func (t *RepairPlan) result(word string) (out page.Lines) {
	p := t.Plan
	cost := t.cost.Weigh(p)
	out.Wrap(word+" ", t.subject()+t.costClause(&cost, "; "))
	out.Add(t.didLines()...)
	out.Add(t.costLines(&cost)...)
	if p.AfterCrash != nil {
		out.Add(crashRows(p)...)
	}
	out = slices.Concat(out, t.inputDoubts(), t.laterDoubts(), warnings(p), notRepaired(p, false))
	if t.Scope.Quick.SkippedLogs > 0 {
		out.Wrap("", t.Scope.Quick.Sentence())
	}
	return out
}

// subject names the only file that a plan changes, or else its directories.
func (t *RepairPlan) subject() string {
	p := t.Plan
	var files, dirs, roots []string
	for a := range lists.Pointers(p.Actions) {
		root := p.Roots[a.Root]
		typed := func(name string) string {
			if root.Partition { // the name begins with that directory
				_, name, _ = strings.Cut(name, "/")
			}
			return path.Join(root.Path, name)
		}
		roots = append(roots, root.Path)
		dirs = append(dirs, typed(a.Dir))
		for _, e := range a.Edits {
			files = append(files, typed(e.File))
		}
	}
	for _, names := range [][]string{files, dirs} {
		if names = lists.Distinct(names); len(names) == 1 {
			return names[0]
		}
	}
	return words.Some(lists.Distinct(roots), 3) + " with " + words.Quantity(len(p.Actions), "action")
}

// didLines has a row for each action, or for each kind if there are many.
func (t *RepairPlan) didLines() (out page.Lines) {
	actions := t.Plan.Actions
	for _, group := range t.groupActions(actionKind) {
		first := group[0]
		if len(group) > 1 && len(actions) > page.FewPartitions {
			var places []string
			for _, a := range group {
				place := t.where(a)
				if a.Dir == "" && len(a.Edits) == 1 { // a log directory has several checkpoints
					place = path.Join(place, a.Edits[0].File)
				}
				places = append(places, place)
			}
			out.Wrapf("  ", "%s in %s", first.Kind, words.Some(slices.Compact(places), 3))
		} else {
			for _, a := range group {
				out.Wrapf("  ", "%s%s: %s", a.Kind, words.When(len(actions) > 1, words.Prefixed(" in ", t.where(a))), a.Does)
			}
		}
		// The reason of such an action says what the operator still has to check.
		restsOnChoice := first.Confirm && len(first.Loses) == 0
		lacksLogDir := t.Plan.Roots[first.Root].Partition && first.ChangesLogs()
		if restsOnChoice || lacksLogDir {
			out.Row(2, "why", first.Why)
		}
	}
	var dropped words.Phrases
	for a := range lists.Pointers(actions) {
		if len(a.Loses) > 0 {
			dropped.Add(t.where(a) + ": " + losesProse(a) + "; " + a.Undo)
		}
	}
	return append(out, page.LabelRows("loses", dropped, maxCautions, "repair.json")...)
}

// sideEffects returns what some actions change for the broker and its clients, and their doubts. However many actions
// there are, no kind of them is left out.
func sideEffects(p *plan.Plan, actions []plan.Action) (out page.Lines) {
	type statement struct{ dir, text string }
	var kinds lists.Groups[string, statement]
	for a := range lists.Pointers(actions) {
		if a.Caution != "" {
			kinds.Add("caution of "+string(a.Kind), statement{dirAmongRoots(p, a), a.Caution})
		}
		if a.Reads != nil && slowsStart(a) {
			kinds.Add("slow start", statement{dirAmongRoots(p, a), readsProse(a)})
		}
		var effects lists.Groups[plan.EffectKind, plan.Effect]
		for _, e := range a.Effects {
			effects.Add(e.Kind, e)
		}
		for kind, list := range effects.All {
			ofKind := *a
			ofKind.Effects = list
			for _, text := range ofKind.EffectsSaid() {
				kinds.Add(string(kind), statement{dirAmongRoots(p, a), text})
			}
		}
	}
	for _, list := range kinds.All {
		dirs := []string{list[0].dir}
		for _, s := range list[1:] {
			if s.dir == "" { // it names its logs itself
				out.Row(2, "caution", s.text)
			} else {
				dirs = append(dirs, s.dir)
			}
		}
		first := words.If(list[0].dir == "", "", list[0].dir+": ") + list[0].text
		out.Row(2, "caution", first+likewise(". ", dirs, ""))
	}
	return out
}

// undoLine gives the command that reverts a repair in place.
func undoLine(backup string) string {
	return "Undo: " + visible.Command("kafsck", "repair", "undo", backup)
}
