// Package runbook says what to do next. It turns the state of a cluster into the steps of the incident's current phase,
// and names those of the later ones; see phases.go. Every verb, the report and the browser show that list. No other
// package tells the reader to start or stop a broker.
//
// A start is listed only if the models of the controller and of truncation show that it loses none of the records in
// the inputs. Otherwise the list ends with the step that resolves the uncertainty. A start is judged only on the disks
// as they are, so a list with a repair ends with the verdict on its result.
//
// After a restore, one broker that is stopped for a repair does not undo the later phases. A verb without a verdict on the
// cluster, such as usage or salvage, leads to one with --down. Without a folder on disk, --saved, --applied and --before fill
// one in memory. That keeps no records, so the export then comes before the start.
package runbook

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/incident"
	"kafsck/incident/activity"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/nodes"
	"kafsck/verdict/starts"
)

// Commands writes the command lines of steps.
type Commands struct {
	// Again returns the command that runs a verb on the same inputs. The extra words go before the PATHs.
	Again func(verb string, extra ...string) string
	// Out returns a path for a new file, outside the inputs.
	Out func(name string) string
	// Unfiltered is the command that judges all partitions. It is set if this run judged only some of them.
	Unfiltered string
	// Paths are the inputs as they were typed. Before are the paths of each earlier evidence that the closing check has read.
	Paths  []string
	Before [][]string
	// NewFolder is the name for the incident's folder, or "" if these inputs cannot be kept in one. FolderExists is set
	// if it is that of an open incident of this cluster.
	NewFolder    string
	FolderExists bool
	Progress
	// Accepts reports whether the operator has given up the missing records of a topic. It may be nil.
	Accepts func(topic string) bool
	// These say which flags were given.
	ServerLogs, ReleaseNamed bool
	// CommandConfig is the file with the client properties for Kafka's tools, or "".
	CommandConfig string
	Online        Online
	// Bundles are the brokers that were given as bundles.
	Bundles []verdict.BundledBroker
	// Unsure are the brokers of which neither the files, nor the lock, nor the operator show whether they run.
	Unsure []model.BrokerRef
	// LacksPartitions is set if some partition that had records is on none of the disks among the inputs.
	LacksPartitions bool
	// WithoutDirectory names those partitions, and UnreadPaths the inputs that could not be read.
	WithoutDirectory, UnreadPaths []string
	// IsDenied is set if the permissions of one of those inputs were the cause.
	IsDenied bool
	// NowMs is the present time, or 0.
	NowMs int64
	// TryPlan, unless nil, plans the repair of some partitions without writing it. It returns nil if it cannot.
	TryPlan func(partitions []string) *plan.Plan
	// HasEmptyFolder is set if one of those inputs looks like an empty log directory.
	HasEmptyFolder bool
	LostFound      LostFound
	// Nodes says who was running.
	Nodes nodes.Table
	// Unfinished are the interrupted repairs among the inputs.
	Unfinished []Unfinished
}

// State is what is known of the cluster, and how far the operator has come.
type State struct {
	Case *verdict.Case
	Commands
	Metadata verdict.Metadata
	// Wait is Case.Advice.Wait without the brokers that are proved to have been running.
	Wait      verdict.Wait
	HotCopies []model.HotCopy
	// Verb is the verb that is running. The steps never suggest running it again for details.
	Verb string
	// IsForReport is set if the report shows these steps. They are those of the verdict, whose Verb is "".
	IsForReport bool

	// SavedInPart is set if this run has made an export, and could not write some lost records.
	SavedInPart bool
	// Uncollected names the brokers whose bundles lacked records of that export.
	Uncollected []string
	// Undetermined names the partitions that it has left out because they have no leader.
	Undetermined []string
	// Planned is the repair plan, if this run has made one.
	Planned *Planned
	// Elections are the predictions for each possible leader, if this run has made them.
	Elections *Elections
	// Resets are the resets of consumer groups; see ForGroups.
	Resets steps.List

	// isForRepair is set if kafsck repair PATH prints the steps of the verdict.
	isForRepair bool
}

// StateOf returns the state of open inputs, given the verdict on them.
func StateOf(inc *incident.Incident, c *verdict.Case, commands Commands) State {
	controller := slices.ContainsFunc(inc.Clusters, func(cl *model.Cluster) bool { return slices.ContainsFunc(cl.Brokers, cl.IsDedicatedController) })
	if commands.Out == nil {
		commands.Out = func(name string) string { return name }
	}
	if commands.Nodes == nil {
		commands.Nodes = nodes.Of(inc)
	}
	return State{Case: c, Commands: commands, Metadata: verdict.MetadataOf(inc.Clusters), Wait: c.Advice.Wait.Given(inc.HotCopies, controller), HotCopies: inc.HotCopies}
}

// runbook is one list of steps, while it is built.
type runbook struct {
	*facts
	list steps.List
	// lacksEvidence is set if the first phase has asked for inputs without ending the list.
	lacksEvidence bool
	// staysTorn is set if the request for better copies has been put off until the other work is done.
	staysTorn bool
	// route is the one on which the gate has opened.
	route starts.Route
	// unremoved are the obstacles that a first attempt at this list has left. They keep the gate shut.
	unremoved starts.Obstacles
	// isOnOneMachine is set if the steps concern one broker, and keep what is in danger on its machine.
	isOnOneMachine bool
	// namesAside is set once a step has explained that placeholder.
	namesAside bool
	// newExport is the file that a step of the list exports to, or "".
	newExport string
	// exportsLater is set if the export follows the start, and exportsKept if it is now due.
	exportsLater, exportsKept bool
	// leftToRestore is set if one kafsck-restore on the folder takes the place of the aborts and the planned resets.
	leftToRestore bool
	// undo are the steps that remove the temporary settings of earlier ones.
	undo steps.List
	// onlyQuorum is set if the list ends with the restore of the quorum, which puts no record in danger.
	onlyQuorum bool
	// wait begins as State.Wait. A stage can learn of further brokers that may be down, or that no other disk is needed.
	wait verdict.Wait
	// isLeftToVerdict is set if the list ends with the verdict, before any step that can destroy a record.
	isLeftToVerdict bool
	// toStart are the brokers that are down or have to be.
	toStart []model.BrokerRef
}

func newRunbook(s State) *runbook { return &runbook{facts: newFacts(s), wait: s.Wait} }

// downOrRepaired returns the brokers that are down, or have to be for a repair. A dead one is left to replaceDead, even if
// an earlier plan names it.
func (r *runbook) downOrRepaired() []model.BrokerRef {
	// No partition waits for a broker whose replicas have all moved, but the statement on it holds until it has started.
	statedDown := r.Nodes.Where(func(n nodes.Node) bool { return n.HasReplicas && n.State == activity.Down && n.Broker.In(r.Down) })
	brokers := verdict.Union(r.Nodes.Stopped(), slices.Concat(r.repaired(), r.repairedBefore(), statedDown)...)
	if r.Folder.IsStillDown && len(r.Nodes.Stopped()) == 0 { // the folder waits for such a broker too
		brokers = verdict.Union(brokers, r.Nodes.OutOfService()...)
	}
	return lists.Without(r.withoutRunning(brokers), func(b model.BrokerRef) bool { return r.isDead(b.ID) })
}

// withoutRunning leaves out the brokers that have a process, unless a step stops it.
func (r *runbook) withoutRunning(brokers []model.BrokerRef) []model.BrokerRef {
	stopped := r.list.Brokers(steps.Stop)
	return lists.Without(brokers, func(b model.BrokerRef) bool { return r.Nodes.HasProcess(b) && !slices.Contains(stopped, b.ID) })
}

func (r *runbook) staysUp(b model.BrokerRef) bool { return !slices.Contains(r.toStart, b) }

func asksForFiles(s steps.Step) bool {
	return s.Kind == steps.AddInput && s.Command == "" && !s.Question
}

// isIncident reports whether anything is wrong. Brokers that are merely stopped need no steps, unless Kafka may elect one
// that would start empty.
func (r *runbook) isIncident() bool {
	c := r.Case
	hasFault := c.Class() > verdict.Warning || c.Extension.Needed || r.lacksMetadata()
	hasBegun := len(r.restart.Dead)+len(r.Applied)+len(r.repairedBefore()) > 0 || r.restores() || r.waitsForStart()
	hasWork := r.needsPlan() || r.electsBest() || r.deletedWhileDown()
	startsEmpty := len(r.Metadata.EmptyDisks)+len(r.restart.NoDirectory) > 0 || r.restart.StartsEmpty
	hasFault = hasFault || r.Metadata.Quorum.Outage != nil || startsEmpty
	return hasFault || hasBegun || hasWork
}

// keepStopped returns the first steps. They name the brokers that must wait for an earlier step.
func (r *runbook) keepStopped(ended bool) (list steps.List) {
	if r.isOnOneMachine && (r.onlyStarts() || r.list.Has(steps.Stop)) {
		return nil
	}
	isRunning := func(b model.BrokerRef) bool { return r.Nodes.HasProcess(b) || slices.Contains(r.Running, b.ID) }
	brokers := lists.Without(verdict.Union(r.toStart, slices.Concat(r.wait.KeepStopped, r.wait.Holders)...), isRunning)
	firstStart := slices.IndexFunc(r.list, func(s steps.Step) bool { return s.Kind == steps.Start })
	hasNothingToWaitFor := firstStart < 0 && !ended && !r.list.Has(steps.Plan, steps.Save)
	if firstStart == 0 || hasNothingToWaitFor {
		brokers = nil
	}
	unsure := r.wait.MayBeDown
	if r.Case.LacksReplicas() && !r.Metadata.LoneCopy {
		unsure = lists.Without(r.Case.Seen.Brokers, r.Nodes.SeemsToServe)
	}
	unsure = lists.Without(unsure, func(b model.BrokerRef) bool { return slices.Contains(brokers, b) })
	if len(brokers) > 0 {
		s := addTo(&list, steps.KeepStopped, "keep stopped", brokers, "Keep %s stopped %s.", r.nodes(brokers), words.If(r.list.Has(steps.Start, steps.Repair), "until a step says otherwise", "for now"))
		s.Nodes = r.nodes(brokers)
		s.StartCost = r.startCost()
		s.Why = r.whyStopped(brokers)
		s.Doubt = r.missingDirectories()
	}
	if n := len(unsure); n > 0 {
		addTo(&list, steps.KeepStopped, "keep stopped", unsure, "If %s stopped.", narrate.Brokers(unsure)+words.Plural(n, " is down, keep it", " are down, keep them")).IfDown = true
	} else if assumed := r.assumedRunning(); len(assumed) > 0 {
		s := addTo(&list, steps.KeepStopped, "keep stopped", assumed, "These steps assume that %s running, which the files do not show. If not, start none yet.",
			narrate.Brokers(assumed)+words.Plural(len(assumed), " is", " are"))
		s.IfDown = true
		s.Instead = r.ifDown(assumed)
	}
	return list
}

// onlyStarts reports whether the steps for one node lead to a start that needs no warning.
func (r *runbook) onlyStarts() bool {
	changesFiles := slices.ContainsFunc(r.list, func(s steps.Step) bool { return (s.Kind == steps.Manual || s.Kind == steps.Format) && !s.Optional })
	return r.list.Has(steps.Start) && !changesFiles && len(r.lastInSync()) == 0
}

// assumedRunning returns the brokers that the first list of an incident leaves running, although their state is unknown
// and no folder asks for it. Intact copies of all brokers give no reason to suspect that more of them are down.
func (r *runbook) assumedRunning() []model.BrokerRef {
	x := r.restart
	isSuspect := len(x.Dead)+len(r.HotCopies)+len(x.Damaged)+x.UnrepairedCount > 0
	hasBegun := r.Folder.isOnDisk() || r.list.Has(steps.Keep) || len(r.Exports)+len(r.plans()) > 0
	if !r.mustAskWhoRuns() || !isSuspect || hasBegun {
		return nil
	}
	return lists.Filter(r.Unsure, r.staysUp)
}

// Warning returns the "DO NOT START" or "DO NOT STOP" warning for the first line of a verdict, and the brokers that it applies to. word
// is empty if there is no warning.
func Warning(list steps.List) (word, brokers string) {
	if len(list) > 0 && list[0].Kind == steps.KeepRunning && list[0].Why != "" {
		return doNotStop, narrate.Brokers(verdict.BrokerRefs(list[0].Brokers...)) + " yet: " + list[0].Why
	}
	keepsStopped := len(list) > 0 && list[0].Kind == steps.KeepStopped
	if !keepsStopped || len(list[0].Brokers) == 0 || list[0].IfDown {
		return "", ""
	}
	who := cmp.Or(list[0].Nodes, narrate.Brokers(verdict.BrokerRefs(list[0].Brokers...)))
	if isCuredByStart(list) {
		return "KEEP THE EVIDENCE", "first, and then start " + who
	}
	return doNotStart, who + " yet" + words.Prefixed(": ", list[0].Why)
}

const doNotStart = "DO NOT START"

// ForbidsStart reports whether the Warning of a list is DO NOT START.
func ForbidsStart(list steps.List) bool {
	word, _ := Warning(list)
	return word == doNotStart
}

// isCuredByStart reports whether only the keeping comes before one start, which is predicted to lose nothing.
func isCuredByStart(list steps.List) bool {
	rest := list[max(list.Next(), 0):]
	if len(rest) < 2 || rest[0].Kind != steps.Keep || rest[1].Kind != steps.Start {
		return false
	}
	return !rest[2:].Has(steps.Save, steps.Restore, steps.Start, steps.Elect)
}

// add appends a step, and returns it so that the caller can complete it.
func (r *runbook) add(kind steps.Kind, title string, brokers []model.BrokerRef, format string, args ...any) *steps.Step {
	return addTo(&r.list, kind, title, brokers, format, args...)
}

func addTo(list *steps.List, kind steps.Kind, title string, brokers []model.BrokerRef, format string, args ...any) *steps.Step {
	if kind == steps.Start {
		panic("runbook: only addStart makes a start step")
	}
	s := appendStep(list, kind, title, brokers, fmt.Sprintf(format, args...))
	if kind == steps.Clients { // the closing check does not need them
		s.Task = &task.Notice{Lasting: true}
	}
	return s
}

func appendStep(list *steps.List, kind steps.Kind, title string, brokers []model.BrokerRef, text string) *steps.Step {
	*list = append(*list, steps.Step{Kind: kind, Title: title, Brokers: ids(brokers), Text: text})
	return &(*list)[len(*list)-1]
}

// ids returns the ids of the brokers that have one.
func ids(brokers []model.BrokerRef) []int32 {
	list := []int32{}
	for _, b := range brokers {
		if b.Known && !slices.Contains(list, b.ID) {
			list = append(list, b.ID)
		}
	}
	return list
}

// ToVerdict returns a step that runs the full verdict. It is for a verb that has found a problem, but has not examined
// enough to say what to do.
func ToVerdict(c Commands) steps.List {
	s := Inspect("Get the verdict, which ends with the steps.", cmp.Or(c.Unfiltered, c.Again("")))
	s.Continues = true
	s.Task = verdictTask()
	return steps.List{s}
}

// Inspect returns a step that only shows information. Verbs use it to add steps of their own.
func Inspect(text, command string) steps.Step {
	return steps.Step{Kind: steps.Inspect, Brokers: []int32{}, Title: "look at the details", Text: text, Command: command}
}
