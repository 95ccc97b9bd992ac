package incident

import (
	"context"

	"kafsck/broker/groupreset"
	"kafsck/incident/topics"
	"kafsck/incident/txns"
)

// Tracer returns a tracer that takes the replicas as extended after a crash, unless shortest is set.
func (inc *Incident) Tracer(shortest bool) *txns.Tracer {
	return txns.NewTracer(inc.topics(), shortest)
}

// Pipelines lists the groups that commit their offsets inside transactions, without regard to any loss.
func (inc *Incident) Pipelines(ctx context.Context) []*topics.Pipeline {
	return inc.topics().Pipelines(ctx)
}

// TracePipelines judges the partitions that pipelines read and write once more, and returns what a loss means for them.
func (inc *Incident) TracePipelines(ctx context.Context) (list []groupreset.Pipeline) {
	names := map[string]bool{}
	for _, p := range inc.Pipelines(ctx) {
		names[p.ID()] = true
	}
	if len(names) == 0 {
		return nil
	}
	other := inc.With(func(o *Options) {
		o.Match, o.Compare, o.Transactions, o.Files, o.Records = nil, true, true, false, false
	})
	views := other.Groups(ctx).Views(topics.GroupFilter{Group: func(name string) bool { return names[name] }, OffsetsPartition: -1})
	for range other.MeetGroups(ctx, views) {
	}
	for _, v := range views {
		if v.Pipeline != nil {
			list = append(list, *v.Pipeline)
			list[len(list)-1].Transactions = nil
		}
	}
	return list
}
