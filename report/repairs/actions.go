package repairs

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/report/page"
)

// actionGroup is one or more actions that differ only in their directory, printed as one block.
type actionGroup struct {
	list []*plan.Action
	does string // what each action does; omits file names if there are several
}

// groupSimilar groups the actions of a plan, in its order.
func groupSimilar(p *plan.Plan) (out []*actionGroup) {
	at := map[[5]string]*actionGroup{}
	for a := range lists.Pointers(p.Actions) {
		if a.Confirm { // the operator confirms each of these separately
			out = append(out, &actionGroup{[]*plan.Action{a}, a.Does})
			continue
		}
		does := a.Does
		if cut := strings.Index(does, ": "+a.Dir+"/"); a.Dir != "" && cut > 0 {
			does = does[:cut]
		}
		key := [5]string{string(a.Kind), does, a.Why, losesProse(a) + a.Undo}
		key[1] += strings.Join(newCheckpoints(a), "") // Does may leave out entries
		for j := range a.Transactions {
			key[3] += a.Transactions[j].Said()
		}
		if a.Committed != nil {
			key[3] += a.Committed.Said()
		}
		key[3] += strings.Join(a.EffectsSaid(), "")
		if a.Reads != nil {
			key[4] = readsProse(a)
		}
		g := at[key]
		if g == nil {
			g = &actionGroup{does: a.Does}
			at[key] = g
			out = append(out, g)
		} else if does != a.Does {
			g.does = does + ", in each directory (--json names the files)"
		}
		g.list = append(g.list, a)
	}
	return out
}

// actions shows every action of the plan in detail.
func (t *RepairPlan) actions() (out []string) {
	firstWithReason := map[string]string{}
	said := cautions{}
	for _, g := range groupSimilar(t.Plan) {
		a := g.list[0]
		why := a.Why
		if id := firstWithReason[why]; id == "" {
			firstWithReason[why] = a.ID
		} else if len(why) > words.Width() && !page.ShowsAll(t.Paths) {
			why = "same as " + id
		}
		out = append(append(out, ""), t.block(g, why, said)...)
	}
	return out
}

// checkpointActions shows the actions that repair only checkpoints, if ShowsCheckpoints is set.
func (t *RepairPlan) checkpointActions() (out []string) {
	if !t.ShowsCheckpoints {
		return nil
	}
	said := cautions{}
	for _, g := range groupSimilar(t.Plan) {
		if a := g.list[0]; !a.ChangesLogs() && len(checkpointEdits(a)) > 0 {
			out = append(append(out, ""), t.block(g, a.Why, said)...)
		}
	}
	return out
}

// maxTransactions is how many transactions of an action are printed.
const maxTransactions = 4

// maxDirs is how many directories of a block are named.
const maxDirs = 6

func (t *RepairPlan) block(g *actionGroup, why string, said cautions) []string {
	a := g.list[0]
	head := fmt.Sprintf("%-3s %s  %s", a.ID, a.Kind, visible.Escape(t.where(a)))
	if !a.Carried() {
		head += "  (needs --confirm " + words.If(t.Plan.Inseparable() != nil || t.InPlace, string(a.Kind), a.ID) + ")"
	}
	if len(g.list) > 1 {
		head = actionIDs(g.list) + "  " + string(a.Kind)
	}
	out := page.Lines{head}
	say := func(label, prose string) {
		out.Wrap(fmt.Sprintf("    %-6s", label), prose)
	}
	if len(g.list) > 1 {
		var dirs []string
		for _, x := range g.list {
			dirs = append(dirs, t.where(x))
		}
		dirs = slices.Compact(dirs)
		say("in", words.If(t.Paths.Full, words.List(dirs), words.Few(dirs, maxDirs)))
	}
	say("does", g.does)
	showsEntries := t.Paths.Full || t.ShowsCheckpoints
	if showsEntries {
		for _, entries := range newCheckpoints(a) {
			say("new", entries)
		}
	}
	if changes := t.changedEntries(a); len(changes) > 0 && len(g.list) == 1 {
		say("entry", words.If(showsEntries, words.List(changes), words.Few(changes, maxDirs)))
	}
	say("why", why)
	say("loses", losesProse(a)+words.When(said.first(a.Undo, a) == "", "; "+a.Undo))
	for _, effect := range said.effects(a) {
		say("also", effect)
	}
	if a.Committed != nil {
		say("ends", said.committed(a))
	}
	for i := range a.Transactions {
		if i == maxTransactions && len(a.Transactions) > maxTransactions+1 {
			say("", fmt.Sprintf("… and %d more transactions (--json)", len(a.Transactions)-i))
			break
		}
		say(words.When(i == 0, "txns"), said.transaction(a, &a.Transactions[i]))
	}
	if a.Reads != nil && (page.ShowsDetail(t.Paths) || slowsStart(a)) {
		say("start", readsProse(a))
	}
	return out
}

// warnings returns the first warning of the actions, and names the other directories that have one.
func warnings(p *plan.Plan) []string {
	warned := lists.Filter(p.Actions, func(a plan.Action) bool { return a.Warning != "" })
	if len(warned) == 0 {
		return nil
	}
	var dirs []string
	for a := range lists.Pointers(warned) {
		dirs = append(dirs, dirAmongRoots(p, a))
	}
	return page.Wrap("WARNING  ", dirs[0]+": "+warned[0].Warning+likewise(" ", dirs, "."))
}

// likewise extends a statement about the first name to the other ones. It returns "" if there are none.
func likewise(before string, names []string, after string) string {
	others := lists.WithoutRepeats(names)[1:]
	return words.When(len(others) > 0, before+"Likewise for "+words.Few(others, maxDirs)+after)
}

// dirAmongRoots names the directory of an action, with its broker's directory if the plan has several. It returns "" for an
// action on a log directory itself.
func dirAmongRoots(p *plan.Plan, a *plan.Action) string {
	if a.Dir == "" || len(p.Roots) < 2 {
		return a.Dir
	}
	return path.Join(planRoot(p, &a.Root), a.Dir)
}

// where names the directory of an action.
func (t *RepairPlan) where(a *plan.Action) string {
	if name := planRoot(t.Plan, &a.Root); name != "" {
		return strings.TrimSuffix(name+"/"+a.Dir, "/")
	}
	return a.Dir
}

// losesProse says which offsets an action drops.
func losesProse(a *plan.Action) string {
	if len(a.Loses) == 0 {
		return "nothing"
	}
	var list words.Phrases
	for i, l := range a.Loses {
		if i == 3 {
			list.Addf("%d more ranges", len(a.Loses)-i)
			break
		}
		one := words.Offsets(l.From, l.To)
		if l.Records != nil {
			one += " (" + words.Records(*l.Records) + ")"
		}
		if len(l.HeldBy) > 0 {
			one += ", " + heldByIDs(l.HeldBy)
			if l.Note != "" {
				one += " (" + l.Note + ")"
			}
		} else {
			one += ", in no other copy"
		}
		list.Add(one)
	}
	return strings.Join(list, "; ")
}

// slowsStart reports whether an action makes the next start read so much more that the operator will notice.
func slowsStart(a *plan.Action) bool {
	const noticeable = 64 << 20
	return a.Reads.Bytes+a.Reads.Others-a.Reads.BytesBefore-a.Reads.OthersBefore >= noticeable
}

// readsProse says how much more data the next start has to read because of an action.
func readsProse(a *plan.Action) string {
	r := a.Reads
	var why words.Phrases
	switch {
	case r.Was == nil && r.RecoveryPoint > 0:
		why.Addf("the recovery point of this log becomes %d (it had none)", r.RecoveryPoint)
	case r.Was != nil && *r.Was != r.RecoveryPoint:
		why.Addf("the recovery point of this log goes down from %d to %d", *r.Was, r.RecoveryPoint)
	}
	if r.Marker {
		why.Add("the clean shutdown marker is removed")
	}
	before := func(n int64) string { return words.If(n == 0, "nothing", words.Bytes(n)) + " otherwise" }
	if r.Bytes <= r.BytesBefore && r.Others <= r.OthersBefore {
		return strings.Join(why, ", and ") + "; the next start reads no extra data"
	}
	s := fmt.Sprintf("%s: the next start reads %s of this log (%s)", strings.Join(why, ", and "), words.Bytes(r.Bytes), before(r.BytesBefore))
	if r.Others != r.OthersBefore {
		s += fmt.Sprintf(", and %s of the other logs in its log directory (%s)", words.Bytes(r.Others), before(r.OthersBefore))
	}
	return s
}

// maxIDs is how many runs of ids are printed.
const maxIDs = 12

// actionIDs names actions: "a1–a18", "a1, a3 and a7".
func actionIDs(actions []*plan.Action) string {
	var numbers []int
	var ids words.Phrases
	for _, a := range actions {
		ids.Add(visible.Escape(a.ID))
		if n, err := strconv.Atoi(strings.TrimPrefix(a.ID, "a")); err == nil && fmt.Sprint("a", n) == a.ID {
			numbers = append(numbers, n)
		}
	}
	if len(numbers) < len(ids) { // the ids were edited by hand
		return words.Few(ids, maxIDs)
	}
	return words.List(words.Runs(numbers, "a", maxIDs))
}

// heldByIDs names the brokers that hold dropped records.
func heldByIDs(ids []int32) string {
	ids = lists.Distinct(ids)
	return "still on " + words.Plural(len(ids), "broker ", "brokers ") + words.Join(ids, ", ")
}
