package runbook

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/steps"
	"kafsck/repair"
)

// endOnRepeatedPlan ends the list if the plan has the same actions as one that counts as applied. Applying it as before
// would only lead to a third one.
func (r *runbook) endOnRepeatedPlan() (ends bool) {
	p := r.Planned
	at := slices.IndexFunc(r.Applied, func(old Planned) bool { return slices.Equal(changesOf(old.Plan), changesOf(p.Plan)) })
	if at < 0 || len(p.Patches) > 0 {
		return false
	}
	s := r.add(steps.Manual, "find out why the repair had no effect", changedBy(p.Plan),
		"This plan repeats %s, so that repair has not changed these inputs. Either a patch or an action was skipped, or a broker has undone it. Find out which.", r.Applied[at].File)
	s.Instead = []steps.Alternative{{Text: "Once the cause is removed, apply this plan:", Command: r.applyStep().Command}}
	return true
}

// changesOf identifies the actions of a plan.
func changesOf(p *repair.Plan) (list []string) {
	for i := range p.Actions {
		a := &p.Actions[i]
		broker := *cmp.Or(p.Roots[a.Root].Broker, new(int32))
		list = append(list, fmt.Sprintln(broker, a.Kind, a.Partition, len(a.Edits)))
	}
	slices.Sort(list)
	return list
}

// endOnFutileExport ends the list if the export of this run has added nothing to the earlier ones, although records are
// still unsaved. Another one would do the same.
func (r *runbook) endOnFutileExport(holders []incident.BrokerRef) (ends bool) {
	last := len(r.Exports) - 1
	if r.Verb != "export" || last < 1 {
		return false
	}
	earlier := Progress{Exports: r.Exports[:last]}.exported()
	if !earlier.Has(r.exported()) {
		return false
	}
	r.add(steps.Manual, "decide on the unsaved records", holders,
		"Exporting again has saved no further record of %s. Remove the cause that the export names above, because a start deletes the records that it has left out.", narrate.Brokers(holders))
	return true
}
