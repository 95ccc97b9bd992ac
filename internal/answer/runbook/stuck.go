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
	"kafsck/internal/base/task"
	"kafsck/internal/base/words"
	"kafsck/repair"
)

// endOnRepeatedPlan ends the list if the plan has the same actions as one that counts as applied. Applying it as before
// would only lead to a third one.
func (r *runbook) endOnRepeatedPlan() (ends bool) {
	p := r.Planned
	if !r.Attempts.HadNoEffect(RepairAttempt(p.Plan)) {
		return false
	}
	apply := r.applyStep().Command
	s := r.add(steps.Manual, "decide on the repeated repair", changedBy(p.Plan),
		"This plan repeats an earlier one, so that repair has not changed these inputs. Either a patch or an action was skipped, or a broker has undone it.")
	s.Instead = []steps.Alternative{{Text: "If a patch was skipped, or the cause is removed, apply this plan. Otherwise that only costs time:", Command: apply}}
	if kinds := unconfirmedKinds(p.Plan); kinds != "" {
		s.Instead = append(s.Instead, steps.Alternative{Text: "To include all actions that need confirmation, which can drop records, read the plan and run:",
			Command: apply + " --confirm " + kinds})
	}
	s.Instead = append(s.Instead, steps.Alternative{Text: "Or combine the intact batches of all replicas, which needs space for a copy of them:", Command: r.Again("salvage")})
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
	var partitions, topics []string
	saved := r.exported()
	for x := range lists.Pointers(r.restart.ToSave) {
		if !x.Internal && saved.Lacks(x) > 0 {
			partitions = lists.AppendNew(partitions, x.Partition)
			topics = lists.AppendNew(topics, topicOf(x.Partition))
		}
	}
	s := r.add(steps.Manual, "decide on the unsaved records", holders,
		"Two exports could not read some lost records%s from %s, and a start deletes them. The bundles lack them if a broker has started since it was collected.",
		words.Prefixed(" of ", words.Few(partitions, examples)), narrate.Brokers(holders))
	s.Instead = []steps.Alternative{{Text: "To see what the disks have now, do this first: " + r.newInputs() + " Then run:", Command: r.goOn(""),
		Task: &task.Run{Verb: task.Verdict, Anew: true}}}
	if len(topics) > 0 {
		giveUp := r.acceptLoss("Or, if the owners of the data give them up for good:", topics)
		giveUp.Command = r.goOn("", repeated("--accept-loss", topics)...)
		s.Instead = append(s.Instead, giveUp)
	}
	return true
}

// isGivenUp reports whether the operator has given up lost records that no export can read.
func (r *runbook) isGivenUp(x *incident.RecordRange) bool {
	return r.Accepts != nil && r.Accepts(topicOf(x.Partition)) && r.exportHadNoEffect()
}

func stopOf(b incident.BrokerRef) attempts.Attempt { return attempts.Stop(b.ID) }

// worthStopping leaves out the brokers whose stops have had no effect.
func (r *runbook) worthStopping(brokers []incident.BrokerRef) []incident.BrokerRef {
	return lists.Without(brokers, func(b incident.BrokerRef) bool { return r.Attempts.HadNoEffect(stopOf(b)) })
}

// endOnFutileStops ends the list if each of the running brokers that need a repair has been stopped twice already. A third
// stop would have the same result.
func (r *runbook) endOnFutileStops(brokers []incident.BrokerRef) (ends bool) {
	if len(r.worthStopping(brokers)) > 0 {
		return false
	}
	s := r.add(steps.Manual, "decide on the remaining damage", brokers,
		"Two stops have not repaired the files of %s. The incident stays open, and that broker can serve the damage if it is elected. Either choice ends with new evidence. %s", narrate.Brokers(brokers), r.newInputs())
	s.Instead = []steps.Alternative{
		{Text: "If the leader's replica is intact, reassign the partition without that broker, and then with it again. That copies all of it over the network. Then run:",
			Command: r.goOn(""), Task: &task.Run{Verb: task.Verdict, Anew: true}},
		{Text: "Or stop " + narrate.Brokers(brokers[:1]) + " once more, if you have removed the cause. Then run:", Command: r.goOn("", Progress{Down: ids(brokers[:1])}.Flags()...)},
	}
	return true
}
