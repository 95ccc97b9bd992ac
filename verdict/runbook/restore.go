package runbook

import (
	"slices"
	"strings"

	"kafsck/broker/kafkacmd"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
)

const (
	restoreTitle = "restore the records"
	scriptFile   = "finish.sh"
)

// restorePhase ends when no missing record is left to send, no transaction to abort and no group to reset.
var restorePhase = phase{
	always((*runbook).unblockConsumers),
	always((*runbook).askWhetherHanging),
	always((*runbook).correctByHand),
	always((*runbook).resetGroups), // before the restore, which decides by the groups' positions what a pipeline writes again
	always((*runbook).saveAfterStart),
	always((*runbook).restore),
	(*runbook).recoverMissing,
	always((*runbook).startClients),
	always((*runbook).finishAdoptions),
	always(func(r *runbook) { r.list = append(r.list, r.undo...) }),
}

// kafkaSteps returns Kafka's own commands for the aborts and the planned resets, and apart from them the steps that
// have no command. restorable is set if kafsck-restore on the folder can take the place of the commands.
func (r *runbook) kafkaSteps() (commands, byHand steps.List, restorable bool) {
	list, unplanned := r.aborts()
	// kafsck-restore learns of the unplanned ones from an export, and older brokers do not show it any.
	knowsAborts := !unplanned || r.restores()
	canAbort := len(list) == 0 || kafkacmd.TransactionsTool.In(r.restart.Release)
	restorable = r.Folder.isOnDisk() && knowsAborts && canAbort
	hasRun := slices.ContainsFunc(r.plans(), func(p Planned) bool { return p.Reset })
	after := r.firstExtension()
	if after != nil && !slices.ContainsFunc(r.plans(), func(p Planned) bool { return p.Reset && p.Plan.AfterCrash == after }) {
		list = append(list, crashResets(after, inlineFileAt(r.Out))...)
	}
	for _, adopted := range r.adoptions() {
		list = append(list, adoptionResets(adopted)...)
	}
	for _, s := range list {
		if s.Command == "" {
			byHand = append(byHand, s)
		} else {
			commands = append(commands, s)
		}
	}
	isOutside := func(p Planned) bool { return !r.isInFolder(p.File) }
	return commands, byHand, restorable && !hasRun && !slices.ContainsFunc(r.plans(), isOutside)
}

// unblockConsumers adds the steps that abort hanging transactions and make the planned resets, unless it leaves them to
// kafsck-restore.
func (r *runbook) unblockConsumers() {
	commands, byHand, restorable := r.kafkaSteps()
	r.list = append(r.list, byHand...)
	switch {
	case restorable && len(commands) > 0:
		r.leftToRestore = true
	case len(commands) > maxBrokerSteps && len(PlanFiles(r.plans())) == len(r.plans()):
		r.add(commands[len(commands)-1].Kind, "end transactions and reset groups", nil,
			"Stop the consumers. Then end the hanging transactions and reset the groups, with a script of %s.", words.Count(len(commands), "command", "commands")).Command = r.scriptCommand()
	default:
		r.list = append(r.list, commands...)
	}
}

// scriptCommand returns the command that writes the result of Script to a file, and runs it.
func (r *runbook) scriptCommand() string {
	file := visible.Word(r.Out(scriptFile))
	return r.goOn("", "--script") + " > " + file + " && bash " + file + " " + kafkacmd.Broker
}

// Script returns a shell script with Kafka's own commands for the aborts and the planned resets.
func Script(s State) string {
	if s.Pending != nil {
		s.Applied = append(slices.Clip(s.Applied), *s.Pending)
	}
	commands, _, _ := newRunbook(s).kafkaSteps()
	return ScriptOf(withFile(commands, s.CommandConfig))
}

// besideScript stands for the folder of a script in the path of an input file.
const besideScript = "SCRIPT-FOLDER/"

// ScriptOf returns a shell script that runs the commands of all steps, and fails if any has failed.
func ScriptOf(list steps.List) string {
	lines := []string{
		"#!/usr/bin/env bash",
		"# Arguments: " + kafkacmd.Broker + " [--command-config FILE]",
		"# Stop the consumers first. Kafka's tools must be on the PATH. An abort that finds no open transaction has failed harmlessly.",
		`: "${1:?give a broker as ` + kafkacmd.Broker + `}"`,
		"set -o pipefail",
		"status=0",
	}
	placeholders := strings.NewReplacer(kafkacmd.Connection, ` --bootstrap-server "$@"`, " --from-file "+besideScript, ` --from-file "$(dirname "$0")"/`)
	for _, step := range list {
		lines = append(lines, placeholders.Replace(step.Command)+" || status=1")
	}
	return strings.Join(append(lines, "exit $status\n"), "\n")
}

// restore adds the steps that produce the saved records again. One run on the folder does that for all its exports.
func (r *runbook) restore() {
	onFolder := r.leftToRestore || slices.ContainsFunc(r.plans(), r.awaitsRestore)
	var outside steps.List
	for i, x := range r.exports() {
		if !x.Restored && !r.hasTopicsOf(x) {
			r.list = append(r.list, x.Create...)
		}
		if topics, isReduced := r.wantedTopics(x); isReduced {
			outside = append(outside, r.restoreTopics(x.File, topics)...)
			continue
		}
		if r.isInFolder(x.File) {
			awaitsReset := x.HasReaders && !x.Reset
			onFolder = onFolder || !x.Restored || awaitsReset
			continue
		}
		if !x.Restored {
			outside = append(outside, restoreSteps(x.File)...)
		}
		outside = append(outside, r.resetAfterRestore(x, i == 0)...)
	}
	if onFolder {
		list := folderSteps(r.Folder.Path)
		if r.leftToRestore {
			list[0].Instead = []steps.Alternative{{Text: "Without kafsck-restore, stop the consumers, and run Kafka's own commands for the aborts and resets:", Command: r.scriptCommand()}}
		}
		r.offerStopped(&list[0])
		r.list = append(r.list, list...)
	} else if len(outside) > 0 {
		r.offerStopped(&outside[0])
	}
	r.list = append(r.list, outside...)
}

// offerStopped gives another way to a step that relies on running brokers, unless the inputs show one.
func (r *runbook) offerStopped(s *steps.Step) {
	if r.mayAllBeDown() {
		s.Instead = append(s.Instead, r.alternative("If all brokers are down, start none, and get the steps for that:", task.Verdict, "--stopped"))
	}
}

// mayAllBeDown reports whether nothing has shown a running broker. If the controllers went down with the brokers, copies look like
// those of an idle cluster.
func (r *runbook) mayAllBeDown() bool {
	isFirstEvidence := r.check() == nil && !r.Folder.FromEarlier && !r.Folder.Started
	return isFirstEvidence && len(r.toStart) == 0 && !slices.ContainsFunc(r.Case.Seen.Brokers, r.Nodes.SeemsToServe)
}

// restoreTopics returns the steps that send only some topics of an export, unless the inputs are older than such a restore.
func (r *facts) restoreTopics(file string, topics []string) steps.List {
	if r.check().Outdated {
		return nil
	}
	list := restoreSteps(file)
	flags := []string{"--reset-groups", "--topic", strings.Join(topics, ",")}
	share(list, &task.Restore{Path: file, Flags: flags})
	for i := range list {
		list[i].Command += " " + visible.Command(flags...)
	}
	list[1].Text = "Stop the applications that it has named. Then send the records that were not given up. They get new offsets."
	return list
}

// resetAfterRestore returns the step that resets the groups that had read the exported records, if any had. Those groups
// are known only for the present leaders.
func (r *facts) resetAfterRestore(x verdict.Export, newest bool) (list steps.List) {
	readers := r.restart.Readers()
	who := "Stop the consumers of " + words.Few(readers, examples) + ", and reset " + words.Plural(len(readers), "that group", "those groups")
	unread := x.Records != nil && !x.HasReaders
	if x.Removed || x.Reset || unread {
		return nil
	}
	onlyInExport := x.Records != nil && len(readers) == 0
	if r.electsBest() || !newest || onlyInExport {
		who = "Stop the consumers of the groups that the restore has named, if any, and reset those groups"
	} else if len(readers) == 0 {
		return nil
	}
	addTo(&list, steps.ResetGroups, "reset the groups", nil, "%s so that no record is skipped. This sends nothing twice.", who).Command = restoreCommand(x.File) + " --execute --reset-groups"
	return share(list, &task.Restore{Path: x.File, Flags: []string{"--reset-groups"}})
}

func restoreCommand(file string) string {
	if strings.HasPrefix(file, "-") {
		file = "./" + file
	}
	return visible.Command("kafsck-restore", file, "--bootstrap-server", kafkacmd.Broker)
}

// restoreSteps returns the steps that send an export to the cluster.
func restoreSteps(file string) (list steps.List) {
	addTo(&list, steps.Restore, restoreTitle, nil, "Check what would be sent to the cluster.").Command = restoreCommand(file)
	addTo(&list, steps.Restore, restoreTitle, nil, "Send the saved records again. They get new offsets.").Command = restoreCommand(file) + " --execute"
	return share(list, &task.Restore{Path: file})
}

// folderSteps returns the steps that do all that an incident's folder leaves to do on the running cluster.
func folderSteps(folder string) steps.List {
	list := restoreSteps(folder)
	list[0].Text = "See what is left to do on the cluster, and which applications must stop."
	list[1].Text = "Stop those applications. Then abort hanging transactions, reset groups, and send saved records at new offsets."
	return list
}
