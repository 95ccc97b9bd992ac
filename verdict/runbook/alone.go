package runbook

import (
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/needs"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/starts"
)

// needsNoFolder reports whether the steps change no segment of such a node, or keep what they change on its machine.
func (r *runbook) needsNoFolder() bool {
	planChangesLogs := r.Planned != nil && slices.ContainsFunc(r.Planned.Plan.Actions, func(a plan.Action) bool { return a.ChangesLogs() })
	changesLogs := r.restart.Plan.Logs || planChangesLogs
	isHarmless := r.standsAlone() && !changesLogs && !r.list.Has(steps.Save, steps.Restore, steps.Close)
	return isHarmless || r.isOnOneMachine
}

func (r *runbook) repairByOneCommand(more ...model.BrokerRef) {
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
	s.GoOn(r.skipWarning())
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
	if r.Nodes.Runs(b) {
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
		r.keepProofOfLoss("Keep")
		r.addStart(r.toStart, "Start %s.", r.nodes(r.toStart))
		r.restore()
		return
	}
	lostRecords := r.Case.Missing().Partitions > 0
	lacksRecords := slices.ContainsFunc(r.restart.OwnLogs, func(x verdict.OwnLog) bool { return x.AtStart == model.KeepsHole || x.EndsEarly() })
	const unlessPutBack = "If a backup has what is missing, put it back and run this again. Otherwise "
	hasOfferedBackup := r.keepProofOfLoss(unlessPutBack + "keep")
	r.addStart(r.toStart, "%s %s.", words.If((lostRecords || lacksRecords) && !hasOfferedBackup, unlessPutBack+"start", "Start"), r.nodes(r.toStart))
	r.adviseAfterLoss(lostRecords)
	if r.isDownAfterCrash() && !lostRecords {
		r.recordOwnCrash()
	}
}

// keepProofOfLoss adds kafsck prestart if the start lowers a high watermark, and reports whether it does. The backup of a
// repair keeps those that it has lowered.
func (r *runbook) keepProofOfLoss(opening string) bool {
	isLowered := func(name string) bool {
		return r.Planned != nil && slices.ContainsFunc(r.Planned.Plan.Actions, func(a plan.Action) bool {
			keepsProof := a.Committed != nil || a.HasEffect(plan.ProofRemoved)
			return a.Partition == name && keepsProof && a.Carried()
		})
	}
	if !slices.ContainsFunc(r.restart.OwnLogs, func(x verdict.OwnLog) bool { return x.IsShort && !isLowered(x.Name) }) {
		return false
	}
	s := r.add(steps.Keep, "keep the proof of the loss", r.toStart, "%s the proof of the loss, which the start overwrites.", opening)
	s.GoOn(r.explainOwnDirs())
	s.Command = OnPaths(r.ownDirs()...)("prestart")
	s.OnBroker = true
	return true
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

// HasRejoined reports whether this is the verdict on a running broker whose start has truncated nothing, so that no step is left.
func HasRejoined(s State) bool { return newRunbook(s).hasRejoined() }

// adviseOnRest adds the advice for the findings that need nothing before the start, and that it does not correct.
func (r *runbook) adviseOnRest() {
	rest := lists.Filter(r.restart.Unrepaired, func(f finding.Finding) bool {
		isOfEarlierStart := f.Code == finding.TruncatedAtStart || f.Code == finding.PrestartFileStays
		isCovered := isOfEarlierStart || f.Code == finding.MetadataStale // the conditions ask the cluster instead
		awaitsStart := f.Code == finding.VoterDirectoryMismatch && r.isStopped(&f)
		isCovered = isCovered || awaitsStart
		return needs.Of(&f) == needs.None && !isCovered && !check.Has(f.Code, check.Undecoded)
	})
	r.retryFailedPartitions()
	first := len(r.list)
	switch {
	case len(rest) == 1 && r.Verb != "check":
		r.byHand(&rest[0])
	case len(rest) > 0:
		r.inspect("check", "See what to do about the findings that no step repairs.")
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
func (r *facts) nodes(list []model.BrokerRef) string {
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
