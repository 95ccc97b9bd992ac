package repairs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/report/page"
)

// affected counts the partitions that the plan has an action for.
func (t *RepairPlan) affected() int {
	names := map[string]bool{}
	for action := range lists.Pointers(t.Plan.Actions) {
		names[action.Partition] = true
	}
	return len(names)
}

// summary shows the actions by kind, each with one example, and then by topic.
func (t *RepairPlan) summary() (out page.Lines) {
	const examples = 5
	example := ""
	for i, group := range t.groupActions(actionKind) {
		first := group[0]
		example = cmp.Or(example, first.Partition)
		head := fmt.Sprintf("%s: %s", first.Kind, words.Quantity(len(group), "action"))
		if n := unconfirmed(group); n > 0 {
			head += fmt.Sprintf(", %s --confirm %s", words.Count(n, "needs", "need"), first.Kind)
		}
		if i == 0 {
			out.Add("")
		}
		out.Add(head)
		if i < examples {
			out.Wrap("  ", visible.Clip("for example "+t.where(first)+": "+first.Why, 300))
		}
	}
	tab := page.Table{Header: []string{"TOPIC", ">ACTIONS", ">NEED --confirm", "IN"}}
	for _, group := range t.groupActions(actionTopic) {
		roots := map[string]bool{}
		for _, a := range group {
			roots[visible.Escape(planRoot(t.Plan, &a.Root))] = true
		}
		tab.Add(page.ShortName(visible.Escape(actionTopic(group[0]))), words.Comma(len(group)), words.Comma(unconfirmed(group)), words.Few(lists.SortedKeys(roots), 4))
	}
	if len(tab.Rows) > 0 {
		out.Add("")
		out.Add(tab.Top("", "topic", "topics")...)
	}
	if cautions := cautionsOf(t.Plan, t.Plan.Actions, "--full"); len(cautions) > 0 {
		out.Add("")
		out.Add(cautions...)
	}
	out.Add(notRepaired(t.Plan, false)...)
	if t.InPlace { // repair plan may plan less, because it allows for files that were not copied
		return append(out, "", "Details: add "+words.When(!t.ShowsCheckpoints, "--dry-run ")+"--full")
	}
	if len(t.Asked) > 0 {
		example = "" // action ids and cuts are valid only for the full selection
	}
	return append(append(out, ""), page.UnfoldHint(t.Paths, example, "repair", append([]string{"plan"}, t.flags()...)...)...)
}

// groupActions groups the actions by a key, those with the most to confirm first.
func (t *RepairPlan) groupActions(key func(*plan.Action) string) [][]*plan.Action {
	groups := map[string][]*plan.Action{}
	for a := range lists.Pointers(t.Plan.Actions) {
		lists.AppendAt(groups, key(a), a)
	}
	return slices.SortedFunc(maps.Values(groups), func(a, b []*plan.Action) int {
		return cmp.Or(cmp.Compare(unconfirmed(b), unconfirmed(a)), cmp.Compare(len(b), len(a)), cmp.Compare(key(a[0]), key(b[0])))
	})
}

func actionTopic(a *plan.Action) string {
	if dash := strings.LastIndexByte(a.Partition, '-'); dash > 0 {
		return a.Partition[:dash]
	}
	return "(log directory)"
}

func unconfirmed(actions []*plan.Action) (n int) {
	for _, a := range actions {
		if !a.Carried() {
			n++
		}
	}
	return n
}

func actionKind(a *plan.Action) string { return string(a.Kind) }
