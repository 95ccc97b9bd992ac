package runbook

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/answer/attempts"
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
	if !r.Attempts.HadNoEffect(RepairAttempt(p.Plan)) {
		return false
	}
	s := r.add(steps.Manual, "find out why the repair had no effect", changedBy(p.Plan),
		"This plan repeats an earlier one, so that repair has not changed these inputs. Either a patch or an action was skipped, or a broker has undone it. Find out which.")
	s.Instead = []steps.Alternative{{Text: "Once the cause is removed, apply this plan:", Command: r.applyStep().Command}}
	return true
}

// RepairAttempt identifies a repair by the actions of its plan.
func RepairAttempt(p *repair.Plan) attempts.Attempt {
	var list []string
	for i := range p.Actions {
		a := &p.Actions[i]
		broker := *cmp.Or(p.Roots[a.Root].Broker, new(int32))
		list = append(list, fmt.Sprintln(broker, a.Kind, a.Partition, len(a.Edits)))
	}
	slices.Sort(list)
	return attempts.Attempt{Kind: steps.Repair, Subject: strings.Join(list, "")}
}

// ExportAttempt identifies the last of some exports by its result, which is the number of those that have added a record.
func ExportAttempt(exports []verdict.Export) attempts.Attempt {
	saved := verdict.Saved{}
	useful := 0
	for i := range exports {
		own := Progress{Exports: exports[i : i+1]}.exported()
		if !saved.Has(own) {
			useful++
		}
		saved.Merge(own)
	}
	return attempts.Attempt{Kind: steps.Save, Subject: fmt.Sprint(useful)}
}

func (r *runbook) exportHadNoEffect() bool { return r.Attempts.HadNoEffect(ExportAttempt(r.Exports)) }

// endOnFutileExport ends the list if the export of this run has added nothing to the earlier ones, although records are
// still unsaved. Another one would do the same.
func (r *runbook) endOnFutileExport(holders []incident.BrokerRef) (ends bool) {
	if r.Verb != "export" || !r.exportHadNoEffect() {
		return false
	}
	r.add(steps.Manual, "decide on the unsaved records", holders,
		"Exporting again has saved no further record of %s. Remove the cause that the export names above, because a start deletes the records that it has left out.", narrate.Brokers(holders))
	return true
}

// worthStopping leaves out the brokers whose stops have had no effect.
func (r *runbook) worthStopping(brokers []incident.BrokerRef) []incident.BrokerRef {
	return lists.Without(brokers, func(b incident.BrokerRef) bool { return r.Attempts.HadNoEffect(attempts.Stop(b.ID)) })
}

// endOnFutileStops ends the list if each of the running brokers that need a repair has been stopped twice already. A third
// stop would have the same result.
func (r *runbook) endOnFutileStops(brokers []incident.BrokerRef) (ends bool) {
	if len(r.worthStopping(brokers)) > 0 {
		return false
	}
	r.add(steps.Manual, "decide on the remaining damage", brokers,
		"Two stops of %s have not repaired what the verdict names above. If the leader's replica is intact, replace the damaged one: reassign the partition without that broker, and then with it again.", narrate.Brokers(brokers))
	return true
}
