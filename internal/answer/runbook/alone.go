package runbook

import (
	"slices"

	"kafsck/check"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/starts"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/decision"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/steps"
	"kafsck/repair"
)

// unavailablePartitions lists the partitions without a leader.
const unavailablePartitions = "kafka-topics.sh --bootstrap-server " + kafkacmd.Broker + " --describe --unavailable-partitions"

// rejoinsAlone reports whether the inputs are one broker of a cluster, and no log needs the files of the others before a start.
func (r *runbook) rejoinsAlone() bool {
	c := r.Case
	oneOfSeveral := c.LacksReplicas() && len(c.Seen.Brokers) == 1 && c.Seen.Brokers[0].Known
	needsNewRound := r.Metadata.Absent && r.Folder.isOnDisk() // a folder takes no further PATH
	widerIncident := r.Stopped || r.predatesRepair() || needsNewRound
	return oneOfSeveral && !widerIncident && r.isOpen(starts.OneDisk)
}

// showsDanger reports whether the inputs show more than files that a plan repairs.
func (r *runbook) showsDanger() bool {
	c := r.Case
	return c.Missing().Partitions+c.Seen.Unclean+len(r.restart.Blocking)+len(r.Dead) > 0 || c.Extension.Needed
}

// standsAlone reports whether the inputs are one node or one copy, whose repair depends on no other.
func (r *runbook) standsAlone() bool {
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
func (r *runbook) takesOneCommand() bool { return r.hasPlainDirectories() && r.standsAlone() }

func (r *runbook) hasPlainDirectories() bool {
	inIncident := r.Folder.isOnDisk() || len(r.Flags()) > 0
	needsFlags := r.restart.Plan.Records || r.Unfiltered != ""
	return len(r.Bundles) == 0 && !inIncident && !needsFlags
}

func (r *runbook) repairByOneCommand(more ...incident.BrokerRef) {
	brokers := verdict.Union(r.repaired(), more...)
	s := r.add(steps.Plan, "plan the repair", brokers, "Repair the files in place. This shows the plan, and asks before it changes anything.")
	if r.Case.Seen.WithoutMetadata && r.restart.Plan.Damaged && !r.Metadata.Journal {
		s.Text = "If other brokers have replicas, add their directories first, because they may have the damaged records. Otherwise repair the files in place. This asks before it changes anything."
	}
	s.Command = r.Again("repair")
	s.Continues = true
	plan := r.Again("repair", "plan", "--out", r.Out(planFile))
	if !RepairsInPlace {
		s.Text = "Plan a patch for the original. On Windows, a repair in place needs WSL."
		s.Command = plan
	} else if !r.Metadata.LoneCopy {
		s.Instead = []steps.Alternative{{Text: "Or, if these are copies, plan a patch for the original:", Command: plan}}
	}
	r.add(steps.Repair, "apply the plan", brokers, "Apply the plan as that command says.")
}

// repairAlone ends the list with the steps that one broker can take on its own machine.
func (r *runbook) repairAlone() (ends bool) {
	switch {
	case r.repairOwnMetadata():
		return true
	case r.hasPlainDirectories() && r.holdForMissing():
		return true
	case r.Metadata.OnlyNode:
		return r.repairOnlyNode()
	case !r.rejoinsAlone() || r.planNeedsOthers() || r.Case.Disks.StopsBroker():
		return false
	}
	b := r.Case.Seen.Brokers[0]
	needsRefetch := len(r.ownLogs(decision.Refetch)) > 0 && !r.Metadata.Absent
	isSick := r.needsOwnRepair() || needsRefetch || r.Planned.hasWork()
	awaitsStart := len(r.repairedBefore())+len(r.restart.Failed)+len(r.Down) > 0
	wasDown := r.Nodes.IsStopped(b) || awaitsStart
	isRunning := r.Nodes.IsProvedRunning(b) || r.Nodes.HasProcess(b)
	// Whoever looks at a loss, or at a part of a broker, needs more inputs and not a start.
	showsLoss := r.Case.Truncated > 0 || r.Case.Seen.Unclean+len(r.restart.ToSave) > 0 || len(r.Case.Events()) > 0
	isPartial := r.Metadata.OneDisk.IsPartial || r.Metadata.Absent
	needsInputs := (showsLoss && !wasDown) || (isPartial && !awaitsStart)
	isAnalysis := isRunning || needsInputs
	if isAnalysis && !isSick {
		return isRunning && !showsLoss && r.hasRejoined()
	}
	r.toStart = r.Case.Seen.Brokers
	r.Wait = verdict.Wait{}
	r.isOnOneMachine = true
	if isRunning {
		r.stopForOwnDamage(b)
	}
	switch {
	case r.Planned == nil && r.needsOwnRepair() && r.hasPlainDirectoriesOf(b):
		r.repairByOneCommand(b)
	case (r.Planned != nil || r.needsOwnRepair()) && r.repairInPlace():
	case needsRefetch && isPartial:
		r.add(steps.AddInput, "add the other log directories", r.toStart, "Run this again on all log directories of %s, because one fault often damages several logs.", b.Label())
	default:
		r.adviseOnRest(r.restart.Unrepaired)
		r.rejoin()
	}
	return true
}

// hasRejoined reports whether this is the verdict after a start that has truncated nothing, so that no step is left.
func (r *runbook) hasRejoined() bool {
	if r.Verb != "" || r.Case.Status() != 0 {
		return false
	}
	last := r.Metadata.OneDisk.LastStart()
	return last.Intact > 0 && last.Truncated == 0
}

// hasPlainDirectoriesOf is hasPlainDirectories, but allows the statement that this broker is down.
func (r *runbook) hasPlainDirectoriesOf(b incident.BrokerRef) bool {
	other := *r
	other.Down = lists.Without(r.Down, b.Is)
	return other.hasPlainDirectories()
}

// planNeedsOthers reports whether the plan of this run drops records, or rests on a choice.
func (r *runbook) planNeedsOthers() bool {
	return r.Planned != nil && len(r.Planned.Plan.Unconfirmed())+len(r.mayHaveDropped()) > 0
}

// adviseOnRest adds the advice for the findings that neither a repair, a refetch nor the start corrects.
func (r *runbook) adviseOnRest(unrepaired []finding.Finding) {
	rest := lists.Without(unrepaired, func(f finding.Finding) bool {
		isMissing := f.Code == finding.OldestSegmentRemoved || f.Code == finding.IndexOrphan
		isOfEarlierStart := f.Code == finding.TruncatedAtStart || f.Code == finding.PrestartFileStays
		return isMissing || isOfEarlierStart || check.Has(f.Code, check.ShortLog|check.Gap|check.Undecoded)
	})
	switch {
	case len(rest) == 1 && r.Verb != "check":
		r.byHand(&rest[0])
	case len(rest) > 0:
		r.inspect("check", "See what to do about the findings that no plan repairs.")
	}
}

// repairOnlyNode ends the list with the repair or the start of a cluster's only node, if its logs are damaged. The backup of
// the repair keeps every byte, and no other copy exists.
func (r *runbook) repairOnlyNode() (ends bool) {
	brokers := r.Case.Seen.Brokers
	isDamaged := slices.ContainsFunc(r.restart.OwnLogs, func(x verdict.OwnLog) bool { return x.AtStart != incident.FindsIntact })
	if !isDamaged || len(brokers) != 1 || r.Planned != nil {
		return false
	}
	isPlain := r.hasPlainDirectoriesOf(brokers[0]) && !r.FolderExists && r.Case.Closing == nil
	isHeldUp := r.Nodes.IsProvedRunning(brokers[0]) || r.Case.Disks.StopsBroker()
	if !isPlain || isHeldUp || !r.isOpen(starts.OnlyNode) {
		return false
	}
	r.toStart = brokers
	r.Wait = verdict.Wait{}
	r.isOnOneMachine = true
	if r.needsOwnRepair() {
		r.repairByOneCommand(brokers...)
	} else {
		r.startOnlyNode()
	}
	return true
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
func (r *runbook) hasNoBroker() bool {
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
func (r *runbook) nodes(list []incident.BrokerRef) string {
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
	if !r.repairInPlace() {
		r.correctByHand()
		r.addStart(nil, "Start Graylog.")
	}
	return r.list
}
