package incident

import (
	"context"
	"iter"
	"slices"

	"kafsck/broker/groupreset"
	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/incident/topics"
)

// QueryGroups is like Groups, but reads only Options.OffsetsPartitions. Call it before anything else that reads commits.
func (inc *Incident) QueryGroups(ctx context.Context, q topics.GroupQuery) *topics.Groups {
	return inc.topics().QueryGroups(ctx, q)
}

// GroupHomes returns the partitions of __consumer_offsets in which some groups should be.
func (inc *Incident) GroupHomes(groups []string) []int32 { return topics.HomesOf(inc.inputs(), groups) }

// MeetGroups judges the partitions that hold the groups' commits or their positions, and the outputs of pipelines. It
// fills in what each group finds at its position. It needs Options.Compare to see losses, and Options.Transactions to
// see hanging transactions.
func (inc *Incident) MeetGroups(ctx context.Context, views topics.GroupViews) iter.Seq[*model.Partition] {
	refs, wanted := inc.Refs(), views.Wants()
	pipelines := inc.topics().PipelinesOf(ctx, views)
	keep := func(i int) bool {
		if only := inc.opt.OffsetsPartitions; only != nil && refs[i].Topic == internaltopic.ConsumerOffsets.String() {
			return slices.Contains(only, refs[i].Number)
		}
		output := func(p *topics.Pipeline) bool { return slices.Contains(p.Outputs, refs[i].Topic) }
		return topics.KeepsPositions(refs[i].Topic) || wanted(refs[i].Topic, refs[i].Number) || slices.ContainsFunc(pipelines, output)
	}
	return func(yield func(*model.Partition) bool) {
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
func (inc *Incident) GroupReaders(ctx context.Context, p *model.Partition) []groupreset.Reader {
	return inc.Groups(ctx).Exported(p)
}

// CommitGapIn reports whether p holds the commits of groups and may have lost some.
func CommitGapIn(p *model.Partition) (topics.CommitGap, bool) {
	if !topics.KeepsPositions(p.Topic) {
		return topics.CommitGap{}, false
	}
	return topics.GapIn(p)
}
