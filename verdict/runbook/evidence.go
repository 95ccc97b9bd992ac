package runbook

import (
	"path"
	"slices"
	"strconv"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/assemble"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// maxBrokerSteps is the largest number of brokers that each get a step of their own for the same command.
const maxBrokerSteps = 12

// evidencePhase ends when no missing, outdated or half-changed input can change what is lost or who runs.
var evidencePhase = phase{
	(*runbook).finishRepairs,
	(*runbook).removeCauses,
	(*runbook).restoreQuorum,
	(*runbook).adoptOtherCluster,
	(*runbook).followCluster,
	(*runbook).repairAlone,
	always((*runbook).keepDeleted),
	(*runbook).settleEmptyDisks,
	(*runbook).stopRestarted,
	(*runbook).askWhetherAllDown,
	(*runbook).startBesideLeaders,
	(*runbook).askWhoRuns,
	(*runbook).awaitRepairedInputs,
	always((*runbook).addZooKeeperLogs),
	(*runbook).addEvidence,
	(*runbook).stopEntireISR,
}

// addEvidence asks for the inputs that are needed to determine what is lost.
func (r *runbook) addEvidence() (ends bool) {
	if r.Case.Empty {
		r.add(steps.AddInput, "add inputs", nil, "Give kafsck the brokers' log directories, or a folder that contains them.")
		return false
	}
	if r.mendDisks() {
		return true
	}
	// An export or a plan that is made from incomplete inputs leaves partitions out, and would have to be repeated.
	disks := verdict.Union(r.decisiveDisks(), r.mayHaveDropped()...)
	startIsUnchecked := len(r.restart.Unchecked) > 0 && r.isIncident()
	if len(disks) > 0 || startIsUnchecked {
		r.addDisks(verdict.Union(disks, verdict.BrokerRefs(r.restart.Unchecked...)...), "may change what is lost")
	}
	if r.LacksPartitions && len(r.Exports) == 0 && r.hasUnsaved() {
		r.addUnread()
	}
	r.addUncopied()
	if r.addNewerCopies() {
		return true
	}
	if r.restart.Guessed && !r.waitsForEvidence() {
		r.addMetadata()
	}
	r.lacksEvidence = r.waitsForEvidence() && !r.electsBest() // those steps have a way without the metadata
	return r.completeForStart() || r.collectDetail()
}

// completeForStart asks for the inputs without which a repair would leave out part of the cluster.
func (r *runbook) completeForStart() (ends bool) {
	planIsNext := r.Planned == nil && r.needsPlan()
	if !planIsNext || len(r.toStart) == 0 || r.waitsForEvidence() {
		return false
	}
	// Without the metadata, a repair after a crash truncates each replica separately, and erases the evidence of the
	// loss.
	if r.lacksMetadata() && r.Stopped {
		return r.addMetadata()
	}
	if !r.needsExtension() || r.Case.Unread == 0 {
		return false
	}
	if r.Case.Extension.LacksTails() { // the plan of the alternative needs them
		return r.collectTails(nil)
	}
	s := r.addUnread()
	s.Instead = append(s.Instead, r.alternative("Meanwhile, you can extend the other replicas. This question then comes back before the start:", task.Plan, "--out", r.Out(planFile)))
	return true
}

// stopEntireISR asks for another run with --stopped if the steps would otherwise stop an entire ISR and restart it
// without checking which replica is elected.
func (r *runbook) stopEntireISR() (ends bool) {
	if r.Stopped || r.waitsForEvidence() {
		return false
	}
	if !r.restart.RisksElection(r.toStart) && !r.stopsAllBesideDead() {
		return false
	}
	brokers := verdict.Union(r.toStart, lists.Filter(r.Case.Seen.Brokers, r.Nodes.HasProcess)...) // --stopped is about all of them
	r.add(steps.Stop, "stop "+narrate.Brokers(brokers), brokers,
		"All in-sync replicas of a partition have to be down at once, and one may lack committed records. Stop any of %s that still runs.", narrate.Brokers(brokers))
	return r.copyAndRunAgain("--stopped")
}

// stopsAllBesideDead reports whether the steps keep every broker down that has a disk, although the logs were judged as
// if some were running. Only the dead disk could have shown that their logs are too short.
func (r *runbook) stopsAllBesideDead() bool {
	brokers := r.Case.Seen.Brokers
	wasMisjudged := !r.Case.Extension.Needed && len(r.Applied) == 0 && len(lists.Without(brokers, r.Nodes.IsStopped)) > 0
	return len(r.restart.Dead) > 0 && wasMisjudged && !slices.ContainsFunc(brokers, r.staysUp)
}

// addDisks asks for the disks of the given nodes. The step has no command, because a reader who pasted one with
// --dead would give up a disk that may be intact.
func (r *runbook) addDisks(disks []model.BrokerRef, why string) {
	n := len(disks)
	who := r.nodes(disks)
	if unnamed := r.Wait.Unidentified; len(unnamed) > 0 {
		r.add(steps.AddInput, "name the brokers", disks, "No meta.properties gives the id of %s, which may be the missing %s. Run this again with --broker ID=PATH.", narrate.Brokers(unnamed), who)
		return
	}
	r.add(steps.AddInput, "add "+who, disks, "Add the log directories or %s of %s, which %s, and run this again%s. If %s gone for good, run this again with --dead %s.",
		words.Plural(n, "the bundle", "the bundles"), who, why, r.withoutAddress(), words.Plural(n, "that disk is", "one of those disks is"), words.Plural(n, disks[0].Name, "ID"))
}

// withoutAddress completes a request for the files of other brokers, which that flag refuses.
func (r *facts) withoutAddress() string {
	return words.When(r.Online.Address != "", " without --bootstrap-server")
}

const moreTitle = "collect more"

const kraft, zooKeeper = "a controller's __cluster_metadata-0", "ZooKeeper's version-2 directory"

// addMetadata asks for the cluster metadata if the inputs lack them, or have outdated ones. It reports whether it did.
func (r *runbook) addMetadata() bool {
	switch m := r.Metadata; {
	case r.restart.Stale:
		r.add(steps.AddInput, "add newer metadata", nil, "The cluster metadata are older than the logs, so the leaders are guesses. Add %s as it is now, and run this again. If it is that already, kafsck predict start shows what a start does with it.",
			words.If(r.restart.ZooKeeper, zooKeeper, kraft))
	case m.ZooKeeper && !m.Unusable && r.Case.Seen.WithoutMetadata:
		s := r.add(steps.AddInput, "add ZooKeeper's data", nil, "Add %s (from dataDir and dataLogDir) or its bundle, and run this again. Without it the leaders are guesses.", zooKeeper)
		if m.Rebuildable && len(r.HotCopies) == 0 {
			s.Instead = r.rebuild("Only if ZooKeeper's data is lost", "stop all brokers and move them to KRaft. ID is each new controller's node.id")
		}
	case !m.ZooKeeper && r.Case.Seen.WithoutMetadata:
		s := r.add(steps.AddInput, "add the metadata", nil, "Add %s, and run this again.%s", kraft,
			words.If(m.Complete, " If no node has it any more, start none, or all partitions are renamed to -stray.", ""))
		if m.Rebuildable {
			s.Instead = r.rebuild("In that case", "rebuild it from all brokers. ID is each controller's node.id")
		}
	default:
		return false
	}
	return true
}

// rebuild returns the ways to new metadata, if the condition holds. The first one leads through the incident's folder.
func (r *facts) rebuild(condition, text string) (list []steps.Alternative) {
	if r.NewFolder != "" && len(r.plans()) == 0 {
		list = []steps.Alternative{{Text: condition + ", keep the evidence in a folder, and take its steps:", Command: r.Again("", "--keep", r.NewFolder)}}
		condition = "Or, without a folder"
	}
	file := words.If(r.Planned.hasWork() && r.Planned.File != "", "rebuild.json", planFile) // a plan's steps are built before the plan file is written
	flags := []string{"plan", "--rebuild-metadata", "--controller", "ID", "--out", r.Out(file)}
	if !r.ReleaseNamed { // a node refuses metadata of a later release than its own
		flags, text = append(flags, "--kafka", "RELEASE"), text+", and RELEASE is the Kafka release of the brokers"
	}
	return append(list, steps.Alternative{Text: condition + ", " + text + ":", Command: r.Again("repair", flags...)})
}

// rebuildOnlyNode returns the way to new metadata for a KRaft broker without any. No file shows whether it has peers.
func (r *facts) rebuildOnlyNode() []steps.Alternative {
	if !r.Metadata.Absent || !r.Metadata.Complete {
		return nil
	}
	return r.rebuild("If this is the only node, and it has lost __cluster_metadata-0", "rebuild that. ID is its node.id")[:1]
}

// waitsForEvidence reports whether an earlier step has asked for an input that may change what a start loses.
func (r *runbook) waitsForEvidence() bool { return r.list.Has(steps.AddInput) }

// runAgain ends the list with a step that runs kafsck again. It is used when an earlier step changes the inputs.
func (r *runbook) runAgain(flags ...string) (ends bool) {
	s := GoOn(r.goOn("", flags...))
	s.Task = verdictTask(flags...)
	r.list = append(r.list, s)
	return true
}

// GoOn returns the step whose command prints the remaining ones.
func GoOn(command string) steps.Step {
	return Repeat("Run this again for the remaining steps.", command)
}

// copyAndRunAgain is like runAgain, but first asks for new copies. It is used when an earlier step changes the brokers'
// own disks.
func (r *runbook) copyAndRunAgain(flags ...string) (ends bool) {
	last := lists.LastOrNil(r.list)
	s := r.addCopy("copy again", nil, r.newInputs())
	s.Task = new(task.Collect)
	if last != nil && last.Kind == steps.Stop && len(last.Brokers) > 0 { // a shutdown still changes the files
		s.Text = "Wait until " + narrate.Brokers(verdict.BrokerRefs(last.Brokers...)) + words.Plural(len(last.Brokers), " is", " are") + " down. " + s.Text
		s.Awaits = steps.Shutdown
	}
	return r.runAgain(flags...)
}

// inputsPlace says where a further input goes.
func (r *facts) inputsPlace() string {
	if !r.Folder.isOnDisk() {
		return ""
	}
	return " The inputs are in " + r.Folder.Evidence + ", and newer ones of all nodes go into " + r.Folder.NextEvidence + "."
}

// awaitRepairedInputs ends the list on such inputs. It also goes on with a pending plan for the metadata, because the
// inputs would only ask for another one.
func (r *runbook) awaitRepairedInputs() (ends bool) {
	if r.Pending != nil && r.Planned == r.Pending && r.Pending.Plan.ReplacesMetadata() {
		r.applyPlanned()
		return true
	}
	if !r.predatesRepair() {
		return false
	}
	p := r.progress()
	p.Applied = append(slices.Clip(r.Applied), *r.Pending)
	r.list = append(r.list, verdictOnNewInputs("These inputs are from before "+r.Pending.File+" was applied. ", p.Continuation(), r.Pending.Plan.AfterCrash != nil || r.Pending.Plan.ReplacesMetadata())...)
	return true
}

// onBrokers adds a step for each broker. If there are many brokers, it adds one step with placeholders instead.
func (r *runbook) onBrokers(kind steps.Kind, title string, brokers []verdict.BundledBroker, text string, command func(verdict.BundledBroker) []string) {
	var all []model.BrokerRef
	for i, b := range brokers {
		all = verdict.Union(all, verdict.BrokerNamed(b.Name)...)
		if len(brokers) <= maxBrokerSteps {
			s := r.add(kind, title, verdict.BrokerNamed(b.Name), "On broker %s, %s.", b.Name, words.If(i == 0, text, "do the same"))
			s.Command, s.OnBroker = visible.Command(command(b)...), true
		}
	}
	if len(brokers) > maxBrokerSteps {
		s := r.add(kind, title, all, "On each broker, %s.", text)
		s.Command, s.OnBroker = visible.Command(command(verdict.BundledBroker{Bundle: "broker-N", Dirs: []string{"LOGDIR..."}})...), true
	}
}

// addLateEvidence asks for inputs that can refine the verdict when no broker is waiting to start. It comes before the
// step that records the losses as known, because nobody looks at them again afterwards.
func (r *runbook) addLateEvidence() (ends bool) {
	c := r.Case
	if slices.ContainsFunc(r.list, func(s steps.Step) bool { return s.Continues }) {
		return false
	}
	if len(r.list) == 0 && r.collectForAcks() {
		return true
	}
	asked := r.waitsForEvidence()
	if !asked && !c.LacksReplicas() && c.Seen.WithoutMetadata {
		asked = r.addMetadata()
	}
	hasUnjudgedFault := c.Class() > verdict.Warning && c.Status()&verdict.Incomplete != 0
	absenceMatters := c.LacksReplicas() || len(r.restart.Unchecked) > 0 || hasUnjudgedFault
	switch {
	case !asked && len(c.Seen.Absent) > 0 && absenceMatters:
		r.addDisks(verdict.BrokerRefs(c.Seen.Absent...), words.Plural(len(c.Seen.Absent), "has", "have")+" the other replicas")
		return true
	case !asked && r.LacksPartitions && c.Class() >= verdict.MaybeLost: // the groups' positions may be among them
		r.addUnread()
		return true
	case !asked && c.LacksReplicas():
		s := r.add(steps.AddInput, "add the other brokers", nil, "Add the log directories or the bundles of %s, and run this again%s.",
			words.If(c.History != nil, "the brokers", "the other brokers and of the controllers or ZooKeeper"), r.withoutAddress())
		s.Instead = r.rebuildOnlyNode()
	case r.lacksServerLogs():
		s := r.add(steps.AddInput, serverLogsTitle, nil, "Add the brokers' server logs, which show what was truncated. LOGS is a folder with each server.log and its rotated files. "+
			"If they are gone, skip this step, and expect a count that is too low.")
		s.Command = r.Again("", "--server-log", "LOGS")
		s.Task = new(task.ServerLogs)
		s.Optional = true
	}
	return false
}

// AfterCollect returns the steps to follow after collecting one node's bundle. needsZooKeeper is set if the cluster
// keeps its state in ZooKeeper.
func AfterCollect(needsZooKeeper, supplement bool) (list steps.List) {
	if supplement {
		addTo(&list, steps.AddInput, "run kafsck on the bundles", nil, "Copy this bundle back to the others, and go on with the steps that asked for it.")
		return list
	}
	if needsZooKeeper {
		addTo(&list, steps.AddInput, "collect ZooKeeper's data", nil, "On a ZooKeeper server, run kafsck collect on its dataDir and dataLogDir.")
	}
	addTo(&list, steps.AddInput, "run kafsck on the bundles", nil, "Put the bundles of all nodes in one folder, and run kafsck on it.")
	return list
}

// BeforeFetch returns the step for a file that sudo has had another user write, so that its caller cannot read it. The
// copy replaces no file.
func BeforeFetch(file string, writer int) (list steps.List) {
	s := addTo(&list, steps.Manual, "copy the bundle", nil, "Only the user that wrote the bundle can read it. Make a copy in your home directory, and use that.")
	read := visible.Command("sudo", "-u", "#"+strconv.Itoa(writer), "cat", file)
	s.Command = "(umask 077 && set -C && " + read + " > ~/" + visible.Word(path.Base(file)) + ")"
	return list
}

// BeforePlan returns the steps that collect the batches that a plan needs and the bundles lack. again is the command
// that retries the planning, and flags are its own.
func BeforePlan(need *assemble.NeedDetail, again string, flags ...string) (list steps.List) {
	fetch := &task.Supplement{Ranges: map[int32][]task.Range{}}
	for _, c := range need.Collections {
		s := addTo(&list, steps.AddInput, moreTitle, verdict.BrokerRefs(c.Node...), "On the node of %s, make the folder that --out names, and collect what the plan needs. Put the new bundle beside that one.", c.Bundle)
		s.Command, s.OnBroker = visible.Command(c.Command...), true
		for _, id := range c.Node {
			s.Task = fetch
			for _, x := range c.Ranges {
				fetch.Ranges[id] = append(fetch.Ranges[id], task.Range{Partition: x.Partition, From: x.From, To: x.To, Detail: int64(x.Detail)})
			}
		}
	}
	s := addTo(&list, steps.Plan, "plan the repair", nil, "Plan again.")
	s.Command, s.Continues = again, true
	s.Task = &task.Run{Verb: task.Plan, Flags: flags}
	return list
}
