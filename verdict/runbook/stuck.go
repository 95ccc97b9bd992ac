package runbook

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/attempts"
	"kafsck/verdict/narrate"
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
func RepairAttempt(p *plan.Plan) attempts.Attempt {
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
		own := Progress{Exports: exports[i : i+1]}.described()
		if !saved.Has(own) {
			useful++
		}
		saved.Merge(own)
	}
	return attempts.Attempt{Kind: steps.Save, Subject: fmt.Sprint(useful)}
}

// endOnFutileExport ends the list if the export of this run has added nothing to the earlier ones, although records are
// still unsaved. Another one would do the same.
func (r *runbook) endOnFutileExport(holders []model.BrokerRef) (ends bool) {
	if r.Verb != "export" || !r.exportHadNoEffect() {
		return false
	}
	partitions := r.unsavedPartitions()
	var topics []string
	for _, name := range partitions {
		topics = lists.AppendNew(topics, parse.Topic(name))
	}
	s := r.add(steps.Manual, "decide on the unsaved records", holders, "Two exports have left out lost records of %s, and a start of %s can delete them. %s",
		words.Few(partitions, examples), narrate.Brokers(holders), r.whyNotExported())
	giveUp := r.acceptLoss("Or, if the owners of the data give them up for good:", topics)
	giveUp.Command = r.goOn("", repeated("--accept-loss", topics)...)
	s.Instead = []steps.Alternative{r.onceRenewed("New evidence shows what the disks have now."), giveUp}
	if len(r.Undetermined) > 0 {
		named := steps.Alternative{Text: "To save what a leader would lack, put its id in place of ID:",
			Command: r.Again("export", "--lost", "--leader", r.Undetermined[0]+"=ID", "--out", r.Out(lostFile))}
		s.Instead = slices.Insert(s.Instead, 0, named)
	}
	return true
}

// whyNotExported gives the cause that the export of this run has found.
func (r *facts) whyNotExported() string {
	switch {
	case len(r.Uncollected) > 0:
		return "A bundle lists them without holding them, which happens if its broker has started since."
	case len(r.Undetermined) > 0:
		return "It is not known what " + words.Few(r.Undetermined, examples) + " will lose, because that depends on the next leader."
	}
	return "They could not be read."
}

// onceRenewed is the choice to go on with new evidence after what text says.
func (r *runbook) onceRenewed(text string) steps.Alternative {
	return steps.Alternative{Text: text + " " + askFor(r.newInputs()) + " Then run:", Command: r.goOn(""), Task: &task.Run{Verb: task.Verdict, Anew: true}}
}

func stopOf(b model.BrokerRef) attempts.Attempt { return attempts.Stop(b.ID) }

// endOnFutileStops ends the list if each of the running brokers that need a repair has been stopped in vain. A further
// stop would have the same result.
func (r *runbook) endOnFutileStops(brokers []model.BrokerRef) (ends bool) {
	if len(r.worthRepairing(brokers)) > 0 {
		return false
	}
	cause := words.If(slices.ContainsFunc(brokers, r.wasRefused), "A stop and a plan have", "Two stops have")
	s := r.add(steps.Manual, "decide on the remaining damage", brokers,
		"%s not repaired the files of %s. Until that is done, the incident stays open, and an election can expose the damage to consumers.", cause, narrate.Brokers(brokers))
	s.Instead = []steps.Alternative{
		r.replaceReplica(),
		{Text: "Or stop " + narrate.Brokers(brokers[:1]) + " once more, if you have removed the cause. " + askFor(r.newInputs()) + " Then run:", Command: r.goOn("", Progress{Down: ids(brokers[:1])}.Flags()...)},
	}
	return true
}
