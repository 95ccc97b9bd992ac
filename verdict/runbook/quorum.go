package runbook

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// restoreQuorum ends the list with the way to a KRaft quorum that can elect a leader. That changes no partition, and the
// verdict on its result has the other steps.
func (r *runbook) restoreQuorum() (ends bool) {
	if r.Pending != nil && r.Pending.Plan.Quorum != nil {
		r.toStart = verdict.Union(r.toStart, verdict.BrokerRefs(r.Pending.Plan.Quorum.Nodes...)...)
		if r.awaitRepairedInputs() {
			r.onlyQuorum = true
			return true
		}
	}
	o := r.Metadata.Quorum.Outage
	awaitsRebuild := r.Pending != nil && r.Pending.Plan.Rebuilt != nil
	if o == nil || awaitsRebuild {
		return false
	}
	r.onlyQuorum = true
	nodes := verdict.BrokerRefs(o.Nodes...)
	running := verdict.BrokerRefs(o.Running...)
	r.toStart = lists.Without(nodes, func(b model.BrokerRef) bool { return slices.Contains(running, b) })
	switch {
	case len(running) > 0:
		r.add(steps.Stop, "stop all nodes", running, "%sUnless the quorum has a leader that knows the topics, stop %s. Kill a node that waits for the quorum, and keep its service manager from starting it again.", r.ifLogsAreElsewhere(o), r.nodes(running))
		r.copyAndRunAgain()
	case len(o.Unseen) > 0:
		r.addDisks(verdict.BrokerRefs(o.Unseen...), "may have the newest metadata")
	case o.NoCopy:
		s := r.add(steps.AddInput, "add the metadata", nil, "%s. Add a better __cluster_metadata-0 from a backup to its node's directory, and run this again.", words.Capital(o.Refusal))
		s.Instead = r.rebuild("If there is none", "rebuild the metadata from all brokers. ID is each controller's node.id"+words.When(r.Metadata.Quorum.Dynamic, " with @HOST:PORT"))
	case o.NeedsDisks:
		r.formatVoters(o)
	case o.Refusal != "":
		r.add(steps.Manual, "prepare the restore", nil, "The metadata cannot be restored yet: %s.", o.Refusal)
		r.copyAndRunAgain()
	case len(o.Renamed) > 0:
		r.renameStrays(o)
	case len(o.MaybeEmptied) > 0:
		r.askForPartitions(o.MaybeEmptied)
	default:
		r.planQuorum(o)
	}
	return true
}

// ifLogsAreElsewhere returns a caution for voters that may be intact, and only copied in part.
func (r *facts) ifLogsAreElsewhere(o *model.QuorumOutage) string {
	if len(o.WithoutLog) == 0 {
		return ""
	}
	return "If the metadata.log.dir of " + r.nodes(verdict.BrokerRefs(o.WithoutLog...)) + " was only left out, add it and run this again instead. "
}

// renameStrays puts replicas back into service that may have the newest records. Their brokers would otherwise start empty.
func (r *runbook) renameStrays(o *model.QuorumOutage) {
	nodes := verdict.BrokerRefs(o.Renamed...)
	s := r.add(steps.Manual, "rename the -stray directories", nodes, "The other quorum has made %s rename partitions to -stray. Give them their names back there.", narrate.Brokers(nodes))
	if o.OtherStrays {
		s.Text += " Take the newest directory of each assigned partition, and first move any directory that has its name out of the log directory. kafsck check lists them."
	} else {
		s.Text += " LOGDIR... are all log directories of the node."
		s.Command = `find -H LOGDIR... -maxdepth 1 -name '*-stray' -exec sh -c 'mv "$1" "${1%.*}"' sh {} ';'`
		s.OnBroker = true
	}
	r.copyAndRunAgain()
}

// askForPartitions lets the operator say that combined nodes have lost their partitions too. They must then start last.
func (r *runbook) askForPartitions(empty []int32) {
	nodes := verdict.BrokerRefs(empty...)
	s := r.add(steps.AddInput, "say where the partitions are", nodes, "The inputs have no partition of %s. If a disk was left out, add it and run this again.", narrate.Brokers(nodes))
	s.Question = true
	s.Instead = []steps.Alternative{r.alternative("If these are new disks, and the old ones are gone for good:", task.Verdict, r.deadWith(empty)...)}
}

// formatVoters adds the steps that give dead voters the directories into which a plan can restore the metadata.
func (r *runbook) formatVoters(o *model.QuorumOutage) {
	dead := verdict.BrokerRefs(o.Dead...)
	for _, b := range dead {
		r.addFormat(b).Text += " Do not start it" + words.If(r.Metadata.Quorum.Dynamic, ", and keep its address.", ".")
	}
	if r.Metadata.Quorum.Dynamic {
		lists.LastOrNil(r.list).Instead = []steps.Alternative{{Text: "Or, for other ids or addresses, name each new controller, and let a plan write its directory:",
			Command: r.Again("repair", "plan", "--controller", "ID@HOST:PORT", "--out", r.Out(planFile))}}
	}
	r.removeLostAndFound(dead)
	s := r.addCopy("copy again", dead, r.newInputs())
	s.Text += " They must now include " + r.nodes(dead) + "."
	s.Task = new(task.Collect)
	r.runAgain()
}

func (r *runbook) planQuorum(o *model.QuorumOutage) {
	flags := repeated("--controller", o.Controllers)
	if len(o.Emptied) > 0 {
		flags = append(flags, r.deadWith(o.Emptied)...)
	}
	flags = append(flags, "--out", r.Out(planFile))
	command := r.goOn("repair", append([]string{"plan"}, flags...)...)
	if unknown := verdict.BrokerRefs(o.Unaddressed...); len(unknown) > 0 {
		s := r.add(steps.AddInput, "add the configurations", unknown, "Add --server-properties with the file of each of %s, which has its new address, and run this again.", r.nodes(unknown))
		s.Question = true
		s.Instead = []steps.Alternative{{Text: "Or put each address in place of HOST:PORT:", Command: command}}
		return
	}
	text := "Plan the repair that gives the voters the newest copy of the metadata."
	if r.quorumPlan() != nil {
		text = "If a patch of the last plan is left, apply it, and check new copies. Otherwise plan the restore of the remaining voters."
	} else if len(o.Controllers) > 0 {
		text = "Plan a quorum with the newest copy of the metadata, and with these voters and addresses."
	}
	s := r.add(steps.Plan, "plan the repair", r.toStart, "%s%s The inputs must be from after all nodes had stopped. This changes nothing yet.", r.ifLogsAreElsewhere(o), text)
	s.Command = command
	s.Continues = true
	s.Task = &task.Run{Verb: task.Plan, Flags: flags, Ask: len(o.WithoutLog) > 0}
	r.add(steps.Repair, "apply the plan", r.toStart, "Apply the plan with the command that it prints.")
}

// checkRestoredQuorum adds the verdict after a restore that has left no plan file to name.
func (r *runbook) checkRestoredQuorum(q *plan.Quorum) {
	r.toStart = verdict.BrokerRefs(q.Nodes...)
	flags := []string{"--stopped"}
	if o := r.Metadata.Quorum.Outage; o != nil && len(o.Emptied) > 0 {
		flags = append(flags, r.deadWith(o.Emptied)...)
	}
	s := r.add(steps.Inspect, "check the result", nil, "Check the result. If this prints OK and no step, all nodes can start, in any order.")
	r.runs(s, task.Verdict, flags...)
	s.Continues = true
}
