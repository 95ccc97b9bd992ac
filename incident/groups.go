package incident

import (
	"context"
	"iter"
	"slices"

	"kafsck/incident/internal/topics"
	"kafsck/internal/admin/groupreset"
)

// These types describe what a group finds at its committed position.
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

	StopDamage        = topics.StopDamage
	StopTransaction   = topics.StopTransaction
	StopCoordinator   = topics.StopCoordinator
	StopPendingCommit = topics.StopPendingCommit
)

// MeetGroups judges the partitions that hold the groups' commits or their positions, and the outputs of pipelines. It
// fills in what each group finds at its position. It needs Options.Compare to see losses, and Options.Transactions to
// see hanging transactions.
func (inc *Incident) MeetGroups(ctx context.Context, views GroupViews) iter.Seq[*Partition] {
	refs, wanted := inc.Refs(), views.Wants()
	pipelines := slices.DeleteFunc(inc.Pipelines(ctx), func(p *Pipeline) bool {
		return !slices.ContainsFunc(views, func(v *GroupView) bool { return v.Cluster == p.Cluster && v.Group == p.ID() })
	})
	keep := func(i int) bool {
		output := func(p *Pipeline) bool { return slices.Contains(p.Outputs, refs[i].Topic) }
		return topics.KeepsPositions(refs[i].Topic) || wanted(refs[i].Topic, refs[i].Number) || slices.ContainsFunc(pipelines, output)
	}
	return func(yield func(*Partition) bool) {
		tracer := inc.Tracer(false)
		for p := range inc.SomePartitions(ctx, keep) {
			if views.Meet(p); !yield(p) {
				return
			}
			if len(pipelines) > 0 {
				tracer.Add(ctx, p)
			}
		}
		views.Follow(append(pipelines, tracer.Finish(ctx).Pipelines...))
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
