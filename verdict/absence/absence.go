package absence

import (
	"context"
	"iter"
	"math"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/diff"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir/extent"
	"kafsck/replica"
	"kafsck/verdict"
)

// Reason says why there is no record. The values appear in JSON.
type Reason string

// The reasons.
const (
	BelowLogStart Reason = "below-log-start"
	Remote        Reason = "remote"
	Compacted     Reason = "compacted"
	Marker        Reason = "marker"
	Lost          Reason = "lost"
	Damaged       Reason = "damaged"
	OtherCopy     Reason = "other-copy"
	NotWritten    Reason = "not-written"
	Unknown       Reason = "unknown"
)

// Doubt says why a reason is Unknown.
type Doubt uint8

// The doubts.
const (
	Unexplained   Doubt = iota // offsets are missing inside the log, and nothing shows that the cleaner removed them
	NotCleanedYet              // they are missing in a compacted log, above the cleaner's position
	MaybeLost                  // a loss of unknown size, a crash or an undetermined range may include them
	LeaderAbsent               // the copy ends below them, but the leader may have them
	MaybeRemote                // they are below the first segment, and may be in a remote tier
)

// Cause is a reason with its evidence. Neighbouring offsets with equal causes belong together.
type Cause struct {
	Reason Reason
	Doubt  Doubt
	// StillOnDisk is set for records that a .log file has, but below the log start, with a damaged base offset, or
	// replaced by the cleaner's output.
	StillOnDisk bool
	Deletion    *model.Deletion // nil unless a server log reports it
	Loss        *model.Loss     // for Lost, a MaybeLost doubt that comes from a loss, and Damaged if a start causes one
	Holder      *model.Copy     // for OtherCopy
}

// Absence is the offsets [From, To) at which consumers get no record from a copy.
type Absence struct {
	From, To int64
	Cause
}

// Copy answers for one copy of a partition.
type Copy struct {
	*Subject
	Log *replica.Log
	// LogStart is the first offset that consumers can fetch.
	LogStart int64
	// Decodes is set to find the batches whose records cannot be decoded although their CRC is right. That takes longer.
	Decodes bool

	own           *model.Copy
	extent        extent.Extent
	deletions     []model.Deletion
	losses        []model.Loss
	awaitingStart []model.Loss   // only the files that the cleaner's output replaces have these
	lacked        []replica.Span // another copy has latest values of keys there, so no compaction explains their absence
	cleanedTo     int64          // the highest position of any cleaner, or the largest int64 if there is none
	limits        []int64        // the offsets at which the cause can change, ascending
}

// Copy prepares the answers for a readable copy.
func (s *Subject) Copy(c *model.Copy) *Copy {
	x := &Copy{Subject: s, Log: c.Log, own: c, extent: c.Extent(), deletions: s.Deletions(), cleanedTo: -1}
	x.losses = lists.Filter(s.AllLosses(), func(l model.Loss) bool { return verdict.LossClass(s.Partition, &l) >= verdict.MaybeLost })
	x.awaitingStart = lists.Filter(s.AllLosses(), func(l model.Loss) bool { return c == s.Ruling.LeaderCopy && s.Pending(&l) })
	x.LogStart = s.Served().LogStart(c.Log)
	switch {
	case c.State != replica.Live:
		x.LogStart = c.Log.LogStartOffset
	case x.mayBeginElsewhere() && x.extent.Listed.IsPossible() && !x.extent.Line.IsProved():
		x.LogStart = min(x.LogStart, x.extent.Listed.Offset)
	}
	x.limits = []int64{x.LogStart}
	for other := range s.ReadableCopies {
		x.limits = append(x.limits, other.Log.LogStartOffset, other.Log.LogEndOffset)
		if cleaner := other.Log.Partition.Cleaner(); cleaner.IsListed() || (cleaner.IsLost() && other.State.Served()) {
			x.cleanedTo = max(x.cleanedTo, cleaner.Possible)
		}
	}
	if x.cleanedTo < 0 {
		x.cleanedTo = math.MaxInt64
	}
	x.limits = append(x.limits, x.cleanedTo)
	for d := range lists.Pointers(s.Divergences) {
		isOwn := (d.Bad == 0 && d.A == c) || (d.Bad == 1 && d.B == c)
		if d.Kind == diff.RecordLoss && isOwn {
			x.lacked = append(x.lacked, replica.Span{From: d.From, To: d.To})
			x.limits = append(x.limits, d.From, d.To)
		}
	}
	for _, d := range x.deletions {
		x.limits = append(x.limits, d.From, d.To)
	}
	for l := range lists.Pointers(slices.Concat(x.losses, x.awaitingStart)) {
		from, to := bounds(l)
		x.limits = append(x.limits, from, to)
	}
	x.limits = lists.Distinct(x.limits)
	return x
}

// mayBeginElsewhere reports whether earlier segments may be in remote storage, or may not have been copied. The epoch file
// keeps the epochs of those, but not of deleted ones.
func (x *Copy) mayBeginElsewhere() bool {
	keepsEarlierEpochs := x.extent.Listed.IsPossible() && x.extent.Listed.Offset < x.extent.Local
	return x.extent.Remote.IsProved() || (x.Metadata.Topic == nil && keepsEarlierEpochs)
}

// bounds returns the offsets that a loss may include.
func bounds(l *model.Loss) (from, to int64) {
	to = math.MaxInt64
	if l.From != nil {
		from = *l.From
	}
	if l.To != nil {
		to = *l.To
	}
	return from, to
}

// Between yields the absences within the offsets [from, to), in ascending order. A failed read is yielded last.
func (x *Copy) Between(ctx context.Context, from, to int64) iter.Seq2[Absence, error] {
	return func(yield func(Absence, error) bool) {
		var pending Absence
		flush := func() bool { return pending.Reason == "" || yield(pending, nil) }
		for r, err := range x.runs(ctx, max(from, 0), to) {
			if err != nil {
				if flush() {
					yield(Absence{}, err)
				}
				return
			}
			for at := r.from; at < r.to; {
				a := Absence{From: at, To: min(r.to, x.limitAfter(at)), Cause: x.causeAt(at, r.content)}
				at = a.To
				if a.Cause == pending.Cause && a.From == pending.To {
					pending.To = a.To
					continue
				}
				if !flush() {
					return
				}
				pending = a
			}
		}
		flush()
	}
}

func (x *Copy) limitAfter(offset int64) int64 {
	if i, _ := slices.BinarySearch(x.limits, offset+1); i < len(x.limits) {
		return x.limits[i]
	}
	return math.MaxInt64
}

// causeAt returns the zero value if consumers get a record.
func (x *Copy) causeAt(offset int64, c content) Cause {
	hasBatch := c == data || c == marker
	loss := x.lossAt(offset, true)
	switch {
	case loss != nil && !hasBatch:
		return Cause{Reason: Lost, Loss: loss, StillOnDisk: c == replaced}
	case offset < x.LogStart:
		return Cause{Reason: BelowLogStart, StillOnDisk: hasBatch || c == replaced, Deletion: x.deletionAt(offset)}
	case c == data:
		return Cause{}
	case c == marker:
		return Cause{Reason: Marker}
	case c == claimed:
		return Cause{Reason: Damaged, StillOnDisk: true}
	case x.lossAtStart(offset) != nil:
		return Cause{Reason: Damaged, StillOnDisk: c == replaced, Loss: x.lossAtStart(offset)}
	case (c == emptied || c == nothing) && x.lacksValueAt(offset):
		return x.inOtherCopyOr(offset, Cause{Reason: Unknown, Doubt: Unexplained})
	case c == emptied || c == replaced:
		return Cause{Reason: Compacted, StillOnDisk: c == replaced}
	case offset >= x.Log.LogEndOffset:
		return x.afterEnd(offset, c)
	case c == unreadable:
		return Cause{Reason: Damaged}
	case offset < x.Log.LogStartOffset:
		return x.beforeFirstSegment(offset)
	case !x.wasCompacted():
		return x.inOtherCopyOr(offset, Cause{Reason: Unknown, Doubt: Unexplained})
	case offset >= x.cleanedTo:
		return Cause{Reason: Unknown, Doubt: NotCleanedYet}
	}
	return Cause{Reason: Compacted}
}

func (x *Copy) lacksValueAt(offset int64) bool {
	return slices.ContainsFunc(x.lacked, func(s replica.Span) bool { return s.From <= offset && offset < s.To })
}

// IsAlone reports whether neither another copy nor the cluster metadata are among the inputs.
func (x *Copy) IsAlone() bool { return len(x.Copies) == 1 && x.Metadata.Topic == nil }

func (x *Copy) beforeFirstSegment(offset int64) Cause {
	if x.extent.Remote.IsProved() || (x.mayBeginElsewhere() && x.extent.Line.IsProved()) {
		return Cause{Reason: Remote}
	}
	return x.inOtherCopyOr(offset, Cause{Reason: Unknown, Doubt: MaybeRemote})
}

func (x *Copy) afterEnd(offset int64, c content) Cause {
	loss := x.lossAt(offset, false)
	watermark := x.Log.HighWatermark
	wasLonger := watermark != nil && *watermark > offset && !x.own.Hot()
	isUndetermined := x.OpenCrash() != nil || slices.ContainsFunc(x.Undetermined, func(u model.Undetermined) bool { return u.To > offset })
	isUnchecked := !x.Compared && slices.ContainsFunc(x.Changes, func(c kraft.Change) bool { return c.Unclean })
	cause := Cause{Reason: NotWritten}
	switch {
	case loss != nil:
		cause = Cause{Reason: Unknown, Doubt: MaybeLost, Loss: loss}
	case x.Compared && !x.Ruling.Judged && !x.Ruling.Removed:
		cause = Cause{Reason: Unknown, Doubt: LeaderAbsent}
	case c == unreadable || wasLonger || isUndetermined, isUnchecked:
		cause = Cause{Reason: Unknown, Doubt: MaybeLost}
	}
	return x.inOtherCopyOr(offset, cause)
}

// inOtherCopyOr prefers the leader to other copies, and returns a given cause if the log of none includes an offset.
func (x *Copy) inOtherCopyOr(offset int64, otherwise Cause) Cause {
	for _, c := range append([]*model.Copy{x.Ruling.LeaderCopy}, x.Copies...) {
		if c == x.own || !c.Readable() {
			continue
		}
		if c.Log.LogStartOffset <= offset && offset < c.Log.LogEndOffset {
			return Cause{Reason: OtherCopy, Holder: c}
		}
	}
	return otherwise
}

// lossAt returns a loss that includes an offset if exact is set, and otherwise one that may. A follower that lacks an
// offset at which the leader has a new record is only behind.
func (x *Copy) lossAt(offset int64, exact bool) *model.Loss {
	for l := range lists.Pointers(x.losses) {
		from, to := bounds(l)
		isBounded := l.From != nil && l.To != nil
		if exact && isBounded && from <= offset && offset < to && !x.isBehindLeaderAt(offset) {
			return l
		}
		if !exact && from <= offset && !(isBounded && l.ToExact) {
			return l
		}
	}
	return nil
}

// lossAtStart returns the loss that the next start causes at an offset, or nil.
func (x *Copy) lossAtStart(offset int64) *model.Loss {
	for l := range lists.Pointers(x.awaitingStart) {
		if l.Overlaps(offset, offset+1) {
			return l
		}
	}
	return nil
}

func (x *Copy) isBehindLeaderAt(offset int64) bool {
	leader := x.Ruling.LeaderCopy
	return leader.Readable() && x.Log.LogEndOffset <= offset && offset < leader.Log.LogEndOffset
}

func (x *Copy) deletionAt(offset int64) *model.Deletion {
	for d := range lists.Pointers(x.deletions) {
		if d.From <= offset && offset < d.To {
			return d
		}
	}
	return nil
}

// wasCompacted reports whether the topic is compacted, or was so at some time.
func (x *Copy) wasCompacted() bool {
	return x.extent.Cleaned.IsPossible() || x.CompactedSince() != nil
}

// CompactedSince returns the first change of the metadata that made the topic compacted, or nil.
func (x *Copy) CompactedSince() *kraft.ConfigChange {
	changes := x.PolicyChanges()
	for c := range lists.Pointers(changes) {
		if c.Value != nil && (clusterstate.Setting{Value: *c.Value}).Has("compact") {
			return c
		}
	}
	return nil
}
