package inventory

import (
	"path/filepath"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/broker/kafkacmd"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/adopt"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// OtherTopic is a topic that is not exported because the current topic has the same name.
type OtherTopic struct{ Topic, TopicID string }

// PassOver records an OtherTopic.
func (e *Export) PassOver(t OtherTopic) {
	e.others = lists.AppendNew(e.others, t)
}

func (e *Export) otherTopicLines() (out []string) {
	for i, t := range e.others {
		if i == page.ShownNames && !e.Full {
			return append(out, page.Headline("note", "and "+words.Quantity(len(e.others)-i, "more such topic")+"; --full lists them")...)
		}
		out = append(out, page.Headline("note", "an earlier topic with the name "+t.Topic+" is not included"+words.If(t.TopicID == "", "; --deleted or --stray selects it", ". To export it:"))...)
		if t.TopicID != "" && e.Paths != nil {
			out = append(out, page.BodyPad+e.Paths.Again("export", "--topic", t.Topic, "--topic-id", t.TopicID, "--out", filepath.Join(e.Paths.OutDir, t.Topic+"."+t.TopicID+".jsonl")))
		}
	}
	return out
}

// removedTopic is an exported topic whose records Kafka had removed.
type removedTopic struct {
	name, id  string
	why       model.Removal
	nameTaken bool
	pending   bool
	old       clusterstate.DeletedTopic
	release   broker.Version
}

// AddExported records a partition of an export without --lost. why says how Kafka had removed its records, if it had.
func (e *Export) AddExported(p *model.Partition, why model.Removal) {
	if why == "" {
		e.served = true
		return
	}
	at := len(e.removed) - 1 // partitions come in the order of their topics
	for at >= 0 && e.removed[at].name == p.Topic && e.removed[at].id != p.TopicID {
		at--
	}
	if at < 0 || e.removed[at].name != p.Topic {
		at, e.removed = len(e.removed), append(e.removed, newRemovedTopic(p, why))
	}
	old, replicas := &e.removed[at].old, len(p.Directories())
	if n := len(p.Changes); n > 0 { // Metadata.Last has nothing for a deleted topic
		replicas = len(p.Changes[n-1].Replicas)
	}
	old.Partitions, old.Replicas = max(old.Partitions, p.Number+1), max(old.Replicas, replicas)
	old.LooksCompacted = old.LooksCompacted || p.Compacted()
}

func newRemovedTopic(p *model.Partition, why model.Removal) removedTopic {
	t := removedTopic{name: p.Topic, id: p.TopicID, why: why, nameTaken: p.NameTaken || p.Removal == "" && p.Metadata.Topic != nil, pending: p.Cluster.DeletionPending(p.Topic)}
	t.release, _ = p.Cluster.ReleaseFor(broker.Latest, false)
	t.old = clusterstate.DeletedTopic{Topic: p.Metadata.Topic, State: p.Cluster.State}
	return t
}

// createCommands returns a command for each topic. If there are many topics, similar ones share a command.
func createCommands(topics []removedTopic) (commands []string) {
	command := func(t removedTopic, create adopt.NewTopic, name string) string {
		create.Name = name
		// Each broker's own export prints this step.
		return runbook.CreateCommand(t.release, create) + words.When(kafkacmd.CreateIfAbsent.In(t.release), " --if-not-exists")
	}
	create := make([]adopt.NewTopic, len(topics))
	alike := map[string][]string{} // topic names, keyed by their command with the name left out
	for i, t := range topics {
		create[i] = t.old.Successor(t.name)
		unnamed := command(t, create[i], "")
		lists.AppendAt(alike, unnamed, t.name)
	}
	for i, t := range topics {
		switch names := alike[command(t, create[i], "")]; {
		case len(names) <= page.ShownNames:
			commands = append(commands, command(t, create[i], t.name))
		case names[0] == t.name:
			commands = append(commands, "printf '%s\\n' "+visible.Command(names...)+" | xargs -I TOPIC "+command(t, create[i], "TOPIC"))
		}
	}
	return commands
}

// CreateSteps returns the steps that create the exported topics again.
func (e *Export) CreateSteps() steps.List {
	return runbook.CreateSteps(createCommands(lists.Without(e.removed, func(t removedTopic) bool {
		return verdict.IsInternal(t.name) || t.why == model.RemovedByRetention || t.nameTaken
	})))
}

// removedSteps ends the summary of an export of records that Kafka had removed.
func (e *Export) removedSteps() steps.List {
	if len(e.removed) == 0 || e.served && !e.Selected {
		return nil
	}
	if e.CSV {
		return steps.List{runbook.Inspect(csvIsNotRestorable, "")}
	}
	var notes words.Phrases
	var create []removedTopic
	var taken, pending, guessed, moved, retained words.Phrases
	for _, t := range e.removed {
		name := t.name
		switch {
		case verdict.IsInternal(name): // kafsck-restore never sends records of internal topics
		case t.why == model.RemovedByRetention:
			retained.Add(name)
		case t.nameTaken:
			taken.Add(name)
		default:
			create = append(create, t)
			if t.old.Topic == nil {
				guessed.Add(name)
			}
			if t.why == model.RemovedOrMoved {
				moved.Add(name)
			}
			if t.pending {
				pending.Add(name)
			}
		}
	}
	if len(create)+len(taken)+len(retained) == 0 {
		return nil
	}
	say := func(names []string, before, after string) {
		if len(names) > 0 {
			notes.Add(before + words.Some(names, page.ShownNames) + after)
		}
	}
	say(pending, "The deletion of ", " is still pending in ZooKeeper. It runs when the brokers start, and only then can the topic be created again.")
	say(retained, "If the retention of ", " has removed these records, correct it first, or it removes them again. They get new offsets, so consumers that have read them get them twice.")
	say(taken, "The name ", " belongs to a new topic, where these records will follow its own. To keep them apart, create another topic and add --to-topic NAME.")
	say(moved, "If the cluster still has ", " with the same topic id, these replicas were only moved, and nothing needs to be restored.")
	say(guessed, "For ", ", the numbers of partitions and replicas are those among these inputs; raise them if the topic had more.")
	return runbook.AfterExport(e.Out, e.Folder, notes, createCommands(create))
}
