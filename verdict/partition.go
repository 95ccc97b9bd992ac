package verdict

import (
	"cmp"
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/incident/check"
	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// Partition is the verdict on one partition. It is small enough to keep for every partition.
type Partition struct {
	Class  Class // the worst that applies
	Status Status
	// Leader grades the partition's leadership. It is one of NoLeader, LosesAnyway, Undetermined
	// and OK.
	Leader Class
}

// Of judges one partition.
func (q Question) Of(p *model.Partition) Partition {
	var v Partition
	raise := func(c Class, s Status) { v.Class, v.Status = max(v.Class, c), v.Status|s }
	for i := range p.Losses {
		if c := LossClass(p, &p.Losses[i]); c != OK {
			raise(c, Problem)
		}
	}
	if slices.ContainsFunc(p.Known.Losses, func(k model.KnownLoss) bool { return isListedAtRisk(p, &k) }) {
		v.Status |= Problem
	}
	switch {
	case p.Known.Unsettled && !slices.ContainsFunc(p.Candidates, Loses):
	case p.Known.Unsettled:
		v.Leader = NoLeader
	case !p.Ruling.Judged && q.OneBroker && len(p.Errors) == 0 && len(PassedOver(p)) == 0:
	case !p.Ruling.Judged:
		v.Leader = Undetermined
		v.Status |= Incomplete
	case AllLose(p):
		v.Leader = LosesAnyway
		if v.Status == 0 && len(EligibleElsewhere(p)) > 0 {
			v.Status = Incomplete
		} else {
			v.Status = Problem
		}
	case slices.ContainsFunc(p.Candidates, Loses):
		v.Leader = NoLeader
	case noEligibleCandidate(p):
		v.Leader = Undetermined
		v.Status |= Incomplete
	}
	if !q.LossOnly && NeedsUncleanElection(p) {
		v.Leader = max(v.Leader, NoLeader)
		v.Status |= Problem
	}
	raise(v.Leader, 0)
	if len(p.Undetermined) > 0 || p.OpenCrash() != nil {
		raise(Undetermined, Incomplete)
	}
	if len(p.Errors) > 0 {
		raise(NotRead, Incomplete)
	}
	v.Status |= PairingStatus(p)
	if q.LossOnly {
		if MayHaveLost(p) {
			raise(Differs, Problem)
		}
		return v
	}
	isFault := func(d model.Divergence) bool {
		return Matters(&d) && !shortenedByCrash(p, &d) && !isHandoverTail(p, &d)
	}
	if slices.ContainsFunc(p.Divergences, isFault) {
		v.Status |= Problem
	}
	if len(Differences(p)) > 0 {
		raise(Differs, 0)
	}
	v.Status |= q.FindingStatus(p.Findings)
	for i := range p.Findings {
		if f := &p.Findings[i]; !Repeats(p, f) {
			raise(q.FindingClass(f), 0)
		}
	}
	return v
}

// LossClass returns Lost, MaybeLost, AtRisk, Repairable, or OK for records that were neither
// committed nor acknowledged.
func LossClass(p *model.Partition, l *model.Loss) Class {
	switch {
	case !l.Counts():
		return OK
	case p.Pending(l), p.AwaitsStart(l):
		return AtRisk
	case len(l.MendedBy) > 0:
		return Repairable
	case l.Committed != commitment.Unknown && !l.RestsOnGuess && l.DroppedBy == nil:
		return Lost
	}
	return MaybeLost
}

// Part holds the losses of one partition that have the same class, and so share a headline.
type Part struct {
	Class  Class
	Losses []model.Loss
	Totals Totals
}

// Parts splits the losses of a partition into those that are gone, at risk and repairable, in
// that order. Empty parts and records that were never committed are left out.
func Parts(p *model.Partition) []Part {
	var parts []Part
	for _, want := range []Class{MaybeLost, AtRisk, Repairable} {
		var part Part
		for i := range p.Losses {
			if c := LossClass(p, &p.Losses[i]); min(c, MaybeLost) == want {
				part.Class, part.Losses = max(part.Class, c), append(part.Losses, p.Losses[i])
			}
		}
		if part.Class != OK {
			part.Totals = Total(p.Topic, part.Losses)
			parts = append(parts, part)
		}
	}
	return parts
}

// ByElection splits a part by the election, or else the cause, that has taken its records. Events are made of these.
func (part Part) ByElection(p *model.Partition) (parts []Part) {
	type origin struct {
		cause    string
		election model.Election
	}
	var groups lists.Groups[origin, model.Loss]
	for _, l := range part.Losses {
		groups.Add(origin{l.Cause, *cmp.Or(l.Election, &model.Election{})}, l)
	}
	for _, losses := range groups.All {
		x := Part{Losses: losses, Totals: Total(p.Topic, losses)}
		for l := range lists.Pointers(losses) {
			x.Class = max(x.Class, LossClass(p, l))
		}
		parts = append(parts, x)
	}
	return parts
}

// Loses reports whether electing a candidate loses records that may have been committed.
func Loses(c model.Candidate) bool {
	return slices.ContainsFunc(c.Losses, func(l model.Loss) bool { return l.Counts() })
}

// AllLose reports whether a partition has no leader and every replica among the inputs would
// lose records.
func AllLose(p *model.Partition) bool {
	return p.Ruling.Judged && p.Ruling.Leader == nil && len(p.Candidates) > 0 &&
		!slices.ContainsFunc(p.Candidates, func(c model.Candidate) bool { return !Loses(c) })
}

// NeedsUncleanElection reports whether a partition stays without a leader until an operator forces an election.
func NeedsUncleanElection(p *model.Partition) bool {
	return p.Ruling.NeedsUnclean && p.Ruling.Leader == nil && len(p.Live()) > 0
}

// EligibleElsewhere returns the brokers that can be elected cleanly and whose replica is not
// among the inputs.
func EligibleElsewhere(p *model.Partition) []int32 {
	var out []int32
	for _, id := range p.Ruling.Eligible {
		if !slices.ContainsFunc(p.Candidates, func(c model.Candidate) bool { return c.Leader.Known && c.Leader.ID == id }) {
			out = append(out, id)
		}
	}
	return out
}

// Matters reports whether a divergence needs attention. It does not if it is explained by follower
// lag, by compaction at different times, or by disks that were copied one after the other. An earlier copy is no
// replica: Partition.Changed says what has happened since.
func Matters(d *model.Divergence) bool {
	isLag := d.Kind == diff.Behind && d.Fork == nil
	isOfOtherMoment := d.CopiedLater || d.B.IsEarlier
	return !isLag && d.Kind != diff.Compaction && !isOfOtherMoment
}

// Diverges reports whether any divergence of a partition matters.
func Diverges(p *model.Partition) bool {
	return slices.ContainsFunc(p.Divergences, func(d model.Divergence) bool { return Matters(&d) && !shortenedByCrash(p, &d) })
}

// Differences returns the divergences that need attention (see Matters), except those that are
// already reported as an actual or predicted loss.
func Differences(p *model.Partition) []*model.Divergence {
	isPredicted := slices.ContainsFunc(p.Candidates, Loses)
	lost := lostOffsets(p)
	var out []*model.Divergence
	for i := range p.Divergences {
		d := &p.Divergences[i]
		if isPredicted && d.Kind != diff.RecordLoss && d.Kind != diff.LogStart { // no election brings back a key that is missing within a log
			continue
		}
		if isHandoverTail(p, d) {
			continue
		}
		isOwnFault := d.Kind == diff.SameEpochConflict || followerLacksKeys(d) || d.Missed != nil
		if Matters(d) && !shortenedByCrash(p, d) && (isOwnFault || !spans.OverlapsSorted(lost, d.From, d.To)) {
			out = append(out, d)
		}
	}
	return out
}

// followerLacksKeys reports whether a follower lacks keys that the leader has. No loss of the leader says that.
func followerLacksKeys(d *model.Divergence) bool {
	return d.Kind == diff.RecordLoss && d.Ruled && d.Bad == 1
}

// lostOffsets returns the merged ranges of the losses that count. One without an end covers all later offsets.
func lostOffsets(p *model.Partition) (list []replica.Span) {
	for l := range lists.Pointers(p.Losses) {
		if l.Counts() && l.From != nil {
			list = append(list, replica.Span{From: *l.From, To: *cmp.Or(l.To, new(int64(math.MaxInt64)))})
		}
	}
	return spans.Merge(list)
}

// ShowsDifference reports whether the replicas of a partition differ in a way that is no part of a loss. Beside a loss, that
// is only so if they disagree on keys.
func (q Question) ShowsDifference(p *model.Partition) bool {
	if len(Parts(p)) > 0 {
		return !q.LossOnly && (slices.ContainsFunc(p.Missed, (*model.Missed).IsReplica) || slices.ContainsFunc(Differences(p), followerLacksKeys))
	}
	return (!q.LossOnly || MayHaveLost(p)) && !AwaitsExtension(p) && len(Differences(p)) > 0
}

// FindingClass returns Damaged, Warning or OK.
func (q Question) FindingClass(f *finding.Finding) Class {
	switch {
	case f.Severity >= finding.Damage:
		return Damaged
	case f.Severity == finding.Warning:
		return Warning
	}
	return OK
}

// FindingStatus returns Problem if a finding reaches FailOn.
func (q Question) FindingStatus(list []finding.Finding) Status {
	for i := range list {
		isExempt := q.InRecovery && check.Has(list[i].Code, check.Irreversible)
		if list[i].Severity >= q.FailOn && !isExempt {
			return Problem
		}
	}
	return 0
}

// Repeats reports whether a finding only repeats a loss, a divergence or a missing leader.
func Repeats(p *model.Partition, f *finding.Finding) bool {
	switch {
	case check.Has(f.Code, check.Restates):
		return true // such findings are generated from the losses and divergences
	case f.Code == finding.LogStartsDiffer:
		return slices.ContainsFunc(Differences(p), func(d *model.Divergence) bool { return d.Kind == diff.LogStart })
	case f.Code == finding.OldestSegmentRemoved && f.Severity == finding.Note:
		return slices.ContainsFunc(p.Undetermined, func(u model.Undetermined) bool { return u.IsOldest && u.Broker.Name == f.At.Broker })
	case f.Code == finding.LeaderNotAmongInputs:
		return !p.Ruling.Judged
	case f.Code == finding.LeftoverDirectory && f.Severity == finding.Loss && len(p.Live()) > 0:
		// The comparison has graded these records, and the steps save them unless they were never committed.
		return slices.ContainsFunc(p.Losses, func(l model.Loss) bool {
			return slices.ContainsFunc(l.Copies, func(c model.CopyRef) bool { return c.State == replica.Delete && c.File == f.At.File })
		})
	case check.Has(f.Code, check.ShortLog):
		if f.At.From < 0 {
			return false // this finding names no missing offsets
		}
		for i := range p.Divergences {
			if d := &p.Divergences[i]; Matters(d) && (d.A.Broker.Name == f.At.Broker || d.B.Broker.Name == f.At.Broker) && d.To > f.At.From {
				return true
			}
		}
		for i := range p.Losses {
			if l := &p.Losses[i]; l.Counts() && (l.To == nil || *l.To > f.At.From) {
				return true
			}
		}
	}
	return false
}
