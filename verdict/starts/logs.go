package starts

import (
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/needs"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/verdict"
)

// A replicated log may start if the start leaves it without a hole, or if it is fetched again first. A log without other
// replicas may start if that drops no intact record, and if no repair can do more for it. Anything else is an obstacle.

// ofLog returns the obstacle to the start of a log. Its Kind is "" if there is none.
func (f Facts) ofLog(log *verdict.OwnLog) Obstacle {
	o := Obstacle{Broker: log.Broker, Log: log}
	hasPeer := log.Standing <= model.HasInSyncPeer
	undecided, unrepaired := f.faultsOf(log)
	// With the marker of a clean shutdown, the controller takes a short log for complete.
	passesForComplete := log.EndsEarly() && log.HasCleanMarker
	isOnlyShort := log.AtStart <= model.FindsShort && len(log.Faults) == 0
	// Beside a leader, the marker matters only in the ISR or the ELR, and for a transaction that is open where the log ends. After a
	// clean shutdown, Kafka forgets that if the snapshots are lost too (UnifiedLog.rebuildProducerState).
	if passesForComplete && isOnlyShort && f.isLedElsewhere(log) && !log.MayLackMarker {
		passesForComplete = f.Metadata.OneDisk.RegistersAsClean && f.mayBeElected(*log)
		o.Log = new(*log)
		o.Log.StaysInPlace = true
	}
	keepsGap := log.AtStart >= model.KeepsHole || passesForComplete
	// A plan with a move no longer lists the findings that it could not repair.
	hasNoRepair := f.IsOneDisk && (unrepaired != nil || (f.Plan != nil && f.Plan.moves[log.Name]))
	isPatched := f.isPatched(log)
	needsRefetch := hasPeer && !isPatched && (log.IsMissing || keepsGap || hasNoRepair)
	switch {
	case log.NeedsComparison, log.IsMissing && !hasPeer:
		o.Kind = decision.Comparison
	case needsRefetch && f.IsOneDisk && !f.canCheckLeader(log):
		o.Kind = decision.Comparison
	case undecided != nil:
		o.Kind = decision.Finding
		o.Finding = undecided
	case isPatched && f.Plan.pending[log.Name]:
		o.Kind = decision.Repair
	case isPatched:
	case needsRefetch && f.Plan != nil && f.Plan.badLeaders[log.Name]:
		o.Kind = decision.NoIntactLeader
	case needsRefetch:
		o.Kind = decision.Refetch
	case f.awaitsRepair(log):
		o.Kind = decision.Repair
	case unrepaired != nil && unrepaired.Severity >= finding.Damage:
		o.Kind = decision.Finding
		o.Finding = unrepaired
	case log.DropsRecords && f.Plan != nil && !f.Plan.done[log.Name]:
		o.Kind = decision.Finding
		o.Finding = f.causeOfDrop(log)
	}
	return o
}

// isPatched reports whether the plan gives a log its old batches back, and leaves none of its faults.
func (f Facts) isPatched(log *verdict.OwnLog) bool {
	isLeft := func(x finding.Finding) bool { return f.Plan.leaves(x) != nil }
	return f.Plan != nil && f.Plan.patches[log.Name] && !slices.ContainsFunc(log.Faults, isLeft)
}

// isLedElsewhere reports whether the running cluster shows another broker as the leader of a log.
func (f Facts) isLedElsewhere(log *verdict.OwnLog) bool {
	s := f.Metadata.OneDisk.Survey
	return s != nil && s.IsLedElsewhere(log.Name)
}

// faultsOf returns the first finding of a log that needs a decision, and the worst that needs a repair and gets none. Either may be nil.
func (f Facts) faultsOf(log *verdict.OwnLog) (undecided, unrepaired *finding.Finding) {
	for x := range lists.Pointers(log.Faults) {
		switch needs.Of(x) {
		case needs.Decision:
			if left := f.unrepaired(*x, false); undecided == nil {
				undecided = left
			}
		case needs.Repair:
			left := f.unrepaired(*x, check.Planned(x))
			if left != nil && (unrepaired == nil || left.Severity > unrepaired.Severity) {
				unrepaired = left
			}
		}
	}
	return undecided, unrepaired
}

// awaitsRepair reports whether a log that is not fetched again needs a repair which is still to come.
func (f Facts) awaitsRepair(log *verdict.OwnLog) bool {
	isOnlyReplica := log.Standing == model.OnlyReplica
	needsOwnBatches := isOnlyReplica && (log.AtStart == model.KeepsDamage || log.DropsRecords)
	needsRepair := log.AtStart == model.Misreads || log.IsMisread || needsOwnBatches
	if !needsRepair || f.Plan == nil {
		return needsRepair
	}
	// The action for a line of an offset checkpoint belongs to the log directory.
	return f.Plan.pending[log.Name] || (f.Plan.pending[""] && log.IsMisread)
}

// causeOfDrop returns a finding for a log that its start would truncate, although no plan prevents that.
func (f Facts) causeOfDrop(log *verdict.OwnLog) *finding.Finding {
	for _, x := range log.Faults {
		if left := f.Plan.leaves(x); left != nil {
			return left
		}
	}
	return &finding.Finding{Code: finding.StartUnsafe, Severity: finding.Damage, Next: check.Next(finding.StartUnsafe),
		At: finding.Location{Partition: log.Name, Broker: log.Broker.Name}}
}

// canCheckLeader reports whether something can show that another replica leads a log. If no quorum exists without this
// node, Kafka's tools cannot, but its own metadata are then the newest.
func (f Facts) canCheckLeader(log *verdict.OwnLog) bool {
	return !f.Metadata.OneDisk.Voting.IsNeeded() || log.IsUnelectable
}

// IsLeftToStart reports whether a repair of one broker's own directories leaves a finding alone. That is so for the lost end of
// a replicated log. The start cuts it off and fetches it again, and until then it is the proof that the log is short.
func IsLeftToStart(p *model.Partition, f *finding.Finding) bool {
	isOfEnd := needs.Of(f) == needs.Start || check.Has(f.Code, check.Tail)
	if !isOfEnd || !model.HasUnreadReplica(p) {
		return false
	}
	return slices.ContainsFunc(p.OwnLogs, func(log model.OwnLog) bool {
		return log.Broker.Name == f.At.Broker && log.IsEndCutOff && !slices.ContainsFunc(log.Faults, isInSegment)
	})
}

func isInSegment(f finding.Finding) bool { return needs.Of(&f) == needs.Refetch }
