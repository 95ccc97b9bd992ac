package runbook

import (
	"slices"

	"kafsck/check"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/admin/needs"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/starts"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/decision"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/words"
	"kafsck/repair"
)

// isOneDisk reports whether the inputs are one broker of several, and nothing shows that the incident concerns the others.
func (r *facts) isOneDisk() bool {
	c := r.Case
	hasOthers := c.LacksReplicas() || r.hasAnswer()
	oneOfSeveral := hasOthers && len(c.Seen.Brokers) == 1 && c.Seen.Brokers[0].Known
	needsNewRound := r.Metadata.Absent && r.Folder.isOnDisk() // a folder takes no further PATH
	widerIncident := r.Stopped || r.predatesRepair() || needsNewRound
	return oneOfSeveral && !widerIncident
}

// ownRoute returns the route on which the one node among the inputs may start without the files of any other.
func (r *facts) ownRoute() starts.Route {
	isController := len(r.Case.Seen.Brokers) == 0 && len(r.Metadata.Controllers) > 0
	switch {
	case r.Metadata.OnlyNode || r.Metadata.Journal || isController:
		return starts.OnlyNode
	case r.isOneDisk():
		return starts.OneDisk
	}
	return starts.NoRoute
}

// staysOnMachine reports whether that node's own machine can remove all obstacles that its route leaves.
func (r *facts) staysOnMachine() bool {
	route := r.ownRoute()
	left := r.obstacles().After(route).Without(decision.Finding, decision.Repair, decision.OtherDisks, decision.OwnMetadata)
	left = left.Without(decision.LastCopy, decision.Unmet, decision.RunsElsewhere, decision.NoIntactLeader)
	if r.inPlace != nil { // a filtered verdict is an analysis
		left = left.Without(decision.Filtered)
	}
	return route != starts.NoRoute && len(left) == 0
}

// rejoinsAlone reports whether the inputs are one broker of a cluster, and no log needs the files of the others before a start.
func (r *facts) rejoinsAlone() bool { return r.ownRoute() == starts.OneDisk && r.staysOnMachine() }

// showsDanger reports whether the inputs show more than files that a plan repairs.
func (r *facts) showsDanger() bool {
	c := r.Case
	return c.Missing().Partitions+c.Seen.Unclean+len(r.restart.Blocking)+len(r.Dead) > 0 || c.Extension.Needed
}

// standsAlone reports whether the inputs are one node or one copy, whose repair depends on no other.
func (r *facts) standsAlone() bool {
	oneController := len(r.Case.Seen.Brokers) == 0 && len(r.Metadata.Controllers) == 1
	unreplicated := (r.Metadata.OnlyNode || oneController) && !r.showsDanger()
	return r.rejoinsAlone() || r.hasNoBroker() || unreplicated
}

// needsNoFolder reports whether the steps change no segment of such a node, or keep what they change on its machine.
func (r *runbook) needsNoFolder() bool {
	planChangesLogs := r.Planned != nil && slices.ContainsFunc(r.Planned.Plan.Actions, func(a repair.Action) bool { return a.ChangesLogs() })
	changesLogs := r.restart.Plan.Logs || planChangesLogs
	isHarmless := r.standsAlone() && !changesLogs && !r.list.Has(steps.Save, steps.Restore, steps.Close)
	return isHarmless || r.isOnOneMachine
}

// takesOneCommand reports whether kafsck repair PATH can take the place of a plan file. It knows nothing of an
// incident's progress, and needs the directories themselves.
func (r *facts) takesOneCommand() bool { return r.hasPlainDirectories() && r.standsAlone() }

func (r *facts) hasPlainDirectories() bool {
	inIncident := r.Folder.isOnDisk() || len(r.Flags()) > 0
	needsFlags := r.restart.Plan.Records || r.Unfiltered != ""
	return len(r.Bundles) == 0 && !inIncident && !needsFlags
}

func (r *runbook) repairByOneCommand(more ...incident.BrokerRef) {
	brokers := verdict.Union(r.repaired(), more...)
	s := r.add(steps.Plan, "plan the repair", brokers, "Repair the files in place.")
	if r.Case.Seen.WithoutMetadata && r.restart.Plan.Damaged && !r.Metadata.Journal {
		s.Text = "If other brokers have replicas, add their directories first, because they may have the damaged records. Otherwise repair the files in place."
	}
	s.Command = r.Again("repair")
	s.Continues = true
	plan := r.Again("repair", "plan", "--out", r.Out(planFile))
	if !RepairsInPlace {
		s.Text = "Plan a patch for the original. On Windows, a repair in place needs WSL."
		s.Command = plan
	} else {
		s.GoOn("It shows the plan, and asks before it changes anything.")
	}
	if RepairsInPlace && !r.Metadata.LoneCopy {
		s.Instead = []steps.Alternative{{Text: "Or, if these are copies, plan a patch for the original:", Command: plan}}
	}
	r.add(steps.Repair, "apply the plan", brokers, "Apply the plan as that command says.")
}

// repairAlone ends the list with the steps that one broker can take on its own machine.
func (r *runbook) repairAlone() (ends bool) {
	if r.repairOwnMetadata() || (r.hasPlainDirectories() && r.holdForMissing()) {
		return true
	}
	if len(r.Case.Seen.Brokers) != 1 || !r.staysOnMachine() || r.planNeedsOthers() {
		return false
	}
	b := r.Case.Seen.Brokers[0]
	if !r.needsWayBack(b) {
		return r.hasRejoined()
	}
	r.toStart = r.Case.Seen.Brokers
	r.wait = verdict.Wait{}
	r.isOnOneMachine = true
	if r.isRunning(b) {
		if r.holdStop() {
			return true
		}
		r.stopForOwnDamage(b)
	}
	switch {
	case r.correctFinding(decision.Finding), r.holdForCluster():
	case r.repairsWithCluster(b):
		r.repairWithCluster(b)
	case r.Planned == nil && r.obstacles().Has(decision.Repair) && r.hasPlainDirectoriesOf(b):
		r.repairByOneCommand(b)
	case r.appliesPlan() && r.repairInPlace():
	default:
		r.startOwn()
	}
	return true
}

// needsWayBack reports whether the one broker among the inputs gets the steps to its start. Otherwise the run is an analysis.
func (r *facts) needsWayBack(b incident.BrokerRef) bool {
	if r.Metadata.OnlyNode { // the backup of a repair keeps every byte, and no other copy exists
		isDamaged := slices.ContainsFunc(r.restart.OwnLogs, func(x verdict.OwnLog) bool { return x.AtStart != incident.FindsIntact })
		isPlain := r.hasPlainDirectoriesOf(b) && !r.FolderExists && r.Case.Closing == nil
		isIdle := !r.Nodes.IsProvedRunning(b) && !r.Planned.hasWork()
		isSimple := isPlain && (r.obstacles().Has(decision.Repair) || !r.mayLackMarker()) // only the closing check finds such a transaction
		return isDamaged && isSimple && isIdle
	}
	awaitsStart := len(r.repairedBefore())+len(r.restart.Failed)+len(r.Down) > 0 || r.hasAnswer()
	if r.obstacles().Has(decision.OwnMetadata) && !r.Metadata.OneDisk.IsEntire && !awaitsStart {
		return r.appliesPlan() // such a copy may simply have left the metadata out
	}
	asksForMetadata := r.obstacles().Has(decision.OwnMetadata) && !r.Metadata.OneDisk.IsPartial
	// Whoever looks at a loss, or at a part of a broker, needs more inputs and not a start.
	needsInputs := (r.showsLoss() && !r.Nodes.IsStopped(b)) || r.Metadata.OneDisk.IsPartial
	isWanted := awaitsStart || asksForMetadata || !needsInputs
	return r.isSick() || (isWanted && !r.isRunning(b))
}

// isSick reports whether the files of that broker need more than a start.
func (r *facts) isSick() bool {
	hasOfflineDir := len(r.Case.Asked.Offline) > 0
	return r.appliesPlan() || hasOfflineDir || r.obstacles().Has(decision.Finding, decision.Refetch, decision.MetadataRefetch, decision.NewDisk)
}

func (r *facts) showsLoss() bool {
	return r.Case.Truncated > 0 || r.Case.Seen.Unclean+len(r.restart.ToSave) > 0 || len(r.Case.Events()) > 0
}

// appliesPlan reports whether a plan has to be applied. One that is only shown does not, if the start or a refetch does its work.
func (r *facts) appliesPlan() bool {
	isAskedFor := r.Planned.hasWork() && (r.Planned.File != "" || len(r.Planned.Flags) > 0)
	return isAskedFor || r.obstacles().Has(decision.Repair)
}

// startOwn adds the start of a node whose files need no further repair, or asks for the rest of that node.
// The verdict and kafsck repair both end with it, so that they cannot disagree.
func (r *runbook) startOwn() {
	switch route := r.ownRoute(); {
	case r.obstacles().Has(decision.OtherDisks):
		r.add(steps.AddInput, "add the other log directories", r.toStart, "Run this again on all log directories of %s, because one fault often damages several logs.", r.nodes(r.toStart))
	case r.obstacles().Has(decision.OwnMetadata):
		r.askForOwnMetadata()
	case !r.take(route, r.toStart...):
		r.refuseStart(route)
	case r.Metadata.Journal:
		r.addStart(nil, "Start Graylog.")
	case route == starts.OnlyNode:
		r.startOnlyNode()
	default:
		r.adviseOnRest()
		r.rejoin(r.toStart[0])
	}
}

// startOnlyNode adds the start of a node that cannot fetch what it lacks.
func (r *runbook) startOnlyNode() {
	if r.hasUnsaved() {
		r.exportLost()
		return
	}
	if r.restores() {
		r.addStart(r.toStart, "Start %s.", r.nodes(r.toStart))
		r.restore()
		return
	}
	lostRecords := r.Case.Missing().Partitions > 0
	lacksRecords := slices.ContainsFunc(r.restart.OwnLogs, func(x verdict.OwnLog) bool { return x.AtStart == incident.KeepsHole || x.EndsEarly() })
	r.addStart(r.toStart, "%s %s.", words.If(lostRecords || lacksRecords, "If a backup has what is missing, put it back and run this again. Otherwise start", "Start"), r.nodes(r.toStart))
	r.adviseAfterLoss(lostRecords)
}

// adviseAfterLoss adds what follows the start of a log that no replica completes.
func (r *runbook) adviseAfterLoss(lostRecords bool) {
	if lostRecords {
		r.list = append(r.list, Inspect("Before the producers write again, see whether a consumer group is now beyond the end of its log.", OnPaths(r.Paths...)("groups")))
	}
	if len(r.restart.Hanging)+len(r.restart.MayHang) > 0 || (lostRecords && r.mayLackMarker()) {
		r.add(steps.Abort, "end hanging transactions", nil, "If a transaction still hangs, end it with the commands that this prints.").Command = OnPaths(r.Paths...)("txns")
	}
}

func (r *facts) mayLackMarker() bool {
	return slices.ContainsFunc(r.restart.OwnLogs, func(x verdict.OwnLog) bool { return x.MayLackMarker })
}

// HasRejoined reports whether this is the verdict on a running broker whose start has truncated nothing, so that no step is left.
func HasRejoined(s State) bool { return newRunbook(s).hasRejoined() }

func (r *facts) hasRejoined() bool {
	hasNoFault := r.Case.Class() == verdict.OK && r.Case.Status()&verdict.Incomplete == 0
	isIntact := r.Verb == "" && hasNoFault && !r.showsLoss()
	if !isIntact || !r.isOneDisk() || !r.isRunning(r.Case.Seen.Brokers[0]) {
		return false
	}
	last := r.Metadata.OneDisk.LastStart()
	return last.Intact > 0 && last.Truncated == 0
}

func (r *facts) isRunning(b incident.BrokerRef) bool {
	return r.Nodes.IsProvedRunning(b) || r.Nodes.HasProcess(b)
}

// hasPlainDirectoriesOf is hasPlainDirectories, but allows the statement that this broker is down.
func (r *facts) hasPlainDirectoriesOf(b incident.BrokerRef) bool {
	other := *r
	other.Down = lists.Without(r.Down, b.Is)
	return other.hasPlainDirectories()
}

// planNeedsOthers reports whether the plan of this run drops records, or rests on a choice.
func (r *facts) planNeedsOthers() bool {
	return r.Planned != nil && r.appliesPlan() && len(r.Planned.Plan.Unconfirmed())+len(r.mayHaveDropped()) > 0
}

// adviseOnRest adds the advice for the findings that need nothing before the start, and that it does not correct.
func (r *runbook) adviseOnRest() {
	rest := lists.Filter(r.restart.Unrepaired, func(f finding.Finding) bool {
		isOfEarlierStart := f.Code == finding.TruncatedAtStart || f.Code == finding.PrestartFileStays
		isCovered := isOfEarlierStart || f.Code == finding.MetadataStale // the conditions ask the cluster instead
		return needs.Of(&f) == needs.None && !isCovered && !check.Has(f.Code, check.Undecoded)
	})
	first := len(r.list)
	switch {
	case len(rest) == 1 && r.Verb != "check":
		r.byHand(&rest[0])
	case len(rest) > 0:
		r.inspect("check", "See what to do about the findings that no plan repairs.")
	}
	for s := range lists.Pointers(r.list[first:]) {
		s.Optional = true
	}
}

// repairOwnMetadata sends a cluster's only node to kafsck repair if a metadata snapshot blocks its start. Only the plan
// shows whether the node's other files suffice.
func (r *runbook) repairOwnMetadata() (ends bool) {
	blocking := r.restart.Blocking
	bySnapshot := len(blocking) > 0 && check.Has(blocking[0].Code, check.MetadataSnapshot)
	unplanned := r.Planned == nil && r.hasPlainDirectories()
	if !bySnapshot || !r.Metadata.OnlyNode || !unplanned {
		return false
	}
	r.toStart = verdict.BrokerNamed(blocking[0].At.Broker)
	r.repairByOneCommand(r.toStart...)
	return true
}

// repairInPlace is the stage repair for an operator who is on the machine that has the files.
func (r *runbook) repairInPlace() (ends bool) {
	ends = r.repair()
	for i := range r.list {
		if s := &r.list[i]; s.Kind == steps.Repair && len(s.Instead) == 1 {
			patches := s.Command
			s.Text = "Review the plan, and apply it."
			s.Command = s.Instead[0].Command
			s.Instead = []steps.Alternative{{Text: "Or, if these are copies, write a patch for the original:", Command: patches}}
		}
	}
	return ends
}

// hasNoBroker reports whether the inputs need steps that name no broker.
func (r *facts) hasNoBroker() bool {
	damagedCopy := r.Metadata.LoneCopy && (r.needsPlan() || r.restart.UnrepairedCount > 0)
	return (r.Metadata.Journal || damagedCopy) && len(r.Unfinished) == 0
}

// repairWithoutBroker returns all steps for such inputs.
func (r *runbook) repairWithoutBroker() steps.List {
	if r.Metadata.Journal {
		return r.repairJournal()
	}
	if !r.repairInPlace() {
		r.correctByHand()
	}
	return r.list
}

// nodes is narrate.Brokers, but does not call a dedicated controller a broker, or a lone node by its folder's name.
func (r *facts) nodes(list []incident.BrokerRef) string {
	if len(list) > 0 && len(ids(list)) == 0 && len(r.Case.Seen.Brokers) <= 1 {
		return "this node"
	}
	return narrate.Nodes(list, slices.Concat(r.Metadata.Controllers, r.Metadata.AbsentControllers))
}

// repairJournal returns all steps for Graylog's journal, which has no broker and no cluster.
func (r *runbook) repairJournal() steps.List {
	if !r.needsPlan() && r.restart.UnrepairedCount+len(r.Applied) == 0 {
		return nil
	}
	r.add(steps.KeepStopped, "keep stopped", nil, "Stop Graylog, and keep it stopped. Do not delete the journal, which holds the unprocessed messages.")
	if !r.repairInPlace() && !r.correctFinding(decision.Finding) {
		r.correctByHand()
		r.startOwn()
	}
	return r.list
}
