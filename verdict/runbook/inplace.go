package runbook

import (
	"slices"
	"strings"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/starts"
)

// InPlace is a run of kafsck repair PATH, whose plan is State.Planned.
type InPlace struct {
	State
	// Repeat returns the command of this run with further flags.
	Repeat func(flags ...string) string
	// LogDirs are the log directories that this run has found from its PATHs.
	LogDirs []string
	// Rest is the command that checks the entire log directory, if this run has seen only some partitions.
	Rest string
	// OtherDisks counts the log directories of the broker that the metadata know, and that were not given. WithOtherDisks
	// is the command that checks them too.
	OtherDisks     int
	WithOtherDisks string
	// IsStatedDown is set if --down was given. A repair assumes that of any broker that does not hold its lock.
	IsStatedDown bool
	// AssumesRunning is set if there is nothing to repair, and the files could be those of a running node. No start is advised then.
	AssumesRunning bool
	// NamesEpochFiles is set if the PATHs are those files.
	NamesEpochFiles bool
	// WaitsToKeep is set if the operator has not allowed this run to keep the ends of the logs.
	WaitsToKeep bool
	// Done is nil unless actions were applied.
	Done *plan.Done

	facts *facts
}

// JudgeAgain has to follow each change of the plan's actions, of Online and of Done.
func (x *InPlace) JudgeAgain() { x.facts = nil }

func (x *InPlace) newRunbook() *runbook {
	if x.facts == nil {
		x.facts = newFacts(x.State)
		x.facts.inPlace = x
		if x.Done != nil {
			x.facts.restart = withoutRepaired(*x.facts.restart, x.Done)
		}
	}
	return &runbook{facts: x.facts, wait: x.Wait}
}

// MayChange returns whether the segments of a partition may be changed now. They may not if records have to be saved first,
// or if another replica may have those that the plan would give up.
func (x *InPlace) MayChange() func(partition string) bool {
	isAllowed := x.mayChangeLogs()
	withheld := map[string]bool{}
	if r, found := x.loneBroker(); found {
		for _, l := range r.ownLogs(decision.Refetch) {
			withheld[l.Name] = true
		}
		for _, name := range slices.Concat(r.needOtherReplicas(), r.judgement().HeldByMarker()) {
			withheld[name] = true
		}
	}
	r := x.newRunbook()
	return func(partition string) bool {
		// A log that gets its old batches back gives up nothing that a comparison could need, and an only replica has no comparison.
		isHarmless := isAllowed || r.Planned.Plan.TakesFromLeader(partition) || r.isOnlyReplica(partition)
		return (isHarmless && !withheld[partition]) || r.isPlannedRefetch(partition)
	}
}

// Needless returns the actions that will not be carried out, and the partitions whose records are fetched instead. It also
// leaves out a new leader-epoch-checkpoint that would hide the removal of the oldest segments.
func (x *InPlace) Needless() (ids, fetched []string) {
	r, found := x.loneBroker()
	if !found && !r.hasAnswer() {
		return nil, nil
	}
	fetched = starts.Names(r.ownLogs(decision.Refetch))
	awaited := starts.Names(r.ownLogs(decision.Repair))
	costly := r.needOtherReplicas()
	for _, log := range r.restart.OwnLogs {
		isCutByStart := log.AtStart == model.FindsShort && !slices.Contains(awaited, log.Name)
		isWithLeader := log.AtStart >= model.KeepsHole && r.hasAnswer() && r.Case.Asked.Survey.IsLedElsewhere(log.Name)
		if (isCutByStart || isWithLeader) && slices.Contains(costly, log.Name) {
			fetched = lists.AppendNew(fetched, log.Name)
		}
	}
	suspect := starts.Names(r.judgement().MayLackOldest())
	for _, a := range r.Planned.Plan.Actions {
		isNamed := x.NamesEpochFiles && a.Kind == plan.RewriteEpochs
		erasesProof := slices.Contains(suspect, a.Partition) && slices.Equal(a.Findings, []string{string(finding.EpochFileMissing)})
		// Without the cluster's answer, the move is up to the operator, so the log should be able to load.
		staysUseful := a.Kind == plan.Refetch || (a.Kind == plan.RewriteEpochs && !r.hasAnswer())
		isReplaced := slices.Contains(fetched, a.Partition) && !staysUseful
		if !isNamed && (erasesProof || isReplaced) {
			ids = append(ids, a.ID)
		}
	}
	return ids, fetched
}

// loneBroker reports whether the metadata show a broker that rejoins alone.
func (x *InPlace) loneBroker() (r *runbook, found bool) {
	r = x.newRunbook()
	return r, r.rejoinsAlone() && (!r.Case.Seen.WithoutMetadata || r.hasAnswer())
}

func (x *InPlace) mayChangeLogs() bool {
	r := x.newRunbook()
	if r.Planned.Plan.Quorum != nil {
		return true // it changes no partition
	}
	if r.Metadata.OnlyNode || r.hasNoBroker() {
		return true // the backup keeps every byte, and no other copy exists
	}
	if r.Case.LacksReplicas() {
		isNodeIntact := !slices.ContainsFunc(r.obstacles().Of(decision.Finding), func(o starts.Obstacle) bool { return o.Log == nil })
		// Without the metadata, only the operator knows whether there is another replica, and has to confirm a loss.
		return (r.rejoinsAlone() && isNodeIntact) || (r.Case.Seen.WithoutMetadata && !lowersWatermark(r.Planned.Plan))
	}
	dropsNothing := !slices.ContainsFunc(r.Planned.Plan.Actions, func(a plan.Action) bool { return len(a.Loses) > 0 || a.Committed != nil })
	list := slices.DeleteFunc(Steps(x.State), func(s steps.Step) bool { return s.Kind == steps.Keep && dropsNothing })
	next := list.Next()
	return next < 0 || (list[next].Kind == steps.Plan && !r.needsExtension())
}

// ChangesAny reports whether a plan changes the files of one of some nodes.
func ChangesAny(p *plan.Plan, nodes []int32) bool { return lists.ContainsAny(ids(changedBy(p)), nodes) }

// lowersWatermark reports whether a plan erases the evidence of a loss without a confirmation.
func lowersWatermark(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return a.Committed != nil && !a.Confirm })
}

// Steps returns what remains to be done. waiting are the actions that the operator may still allow. Its order differs from that of
// repairAlone, because it also weighs what this run has kept and applied. A start passes the same gate.
func (x *InPlace) Steps(waiting []*plan.Action) steps.List {
	r := x.newRunbook()
	if list := r.forOwnEmptyDisk(); list != nil {
		return list
	}
	if list := saveOpenSegments(x.State); list != nil {
		return list
	}
	if x.AssumesRunning && r.isIncident() {
		return ToVerdict(x.Commands)
	} else if x.AssumesRunning {
		return r.premise()
	}
	r.toStart = verdict.Union(changedBy(r.Planned.Plan), r.Nodes.Stopped()...)
	if len(r.Case.Seen.Brokers) == 1 && !r.Metadata.LoneCopy && !r.Metadata.Journal {
		r.toStart = slices.DeleteFunc(slices.Clone(r.Case.Seen.Brokers), r.Nodes.IsProvedRunning)
	}
	offersOtherRepairs := len(waiting) > 0 && r.Planned.Plan.Quorum == nil
	switch {
	case x.Done == nil && !offersOtherRepairs && r.restoreQuorum(): // only a plan file leads on to the start
	case r.hasAnswer() && r.obstacles().Has(decision.EmptyDisk) && r.settleEmptyDisks():
	case x.Online.Kept.WasTried && r.hasOnlyCopies():
		r.exportLost()
	case len(waiting) == 0 && len(r.judgement().HeldByMarker()) > 0 && r.holdForCluster():
	case onlyUndoDeletions(waiting):
		r.chooseDeletion(waiting, x.Repeat("--yes", "--confirm", kindsOf(waiting)), x.Repeat("--yes", "--confirm", string(plan.KeepDeletion)))
	case len(waiting) > 0 || x.WaitsToKeep:
		x.askToApply(r, waiting)
	case x.Done != nil && x.Done.Plan.Quorum != nil:
		r.checkRestoredQuorum(x.Done.Plan.Quorum)
	case x.Done != nil && slices.ContainsFunc(r.Planned.Plan.Left, awaitsChoice):
		r.list = append(r.list, GoOn(x.Repeat()))
	case len(r.Planned.Plan.SkippedLogs()) > 0:
		r.list = forSkippedLogs(r.Planned.Plan, r.Paths)
	case r.adoptOtherCluster(), x.rebuildFirst(r), r.correctFinding(decision.Finding):
	case r.holdForMissing(), r.Metadata.OnlyNode && r.addOldestSegments():
	case !x.startOwn(r):
		if x.Done == nil && x.Rest == "" && !r.rejoinsAlone() {
			s := x.State
			s.isForRepair = true
			return Steps(s)
		}
		r.list = ToVerdict(x.Commands)
	}
	r.list = append(x.keepStopped(r), r.list...)
	return r.withDecisions(r.secured(afterLostFound(x.State, r.list)))
}

// keepStopped returns the first step. It has a reason if the verdict would still say DO NOT START after this run.
func (x *InPlace) keepStopped(r *runbook) (list steps.List) {
	if len(r.toStart) == 0 || len(r.list) == 0 {
		return nil
	}
	if r.list.Has(steps.Start) {
		r.isOnOneMachine = true
		return lists.Without(r.keepStopped(true), func(s steps.Step) bool { return s.IfDown })
	}
	s := addTo(&list, steps.KeepStopped, "keep stopped", r.toStart, "Keep %s stopped for now.", r.nodes(r.toStart))
	s.Nodes = r.nodes(r.toStart)
	s.Why = x.dangerBesidesRepair(r)
	return list
}

// dangerBesidesRepair says what a start can cost although the repair is done, or returns "". The logs that the plan changes
// were judged before that, so they show no such danger.
func (x *InPlace) dangerBesidesRepair(r *runbook) string {
	changed := map[string]bool{}
	for _, a := range r.Planned.Plan.Actions {
		changed[a.Partition] = changed[a.Partition] || a.ChangesLogs()
	}
	inCluster := r.ownRoute() == starts.NoRoute && !r.Case.LacksReplicas()
	// A healthy log has unkept records too, such as those in the .deleted files of its cleaner.
	isInDanger := func(records model.RecordRange) bool { return !changed[records.Partition] && r.leaderLacks(records) }
	switch {
	case len(r.lastInSync()) > 0:
		return r.whyStopped(r.toStart)
	case !inCluster:
		return ""
	case slices.ContainsFunc(r.unkept(), isInDanger):
		return deletesUnsaved
	}
	standing := r.judgement().Weightiest(r.toStart...).Of(decision.UncheckedDisks, decision.NoMetadata, decision.NoQuorum, decision.EmptyDisk, decision.NewDisk, decision.DeadNode)
	if r.needsExtension() || r.orderMatters() {
		standing = append(standing, starts.Obstacle{Kind: decision.Election})
	}
	return words.When(len(standing) > 0 && x.Rest == "", mainReason(standing))
}

// askToApply adds the command that applies the waiting actions. It confirms those that the operator has confirmed in this
// plan, and others only if no more are left. It names their kinds, because the ids of the next plan may differ.
func (x *InPlace) askToApply(r *runbook, waiting []*plan.Action) {
	text := "Review the plan, and apply it."
	confirmed := lists.Filter(waiting, func(a *plan.Action) bool { return a.Confirmed })
	if len(waiting) > 0 && !slices.ContainsFunc(waiting, (*plan.Action).Carried) {
		confirmed = lists.Without(waiting, (*plan.Action).UndoesDeletion)
		text = "Review the " + words.Plural(len(waiting), "action that needs", "actions that need") + " confirmation. If you accept the consequences, run this."
		if r.Case.Seen.WithoutMetadata && !r.Metadata.Journal && !r.hasAnswer() {
			text += " If there are other replicas, give them to kafsck instead, because they may have the records."
		}
	}
	var kinds []string
	for _, a := range confirmed {
		hasOtherOfKind := slices.ContainsFunc(waiting, func(b *plan.Action) bool { return b.Kind == a.Kind && b.Confirm && !slices.Contains(confirmed, b) })
		kinds = append(kinds, words.If(hasOtherOfKind, a.ID, string(a.Kind)))
	}
	flags := []string{"--yes"}
	if len(kinds) > 0 {
		flags = append(flags, "--confirm", strings.Join(lists.Distinct(kinds), ","))
	}
	s := r.add(steps.Repair, "apply the plan", r.toStart, "%s", text)
	s.Command = x.Repeat(flags...)
	s.Continues = true
}

// rebuildFirst adds the way to new metadata if the only voter has lost some that it needs, and reports whether it has.
func (x *InPlace) rebuildFirst(r *runbook) bool {
	isLost := func(l plan.Left) bool {
		code := finding.Code(l.Code)
		isOfMetadata := check.Has(code, check.MetadataFile) || code == finding.VoterLostState
		return code == finding.MetadataStale || (isOfMetadata && r.blocks(code))
	}
	onlyVoter := len(r.toStart) == 1 && slices.Equal(r.restart.Voters, ids(r.toStart)) && len(r.Case.Seen.Absent) == 0
	hasLastCopy := onlyVoter || r.Metadata.OnlyNode
	if !hasLastCopy || !slices.ContainsFunc(r.Planned.Plan.Left, isLost) {
		return false
	}
	command, placeholder := r.rebuildWith(ids(r.toStart))
	text := "The metadata log has lost changes, and a start renames the partitions that it does not know to -stray. Unless a backup or another node has that log, plan new metadata from the partitions."
	s := r.add(steps.Plan, "rebuild the metadata", r.toStart, "%s", text+placeholder)
	s.Command = command
	s.Continues = true
	return true
}

// startOwn adds what follows the repair of a single node, and reports whether the inputs are such a node.
func (x *InPlace) startOwn(r *runbook) bool {
	// The verdict on all logs reads this one in full again, which a quick repair of the rest would not.
	needsMore := r.obstacles().Has(decision.Repair) || (r.obstacles().Has(decision.Refetch) && x.Rest != "")
	startFails := x.Done != nil && !x.Done.OK()
	isAnalysis := r.ownRoute() == starts.OneDisk && x.isOnlyAssumedDown(r) && r.showsLoss()
	isOpen := r.staysOnMachine() && !needsMore && !startFails
	switch {
	case r.Metadata.LoneCopy:
	case len(r.toStart) == 0 && !r.Metadata.Journal:
		afterLoss := len(r.restart.ToSave) + len(r.restart.Readers()) + len(r.restart.Hanging)
		return len(r.Planned.Plan.Left)+afterLoss+r.Case.Unread == 0 && !needsMore && !startFails
	case !isOpen || isAnalysis:
		return false
	case x.OtherDisks > 0 && !r.obstacles().Has(decision.Refetch):
		disks := words.If(x.OtherDisks == 1, "another disk, which was", words.Comma(x.OtherDisks)+" other disks, which were")
		s := r.add(steps.Inspect, "check the other disks", r.toStart, "%s has %s not checked. Check all its log directories before any start.", words.Capital(r.nodes(r.toStart)), disks)
		s.Command = x.WithOtherDisks
		s.Continues = true
	case x.Rest != "":
		s := r.add(steps.Inspect, "check the other partitions", r.toStart, "Check the other partitions too before any start, because one fault often damages several files.")
		s.Command = x.Rest
		s.Continues = true
	default:
		r.startOwn()
	}
	return true
}

// isOnlyAssumedDown reports whether nothing but the missing lock suggests that the broker waits for a start.
func (x *InPlace) isOnlyAssumedDown(r *runbook) bool {
	wasRepaired := x.Done != nil || len(r.repairedBefore()) > 0
	isSick := r.obstacles().Has(decision.Refetch, decision.MetadataRefetch)
	showsStop := r.Metadata.OneDisk.HasCleanMarker || len(r.Metadata.OneDisk.Own) > 0
	isStopped := x.IsStatedDown || r.hasAnswer() || showsStop
	return !wasRepaired && !isSick && !isStopped
}
