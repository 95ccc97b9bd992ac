package incident

import (
	"context"
	"iter"
	"slices"

	"kafsck/incident/topics"
	"kafsck/internal/admin/groupreset"
	"kafsck/internaltopic"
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
	StopMinISR        = topics.StopMinISR
	StopTransaction   = topics.StopTransaction
	StopCoordinator   = topics.StopCoordinator
	StopPendingCommit = topics.StopPendingCommit
)

// These types describe the earlier commits of a group.
type (
	GroupQuery   = topics.GroupQuery
	Movement     = topics.Movement
	Movements    = topics.Movements
	MovementKind = topics.MovementKind
)

// The values of MovementKind.
const (
	WentBack      = topics.WentBack
	Jumped        = topics.Jumped
	MayHaveJumped = topics.MayHaveJumped
)

// QueryGroups is like Groups, but reads only Options.OffsetsPartitions. Call it before anything else that reads commits.
func (inc *Incident) QueryGroups(ctx context.Context, q GroupQuery) *Groups {
	return inc.topics().QueryGroups(ctx, q)
}

// GroupHomes returns the partitions of __consumer_offsets in which some groups should be.
func (inc *Incident) GroupHomes(groups []string) []int32 { return topics.HomesOf(inc.inputs(), groups) }

// MeetGroups judges the partitions that hold the groups' commits or their positions, and the outputs of pipelines. It
// fills in what each group finds at its position. It needs Options.Compare to see losses, and Options.Transactions to
// see hanging transactions.
func (inc *Incident) MeetGroups(ctx context.Context, views GroupViews) iter.Seq[*Partition] {
	refs, wanted := inc.Refs(), views.Wants()
	pipelines := inc.topics().PipelinesOf(ctx, views)
	keep := func(i int) bool {
		if only := inc.opt.OffsetsPartitions; only != nil && refs[i].Topic == internaltopic.ConsumerOffsets.String() {
			return slices.Contains(only, refs[i].Number)
		}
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
