package command

import (
	"path/filepath"
	"slices"
	"strconv"

	"kafsck/broker/kafkacmd"
	"kafsck/cmd/kafsck-restore/restore"
	"kafsck/format/incidentdir"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/receipt"
)

// rerun is the step that runs this command again, with more flags.
func (s *session) rerun(text string, flags ...string) steps.Step {
	return steps.Step{Kind: steps.Restore, Title: "restore", Text: text, Command: s.again(flags...), Task: &task.Restore{Flags: flags}}
}

// sameFlags are those that make rerun repeat this run.
func (s *session) sameFlags() []string {
	if s.execute {
		return []string{"--execute"}
	}
	return nil
}

// remedies are the steps after a refusal. Each problem is removed before the command is repeated.
func (s *session) remedies(problems []restore.Problem, viaZooKeeper bool) (list steps.List) {
	byHand, rerun := false, s.rerun("Run the command again.", s.sameFlags()...)
	for _, p := range problems {
		set := func(setting string) string {
			change := []string{"--alter", "--entity-type", "topics", "--entity-name", p.Topic, "--add-config", setting}
			if viaZooKeeper {
				return "kafka-configs.sh --zookeeper HOST:2181 " + visible.Command(change...)
			}
			return s.kafkaTool("kafka-configs.sh", change...)
		}
		switch partitions := strconv.Itoa(int(p.Partitions)); {
		case p.Check == restore.CheckCluster:
			return nil // the command itself is wrong
		case p.Check == restore.CheckGroups:
			rerun = s.rerun("Stop the consumers of those groups. This resets them to the log start, and then sends the records.", "--execute", resetFlag)
		case p.Create:
			list = append(list, steps.Step{Kind: steps.CreateTopic, Title: "create the topic", Text: "Create " + p.Topic + ". Add the replication factor and the settings that it needs.",
				Command: s.kafkaTool("kafka-topics.sh", "--create", "--topic", p.Topic, "--partitions", partitions)})
		case p.Partitions > 0:
			list = append(list, steps.Step{Kind: steps.Setting, Title: "add partitions", Text: "Add partitions to " + p.Topic + ".",
				Command: s.kafkaTool("kafka-topics.sh", "--alter", "--topic", kafkacmd.TopicPattern(p.Topic), "--partitions", partitions)})
		case p.Setting == "":
			byHand = true
		default:
			list = append(list, steps.Step{Kind: steps.Setting, Title: "raise the setting", Command: set(p.Setting),
				Text: "Raise the setting of " + p.Topic + words.If(p.Lasting, ", and keep it for as long as the records are needed.", " for the restore, and set it back to "+p.Was+" afterwards.")})
		}
	}
	if byHand {
		list = append(list, steps.Step{Kind: steps.Manual, Title: "resolve", Text: "Do what the failed checks above say."})
	}
	return append(list, rerun)
}

// afterDryRun is the step that sends the records.
func (s *session) afterDryRun() steps.List {
	if s.awaitsChoice() {
		return steps.List{s.choice()}
	}
	text := words.If(s.wholeIncident, "Do what is left, and write the receipts.", "Send the records.")
	if s.isIdle() {
		text = "This changes nothing on the cluster, and only writes the " + words.Plural(len(s.receipts), "receipt.", "receipts.")
	} else if slices.ContainsFunc(s.groups, goesBack) {
		text += " To decline a reset, add --no-reset GROUP."
	}
	step := s.rerun(text, s.executeFlags()...)
	hasYetToStop := slices.ContainsFunc(s.groups, func(g *restore.Group) bool { return g.Active && s.mustStop(g) })
	step.Task = &task.Restore{Flags: s.executeFlags(), Idle: s.isIdle(), Harmless: len(s.state.Hanging) == 0 && !hasYetToStop, Stops: slices.ContainsFunc(s.groups, s.mustStop)}
	if s.wholeIncident { // that restore aborts them itself
		return steps.List{step}
	}
	return append(s.aborts(), step)
}

// isIdle reports whether a dry run has found nothing to change.
func (s *session) isIdle() bool {
	moves := slices.ContainsFunc(s.groups, func(g *restore.Group) bool { return len(g.Moves) > 0 || s.mustStop(g) })
	return s.totals().of.Open() == 0 && len(s.state.Hanging)+len(s.changes(true)) == 0 && !moves
}

// alternative executes this command with more flags.
func (s *session) alternative(text string, flags ...string) steps.Alternative {
	flags = append(s.executeFlags(), flags...)
	return steps.Alternative{Text: text, Command: s.again(flags...), Task: &task.Restore{Flags: flags, Stops: true}}
}

// afterRestore is what remains after a run that came to its end. waits means that records depend on an open transaction.
func (s *session) afterRestore(waits bool) steps.List {
	list := s.aborts()
	switch {
	case s.outageHidesResult():
		return append(list, s.rerun("Run this again once those partitions and coordinators are back. It sends nothing twice.", s.sameFlags()...))
	case s.awaitsChoice():
		return append(list, s.choice())
	case len(s.state.Unknown) > 0:
		return append(list, s.rerun("Have a user with those permissions run this. It sends nothing twice, and finds the transactions that hang.", s.sameFlags()...))
	case waits && len(list) > 0:
		return append(list, s.rerun("Send the committed records that the abort has hidden.", s.sameFlags()...))
	case waits:
		return append(list, s.rerun("These records depend on a transaction that is still open. Send them once it has ended.", s.sameFlags()...))
	case s.groupsLeft() > 0, len(s.state.Beyond) > 0 && slices.ContainsFunc(s.groups, (*restore.Group).Open):
		return append(list, s.rerun("Reset the remaining groups once their consumers have stopped.", s.executeFlags()...))
	case len(s.changes(true)) > 0:
		return append(list, s.rerun("Set back the temporary settings once all replicas are in sync. That needs AlterConfigs, and Kafka 2.3 or later.", s.sameFlags()...))
	case len(s.state.Beyond) > 0:
		list = append(list, steps.Step{Kind: steps.Manual, Title: "reset the groups", Text: "Run kafsck groups on new copies, and take the resets that it prints."})
	}
	list = append(list, s.undoDelay()...)
	if s.restore.OfRemovedRecords() && !s.wholeIncident { // kafsck reports no loss for them, so there is no incident to close
		return list
	}
	return append(list, s.closing())
}

// closing is the step that leads back to kafsck.
func (s *session) closing() steps.Step {
	closing := steps.Step{Kind: steps.Close, Title: "close the incident", Text: "Confirm that nothing is left to do."}
	for _, path := range slices.Concat([]string{s.export, filepath.Dir(filepath.Clean(s.export))}, s.lost.Inputs) {
		if incidentdir.Is(path) {
			closing.Text = words.If(len(s.groups) > 0, "Start the applications that have stopped. ", "") + "Get the remaining steps."
			closing.Command = visible.Command("kafsck", notFlag(path))
			return closing
		}
	}
	if s.lost.IsFromOneBroker() {
		closing.Text = "See whether anything is left to do."
		closing.Command = s.verdictOnBroker()
		return closing
	}
	if len(s.lost.Inputs) > 0 {
		command := []string{"kafsck", "--known", notFlag(s.receipts[0])}
		for _, path := range s.lost.FirstEvidence() {
			command = append(command, "--before", path)
		}
		closing.Text = "Put new copies or bundles of all nodes into a folder, NEW-COPIES, and check that no record is missing."
		closing.Command = visible.Command(append(command, "NEW-COPIES")...)
		return closing
	}
	closing.Command = visible.Command(slices.Concat([]string{"kafsck", "--known", notFlag(s.receipts[0])}, s.lost.ConfirmWith)...)
	if s.lost.ConfirmWith == nil {
		closing.Text, closing.Command = closing.Text+" For PATH, give the directories that the export was made from.", closing.Command+" PATH..."
	}
	return closing
}

// verdictOnBroker returns the command that goes on with the steps of one broker. A dry run has written no receipt.
func (s *session) verdictOnBroker() string {
	command := []string{"kafsck", "--saved", notFlag(s.export)}
	if s.execute || s.restore.Earlier[0] != nil {
		command = append(command, "--known", notFlag(s.receipts[0]))
	}
	return visible.Command(append(command, s.lost.ConfirmWith...)...)
}

func (s *session) awaitsChoice() bool {
	return s.totals().of[receipt.Held] > 0 || slices.ContainsFunc(s.groups, (*restore.Group).AwaitsChoice)
}

// choice offers the ways to finish the topics that are held back. It has no command of its own, because neither is safe to run unread.
func (s *session) choice() steps.Step {
	if suspects := s.suspects(); len(suspects) > 0 {
		return s.choiceOn(suspects)
	}
	with := func(text string, c restore.Choice) steps.Alternative {
		return s.alternative(text, duplicatesFlag, string(c))
	}
	step := steps.Step{Kind: steps.Manual, Title: "choose", Text: "Choose one of these with the owners of the data.",
		Instead: []steps.Alternative{with("To accept duplicates, and leave out only what these applications derive again or have replaced:", restore.AllowDuplicates)}}
	var spare []string
	others := false // hold topics back too, and cannot be spared
	for _, g := range s.groups {
		holds := g.Streams != nil && len(g.Streams.Held) > 0 || g.AwaitsChoice()
		switch {
		case !holds:
		case g.Pipeline == nil || g.Pipeline.CanSpare():
			spare = append(spare, "--spare", g.ID)
		default:
			others = true
		}
	}
	if len(spare) > 0 {
		if others {
			spare = append(spare, duplicatesFlag, string(restore.AllowDuplicates))
		}
		step.Instead = append(step.Instead, s.alternative(
			"To restore the input, and let these applications skip what they had processed: pause its producers, let them catch up, stop them, and run", spare...))
	}
	holding := lists.Filter(s.groups, (*restore.Group).AwaitsChoice)
	if len(holding) == 0 {
		return step
	}
	if slices.ContainsFunc(holding, func(g *restore.Group) bool { return g.Pipeline.Undecided }) {
		step.Text = "Decide with the owners of the data. To keep the records away from the pipeline, send each topic elsewhere with --topic and --to-topic."
	} else {
		step.Instead = append(step.Instead, with("To leave out the records that would cause duplicates:", restore.AvoidDuplicates))
	}
	return step
}

func (s *session) suspects() []*restore.Topic {
	return lists.Filter(s.restore.Topics, func(t *restore.Topic) bool { return len(t.Suspicions) > 0 })
}

// choiceOn asks whether the guesses about some topics are right. After a dry run it offers dry runs, since another
// choice may follow.
func (s *session) choiceOn(suspects []*restore.Topic) steps.Step {
	with := func(text, flag string) steps.Alternative {
		flags := s.sameFlags()
		for _, t := range suspects {
			flags = append(flags, flag, t.Name)
		}
		return steps.Alternative{Text: text, Command: s.again(flags...), Task: &task.Restore{Flags: flags}}
	}
	if s.restore.AwaitsLeadersLog() && s.lost.IsFromOneBroker() {
		return steps.Step{Kind: steps.Inspect, Title: "export again", Command: s.verdictOnBroker(), Continues: true,
			Text: "Once the broker is in sync again, it has the leader's log. Get the steps that export the records again, and restore from that export.",
			Instead: []steps.Alternative{
				with("If no other export is possible, and duplicates and aborted records are acceptable, send them:", "--send"),
				with("Or leave them in the export:", "--give-up"),
			}}
	}
	return steps.Step{Kind: steps.Manual, Title: "choose", Text: "Ask the owners of each topic under HELD whether consumers should get those records. The two flags can be mixed.",
		Instead: []steps.Alternative{with("If not, leave them in the export:", "--give-up"), with("If so, send them:", "--send")}}
}
