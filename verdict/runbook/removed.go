package runbook

import (
	"path/filepath"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/broker/kafkacmd"
	"kafsck/incident/model"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
)

const (
	// namedTopics is the largest number of topics that a command names.
	namedTopics = 3
	// deleteDelayMs gives the operator time to copy the files of a deleted topic.
	deleteDelayMs = 60 * 60 * 1000
)

// keepDeleted adds a step that keeps the running brokers from removing the files of deleted topics. It comes first,
// because by default they wait for only a minute.
func (r *runbook) keepDeleted() {
	sum := verdict.SumRemains(r.deletedTopics())
	if !sum.Queued || sum.DelayMs >= deleteDelayMs || !slices.ContainsFunc(sum.Brokers, r.staysUp) {
		return
	}
	r.undo = append(r.undo, undoDeleteDelay(r.Case.Remains.Release))
	if isKept := !r.Folder.Outside && len(r.unkept()) == 0; !isKept {
		r.list = append(r.list, delayDeletes(kafkacmd.DelayDeletes(r.Case.Remains.Release, deleteDelayMs),
			"If the deletion was a mistake, make the running brokers keep the files now, and copy them before you start a stopped one."))
	}
}

// saveDeleted adds the step that exports deleted topics, whose files a broker removes when it runs or starts. A deletion
// is usually deliberate, and the closing check would miss the records unless the operator says so.
func (r *runbook) saveDeleted() (ends bool) {
	if !r.savesDeleted() {
		return false
	}
	deleted := r.deletedTopics()
	if r.collectDeleted(deleted) {
		return true
	}
	s := r.saveRemoved(deleted, "If the deletion of "+words.If(len(deleted) == 1, deleted[0].Topic, "the topics")+" was a mistake, save", "deleted", "--deleted")
	if r.isIncident() { // an adoption has to wait until the cluster is healthy
		s.Instead = nil
	}
	s.Instead = append(s.Instead, r.goOnWithout("If the deletion was deliberate", deleted))
	return false
}

// savesDeleted reports whether deleted topics are to be saved now. They can wait for a repair, which leaves their files alone.
func (r *runbook) savesDeleted() bool { return len(r.deletedTopics()) > 0 && !r.needsPlan() }

// goOnWithout returns the way on for an operator who does not want the records of some topics.
func (r *facts) goOnWithout(condition string, topics []verdict.TopicRemains) steps.Alternative {
	var names []string
	for _, t := range topics {
		names = append(names, t.Topic)
	}
	return r.acceptLoss(condition+words.When(!r.keepsRecords(), ", or once the records are saved")+":", names)
}

// deletedTopics returns the deleted topics that are still to be saved. Kafka's own do not count beside another incident.
func (r *runbook) deletedTopics() []verdict.TopicRemains {
	if r.isIncident() {
		return r.notExported(r.deletedByUsers())
	}
	return r.notExported(r.Case.Remains.Deleted())
}

// collectDeleted ends the list with the steps that collect the records of topics that the brokers cannot export one by
// one. If the replicas had diverged, no single broker shows which value of a key is the latest. A broker that was down
// during the deletion does not know of it.
func (r *runbook) collectDeleted(topics []verdict.TopicRemains) bool {
	sum := verdict.SumRemains(topics)
	needsAll := sum.InBundle && (sum.Diverged || sum.Missed)
	return needsAll && !r.Folder.isOnDisk() && r.collectRecords(sum.Brokers)
}

// saveStrays adds the steps that bring back the topics in -stray directories. Brokers never remove those directories,
// but the ways that keep the offsets need the brokers stopped.
func (r *runbook) saveStrays() {
	remains := &r.Case.Remains
	strays := r.notExported(remains.Topics(model.RemovedAsStray))
	if len(strays) == 0 || r.list.Has(steps.Save) || r.needsPlan() {
		return
	}
	s := r.saveRemoved(strays, "If they are needed, save", "stray", "--stray")
	if len(remains.Controllers) > 0 {
		command, placeholder := r.rebuildWith(remains.Controllers)
		text := "Or, with all nodes stopped, get back all topics and the groups' offsets too" + words.If(placeholder == "", ":", "."+placeholder)
		s.Instead = append(s.Instead, steps.Alternative{Text: text, Command: command})
	}
	if r.isIncident() {
		s.Instead = append(s.Instead, r.goOnWithout("If they are not needed", strays))
	}
}

// delayDeletes keeps the brokers from removing -delete directories.
func delayDeletes(command []string, text string) steps.Step {
	return steps.Step{Kind: steps.Setting, Brokers: []int32{}, Title: "keep the files", Task: new(task.Notice),
		Text: text + " For an hour, no topic then frees any disk space, and only a restart ends that early.", Command: visible.Command(command...)}
}

// saveRemoved adds a step that exports the records of the given topics, with adoption as an alternative.
func (r *runbook) saveRemoved(topics []verdict.TopicRemains, verb, folder, flag string) *steps.Step {
	sum := verdict.SumRemains(topics)
	s := r.add(steps.Save, "save the records", sum.Brokers, "%s the records, to send them again at new offsets.", verb)
	r.runs(s, task.Export, flag, "--out", r.Out(folder)+string(filepath.Separator)).Ask = true
	s.Continues = true
	if sum.InBundle && !sum.Diverged && !r.Folder.isOnDisk() { // a folder has kept the records
		s.Text += " Run this on the brokers, because the bundles lack the records."
		s.Command, s.OnBroker = visible.Command("kafsck", "export", flag, "--out", folder+string(filepath.Separator))+" LOGDIR...", true
	}
	flags := []string{"plan"}
	users := slices.DeleteFunc(slices.Clone(topics), func(t verdict.TopicRemains) bool { return verdict.IsInternal(t.Topic) || r.Case.Remains.IsRefilled(t) })
	for _, t := range users[:min(len(users), namedTopics)] {
		// Only the id distinguishes two topics that had the same name.
		twice := t.TopicID != "" && slices.ContainsFunc(r.Case.Remains.Topics(), func(o verdict.TopicRemains) bool {
			return o.Topic == t.Topic && o.TopicID != t.TopicID && o.Why != model.RemovedByRetention
		})
		if !twice || !slices.ContainsFunc(flags, func(f string) bool { return strings.HasPrefix(f, t.Topic+"@") }) {
			flags = append(flags, "--adopt", t.Topic+words.If(twice, "@"+t.TopicID, ""))
		}
	}
	if len(users) > 0 && !sum.Diverged { // an adoption keeps only one history
		s.Instead = []steps.Alternative{{Text: "Or put the directories back, which keeps the offsets but needs an outage" + words.If(len(users) > namedTopics, "; add --adopt for each further topic:", ":"),
			Command: r.Again("repair", append(flags, "--out", r.Out(planFile))...)}}
	}
	return s
}

// AfterExport returns the steps that send an export of removed records back to the cluster. notes are shown before the
// restore, and create has the commands that create the topics. If the export lies in an incident's folder, its verdict
// puts those steps in their place among the others.
func AfterExport(file, folder string, notes, create []string) (list steps.List) {
	if folder != "" {
		list = ToVerdict(Commands{Again: OnPaths(folder)})
		list[0].Text = strings.Join(append(notes, "Get the remaining steps."), " ")
		return list
	}
	list = append(CreateSteps(create), restoreSteps(file)...)
	list[0].Text = strings.Join(append(notes, list[0].Text), " ")
	return list
}

// CreateSteps returns a step for each command that creates a topic again.
func CreateSteps(create []string) (list steps.List) {
	for i, command := range create {
		addTo(&list, steps.CreateTopic, "create the topics", nil, "%s",
			words.If(i == 0, "Stop the topic's clients until the restore, so that old records come before new ones. Create the topic again. Its retention is off so that the old records stay; set it and any other settings afterwards.", "Create the next topic.")).Command = command
	}
	return list
}

// undoDeleteDelay returns the step that removes the setting made by delayDeletes. Before Kafka 4, that fails if the
// setting does not exist.
func undoDeleteDelay(v broker.Version) steps.Step {
	command := kafkacmd.DelayDeletes(v, 0)
	command = append(command[:len(command)-2], "--delete-config", "log.segment.delete.delay.ms")
	return steps.Step{Kind: steps.UndoSetting, Brokers: []int32{}, Title: "undo the settings", Command: visible.Command(command...), Task: &task.Notice{Lasting: true},
		Text: "If you raised log.segment.delete.delay.ms, remove that setting once the records are saved. The error \"Invalid config(s)\" only means that it is not set."}
}
