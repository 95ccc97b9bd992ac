package runbook

import (
	"slices"
	"strings"

	"kafsck/broker/kafkacmd"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

const deletionTitle = "repeat the deletion"

// repeatDeletions adds the cure for the leaders that serve deleted records again. No program takes it, because it destroys data.
func (r *runbook) repeatDeletions() {
	x := r.check()
	if x == nil || len(x.Undone) == 0 {
		return
	}
	var starts []kafkacmd.LogStart
	for _, d := range x.Undone {
		starts = append(starts, kafkacmd.LogStart{Topic: d.Topic, Partition: d.Partition, Offset: d.To})
	}
	s := r.add(steps.Manual, deletionTitle, nil, "Consumers get %s. Unless their owners want them back, repeat that deletion. The files show it up to a minute later.", narrate.Undone(x.Undone))
	s.Command = kafkacmd.DeleteRecords(r.restart.Release, starts)
	s.Optional = true
	s.Task = new(task.Notice)
}

// chooseStart offers both remedies for a replica that begins later than another one. No file shows which of them is right.
func (r *runbook) chooseStart(f *finding.Finding) {
	broker := verdict.BrokerNamed(f.At.Broker)
	s := r.add(steps.Manual, "choose the log start", broker, "Find out whether a client had deleted %s of %s. They go on all replicas once %s leads.",
		words.Offsets(f.At.From, f.At.To), f.At.Partition, narrate.Brokers(broker))
	s.Finding = identify(f)
	name, _ := logdir.ParseDirName(f.At.Partition) // replicas are compared only under the names that Kafka gives them
	s.Instead = []steps.Alternative{
		r.lowerStart(f),
		r.alternative("If so, get the remaining steps:", task.Verdict, "--freed", f.At.Broker),
		{Text: "And once the brokers run, repeat the deletion:", Command: kafkacmd.DeleteRecords(r.restart.Release, []kafkacmd.LogStart{{Topic: name.Topic, Partition: name.Partition, Offset: f.At.To}})},
	}
}

// lowerStart is the remedy for a later start that no client has asked for.
func (r *runbook) lowerStart(f *finding.Finding) steps.Alternative {
	broker := verdict.BrokerNamed(f.At.Broker)
	switch {
	case f.Unrepairable:
		return steps.Alternative{Text: "If not, stop both brokers, replace that directory by a copy of the one that has those offsets, keep the old one, and run this again:", Command: r.Again(""), Repeats: true}
	case slices.ContainsFunc(broker, r.Nodes.HasProcess):
		return r.onceRenewed("If not, stop " + narrate.Brokers(broker) + ", so that its start can be lowered.")
	case r.hasAnswer(): // repair plan does not ask the cluster, which alone shows the earlier start
		return steps.Alternative{Text: "If not, lower the start of the stopped broker:", Command: r.goOn("repair", "--confirm", string(plan.FixLine))}
	}
	flags := slices.Concat([]string{"--only", string(plan.FixLine), "--out", r.Out(planFile)}, r.progressFlags())
	return r.alternative("If not, plan a lower start for the stopped broker:", task.Plan, flags...)
}

// onlyUndoDeletions reports whether some actions are left, and each waits for the user's word on a deletion of records.
func onlyUndoDeletions(actions []*plan.Action) bool {
	return len(actions) > 0 && !slices.ContainsFunc(actions, func(a *plan.Action) bool { return a.Carried() || !a.UndoesDeletion() })
}

func kindsOf(actions []*plan.Action) string {
	var kinds []string
	for _, a := range actions {
		kinds = append(kinds, string(a.Kind))
	}
	return strings.Join(lists.Distinct(kinds), ",")
}

// chooseDeletionInPlan is chooseDeletion for a plan file.
func (r *runbook) chooseDeletionInPlan() {
	waiting := r.Planned.Plan.Unconfirmed()
	again := func(kinds string) string {
		return r.alternative("", task.Plan, slices.Concat([]string{"--only", kinds, "--out", r.Out(planFile)}, r.progressFlags())...).Command
	}
	r.chooseDeletion(waiting, again(kindsOf(waiting)), again(string(plan.KeepDeletion)))
}

// chooseDeletion offers both remedies for the logs whose two checkpoints disagree on a deletion of records.
func (r *runbook) chooseDeletion(waiting []*plan.Action, undo, keep string) {
	const named = 5
	var ranges []string
	for _, a := range waiting {
		ranges = lists.AppendNew(ranges, words.Offsets(a.Effects[0].From, a.Effects[0].To)+" of "+a.Partition)
	}
	brokers := brokersOf(r.Planned.Plan, (*plan.Action).UndoesDeletion)
	s := r.add(steps.Manual, "choose the log start", brokers, "Find out whether a client had deleted %s. The earliest offset on the other replicas shows that.%s",
		words.Few(ranges, named), words.When(len(ranges) > 1, " If the answer differs between partitions, add --partition."))
	first := waiting[0]
	s.Finding = &steps.Finding{Code: string(finding.LogStartFileMalformed), Partition: first.Partition, From: new(first.Effects[0].From), To: new(first.Effects[0].To)}
	if first.Kind == plan.FixLine {
		s.Finding.Code = string(finding.LogStartOutdated)
	}
	s.Instead = []steps.Alternative{{Text: "If so, keep that deletion:", Command: keep}, {Text: "If not, let consumers read those records:", Command: undo}}
}

// awaitsChoice reports whether a plan has put off the choice on a deletion of records, because it had to write that epoch file first.
func awaitsChoice(l plan.Left) bool {
	return l.Code == string(finding.LogStartFileMalformed) && l.Partition != ""
}
