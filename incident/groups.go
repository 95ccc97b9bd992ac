package incident

import (
	"context"
	"iter"

	"kafsck/incident/internal/topics"
	"kafsck/internal/admin/groupreset"
)

// What groups find at their positions.
type (
	CommitGap = topics.CommitGap
	GapCause  = topics.GapCause
	Skip      = topics.Skip
	Stop      = topics.Stop
	StopCause = topics.StopCause
)

// The values of MeetingKind, GapCause, Skip and StopCause are described at their definitions.
const (
	LostEpoch  = topics.LostEpoch
	CommitLost = topics.CommitLost

	GapElection = topics.GapElection
	GapCrash    = topics.GapCrash
	GapLoss     = topics.GapLoss

	NoSkip         = topics.NoSkip
	WillSkip       = topics.WillSkip
	ClientDecides  = topics.ClientDecides
	HasSkipped     = topics.HasSkipped
	MayHaveSkipped = topics.MayHaveSkipped

	StopDamage      = topics.StopDamage
	StopTransaction = topics.StopTransaction
)

// MeetGroups judges the partitions that hold the groups' commits and those that their positions lie in, as
// Partitions does, and fills in what the positions meet. It needs Options.Compare to see losses, and
// Options.Transactions to see hanging transactions.
func (inc *Incident) MeetGroups(ctx context.Context, views GroupViews) iter.Seq[*Partition] {
	refs, wanted := inc.Refs(), views.Wants()
	keep := func(i int) bool { return topics.KeepsPositions(refs[i].Topic) || wanted(refs[i].Topic, refs[i].Number) }
	return func(yield func(*Partition) bool) {
		for p := range inc.SomePartitions(ctx, keep) {
			if views.Meet(p); !yield(p) {
				return
			}
		}
	}
}

// GroupReaders lists the groups that a restore may have to move back in a partition that has been judged.
func (inc *Incident) GroupReaders(ctx context.Context, p *Partition) []groupreset.Reader {
	return inc.Groups(ctx).Exported(p)
}

// CommitGapIn reports whether p holds the commits of groups and may have lost some.
func CommitGapIn(p *Partition) (CommitGap, bool) {
	if !topics.KeepsPositions(p.Topic) {
		return CommitGap{}, false
	}
	return topics.GapIn(p)
}
