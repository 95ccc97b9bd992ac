package runbook

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/steps"
	"kafsck/repair"
)

// endOnRepeatedPlan ends the list if the plan has the same actions as one that counts as applied. Applying it as before
// would only lead to a third one.
func (r *runbook) endOnRepeatedPlan() (ends bool) {
	p := r.Planned
	at := slices.IndexFunc(r.Applied, func(old Planned) bool { return slices.Equal(changesOf(old.Plan), changesOf(p.Plan)) })
	if at < 0 {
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
	if r.Verb != "export" || !r.addsNothing() {
		return false
	}
	r.add(steps.Manual, "decide on the unsaved records", holders,
		"Exporting again has saved no further record of %s. Remove the cause that the export names above, because a start deletes the records that it has left out.", narrate.Brokers(holders))
	return true
}

// addsNothing reports whether the newest export of missing records has only what the earlier ones have. The exports for an
// election are listed last, whatever their age.
func (p Progress) addsNothing() bool {
	exports := lists.Without(p.Exports, func(x verdict.Export) bool { return strings.HasPrefix(filepath.Base(x.File), "dropped") })
	last := len(exports) - 1
	return last >= 1 && Progress{Exports: exports[:last]}.exported().Has(Progress{Exports: exports}.exported())
}

func (r *runbook) notStoppedTwice(brokers []incident.BrokerRef) []incident.BrokerRef {
	return lists.Without(brokers, func(b incident.BrokerRef) bool { return slices.Contains(r.Folder.StoppedTwice, b.ID) })
}

// endOnFutileStops ends the list if each of the running brokers that need a repair has been stopped twice already. A third
// stop would have the same result.
func (r *runbook) endOnFutileStops(brokers []incident.BrokerRef) (ends bool) {
	if len(r.notStoppedTwice(brokers)) > 0 {
		return false
	}
	r.add(steps.Manual, "decide on the remaining damage", brokers,
		"Two stops of %s have not repaired what the verdict names above. If the leader's replica is intact, replace the damaged one: reassign the partition without that broker, and then with it again.", narrate.Brokers(brokers))
	return true
}
