package verdict

import (
	"slices"

	"kafsck/broker"
	"kafsck/incident/change"
	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/lists"
)

// StatusOf combines the two bits of a Status.
func StatusOf(problem, incomplete bool) (s Status) {
	if problem {
		s |= Problem
	}
	if incomplete {
		s |= Incomplete
	}
	return s
}

// HotCopyStatus is Incomplete if a copy of a running broker leaves open whether records are lost.
func HotCopyStatus(p *model.Partition) Status { return StatusOf(false, len(p.Undetermined) > 0) }

// DecodeStatus is Incomplete if some batches were too large to decode their records.
func DecodeStatus(p *model.Partition) Status {
	return StatusOf(false, slices.ContainsFunc(p.Findings, func(f finding.Finding) bool { return f.Code == finding.RecordsNotDecoded }))
}

// CheckStatus is the status of a partition in kafsck check.
func (q Question) CheckStatus(p *model.Partition) Status {
	return q.FindingStatus(p.Findings) | DecodeStatus(p) | HotCopyStatus(p)
}

// Differ reports whether compared replicas differ by more than lag and compaction.
func Differ(p *model.Partition) bool {
	return slices.ContainsFunc(p.Divergences, func(d model.Divergence) bool { return Matters(&d) })
}

// DifferOrLagTooFar is like Differ, but counts a lag too if a replica that may be elected after a crash lacks committed records.
func DifferOrLagTooFar(p *model.Partition) bool {
	isAtRisk := func(l model.Loss) bool { return l.Committed == commitment.Yes && p.AwaitsStart(&l) }
	return Differ(p) || len(p.Divergences) > 0 && slices.ContainsFunc(p.Losses, isAtRisk)
}

// DiffStatus is the status of a partition in kafsck diff. Replicas that a crash has left uneven differ too.
func DiffStatus(p *model.Partition) Status {
	return StatusOf(DifferOrLagTooFar(p) || !p.Changed.IsOrdinary(), Unjudged(p)) | HotCopyStatus(p) | PairingStatus(p)
}

// PairingStatus is Incomplete if a log is assumed to be a copy of others, but has no batch in common with any.
func PairingStatus(p *model.Partition) Status {
	if !p.Assumed {
		return 0
	}
	return StatusOf(false, !eachHasPartner(p.Directories(), (*model.Copy).IsRelatedTo))
}

// Truncation returns the records that may have been committed, and that a broker has truncated between two copies, as one change.
func Truncation(p *model.Partition) (c model.Change, found bool) {
	if p.Changed.IsOrdinary() {
		return c, false
	}
	row := model.ChangeRow{Changes: lists.Filter(p.Changed.Changes, func(c model.Change) bool { return !c.IsOrdinary && c.Kind.Truncates() })}
	if len(row.Changes) == 0 {
		return c, false
	}
	return change.Worst(&row), true
}

// EpochsStatus is Problem for a wrong epoch file, a batch that is damaged or has an unconfirmed epoch, or diverged replicas.
func EpochsStatus(e *model.Epochs) Status {
	return StatusOf(slices.ContainsFunc(e.Copies, func(c model.CopyEpochs) bool { return !c.Agree || c.SuspectCount+len(c.Damaged) > 0 }) ||
		slices.ContainsFunc(e.Pairs, func(p model.EpochPair) bool { return p.Parted }), false)
}

// StartStatus is the status of a predicted start.
func StartStatus(e StartEffects) Status { return StatusOf(e.Findings(), e.Incomplete()) }

// LeadershipStatus is the status of a partition in kafsck predict leader.
func LeadershipStatus(p *model.Partition) Status {
	if p.Leadership == nil {
		return 0
	}
	choice := ChooseLeader(p)
	return StatusOf(choice.Findings, choice.Incomplete)
}

// CatchupStatus is Problem if a follower drops data or never catches up.
func CatchupStatus(p *predict.CatchupPlan) Status {
	return StatusOf(slices.ContainsFunc(p.Followers, func(t predict.TimedCatchup) bool {
		return t.Way == broker.Rebuild || t.Truncates() && !t.Known || t.Never()
	}), false)
}
