package recovery

import (
	"fmt"
	"maps"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/plan"
)

// change is an action of a plan, on a node. That is nil if no file gives its id.
type change struct {
	*plan.Action
	node *int32
	// isChoice is set if only a person may allow it.
	isChoice bool
	// saved is the export or the folder that has the lost records which it truncates, or "".
	saved string
}

// changes are what a person is asked to confirm. They come from the files that are applied, so they can be shown for a
// plan that an earlier run has made.
type changes []change

func changesOf(p *plan.Plan, selects func(*plan.Action) bool) (list changes) {
	for i := range p.Actions {
		if a := &p.Actions[i]; selects(a) {
			list = append(list, change{a, p.Roots[a.Root].Broker, a.Confirm || p.Inseparable() != nil, words.When(a.Kind == plan.Truncate, p.Saved)})
		}
	}
	return list
}

func (l changes) isHarmless() bool { return l.risk() == "" }

// risk says why --yes does not cover the changes, or returns "".
func (l changes) risk() string {
	switch {
	case slices.ContainsFunc(l, func(c change) bool { return len(c.Loses) > 0 }):
		return "DROPS RECORDS"
	case slices.ContainsFunc(l, func(c change) bool { return c.isChoice }):
		return "rests on a choice"
	}
	return ""
}

func (l changes) nodes() (ids []int32) {
	for _, c := range l {
		if c.node != nil {
			ids = append(ids, *c.node)
		}
	}
	return lists.Distinct(ids)
}

func (l changes) ids() (ids []string) {
	for _, c := range l {
		ids = append(ids, c.ID)
	}
	return ids
}

func (l changes) byKind() *lists.Groups[plan.Kind, change] {
	kinds := new(lists.Groups[plan.Kind, change])
	for _, c := range l {
		kinds.Add(c.Kind, c)
	}
	return kinds
}

// question asks for changes of one kind that the step leaves out.
func (l changes) question() string {
	return fmt.Sprintf("Include %s (%s), although that %s?", words.Few(l.ids(), maxNames), l[0].Kind, l.risk())
}

// lines has an example of each kind.
func (l changes) lines() []string {
	risk := words.If(l.isHarmless(), "no record is dropped", "it "+l.risk())
	lines := steps.Wrap("REPAIR  ", words.Quantity(len(l), "action")+"; "+risk)
	for _, kind := range l.byKind().All {
		example := kind[max(slices.IndexFunc(kind, func(c change) bool { return c.isChoice }), 0)]
		label := fmt.Sprintf("  %-13s ", words.Comma(len(kind))+" "+string(example.Kind))
		lines = append(lines, steps.Wrap(visible.Escape(label), words.Plural(len(kind), "in ", "for example, in ")+example.place()+": "+example.Does)...)
	}
	return lines
}

var effectLabels = map[plan.EffectKind]string{plan.RecordsReturn: "Deleted records may return in", plan.KeysReturn: "Deleted keys may return in"}

// costs names the first offsets that are dropped, the first logs to which deleted data return, and the first transactions whose outcome changes.
func (l changes) costs() (lines []string) {
	places := map[string][]string{}
	for _, c := range l {
		for _, x := range c.Loses {
			label := "Dropped, and on no other broker"
			if len(x.HeldBy) > 0 {
				label = "Dropped, but still on another broker"
			} else if c.saved != "" {
				label = "Dropped, with the lost records kept in " + c.saved
			}
			places[label] = append(places[label], words.Offsets(x.From, x.To)+" of "+c.place())
		}
		for _, e := range c.Effects {
			if label := effectLabels[e.Kind]; label != "" {
				places[label] = append(places[label], e.Dir+c.onNode())
			}
		}
		for _, t := range c.Transactions {
			label := "Transactions that were " + t.Was + " and will be " + t.Now
			places[label] = append(places[label], words.Offsets(t.From, t.To)+" of "+c.place())
		}
	}
	for _, label := range slices.Sorted(maps.Keys(places)) {
		lines = append(lines, steps.Wrap("", label+": "+words.Few(places[label], 2)+".")...)
	}
	return lines
}

func (c change) place() string {
	return words.If(c.Partition == "", "a log directory", c.Partition) + c.onNode()
}

func (c change) onNode() string {
	if c.node == nil {
		return ""
	}
	return fmt.Sprint(" on node ", *c.node)
}
