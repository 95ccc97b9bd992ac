package repairrun

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/words"
	"kafsck/repair/plan"
)

// NeedsLogDir reports whether a plan for partitions alone may be better with their log directory. With
// epochsFirst, the faults that it leaves inside a repaired partition do not count.
func NeedsLogDir(p *plan.Plan, epochsFirst bool) bool {
	isOutside := func(l plan.Left) bool { return l.Root == nil || !strings.HasPrefix(l.File, l.Partition) }
	leavesFaults := p.Findings() > 0 && (!epochsFirst || slices.ContainsFunc(p.Left, isOutside))
	return leavesFaults || slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return a.ChangesLogs() })
}

// ChangesManyLogs reports whether a plan changes the segments of too many partitions to show each action unasked.
func ChangesManyLogs(plan *plan.Plan) bool {
	const few = 3
	changed := map[string]bool{}
	for i := range plan.Actions {
		if a := &plan.Actions[i]; a.ChangesLogs() {
			changed[a.Partition] = true
		}
	}
	return len(changed) > few
}

// Offer returns the actions that the operator may allow, and marks the others as unconfirmed. Unless segments may be
// changed, those are all actions on a partition that needs such a change, because they are planned for its result.
// A new leader-epoch-checkpoint has an action of its own only if it is right either way.
func Offer(p *plan.Plan, mayChange func(partition string) bool) (offered []*plan.Action) {
	withheld := map[string]bool{}
	for _, a := range p.Actions {
		if !mayChange(a.Partition) && a.ChangesLogs() {
			withheld[a.Dir] = true
		}
	}
	for i := range p.Actions {
		a := &p.Actions[i]
		if withheld[a.Dir] && a.Kind != plan.RewriteEpochs {
			a.Confirm = true
			a.Confirmed = false
		} else {
			offered = append(offered, a)
		}
	}
	return offered
}

// Interview asks once for the actions that need no confirmation, and then for each kind of the others, which it
// confirms. It reports whether any action is to be applied.
func Interview(offered []*plan.Action, ask func(question string) bool) bool {
	var ready, kinds []string
	unconfirmed := map[string][]*plan.Action{}
	for _, a := range offered {
		if a.Carried() {
			ready = append(ready, a.ID)
			continue
		}
		kind := string(a.Kind)
		if unconfirmed[kind] == nil {
			kinds = append(kinds, kind)
		}
		unconfirmed[kind] = append(unconfirmed[kind], a)
	}
	if len(ready) > 0 && !ask("Apply "+words.Few(ready, 3)+" in place?") {
		return false
	}
	for _, kind := range kinds {
		confirmed := ask(confirmation(unconfirmed[kind]))
		for _, a := range unconfirmed[kind] {
			a.Confirmed = confirmed
		}
	}
	return slices.ContainsFunc(offered, (*plan.Action).Carried)
}

func confirmation(actions []*plan.Action) string {
	var ids []string
	risk := words.If(actions[0].Kind == plan.Refetch, "leaves this broker without that log until it has fetched it again", "rests on a choice")
	for _, a := range actions {
		ids = append(ids, a.ID)
		if len(a.Loses) > 0 {
			risk = "DROPS RECORDS"
		}
	}
	return fmt.Sprintf("Apply %s (%s) in place, although that %s?", words.Few(ids, 3), actions[0].Kind, risk)
}
