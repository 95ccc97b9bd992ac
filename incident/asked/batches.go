package asked

import (
	"context"

	"kafsck/batch"
	"kafsck/format/restorecall"
	"kafsck/incident/model"
	"kafsck/replica"
)

// Kafka's default for max.message.bytes is a little over 1 MiB, so smallFetch has room for any usual batch.
const smallFetch = 2 << 20

// maxSampled limits the memory for the batches of one log.
const maxSampled = 64 << 20

// sample returns the leader's first batches in each of some ranges, as far as they have arrived. bytes is about how much it takes
// of one range.
func (c *comparison) sample(ctx context.Context, ranges []replica.Span, bytes int64) (list []batch.View, isComplete bool) {
	if c.p.Cluster.Probe == nil {
		return nil, false
	}
	q := model.QuestionOnBatches(c.p, ranges)
	q.SampleBytes = bytes
	q.MaxBytes = min(int64(len(ranges))*(bytes+smallFetch), maxSampled)
	data, ending := c.p.Cluster.Probe(ctx, q)
	for len(data) > 0 {
		h, err := batch.ParseHeader(data)
		if err != nil || h.Size() > int64(len(data)) {
			return list, false
		}
		list = append(list, batch.View{Header: h, Raw: data[:h.Size()]})
		data = data[h.Size():]
	}
	return list, ending.Outcome == restorecall.Complete
}

// findRefusedBatch sets RefusesFirstBatch. A deletion of records can put the leader's log start inside a batch, and takes the
// older epochs with it. A follower that has diverged earlier then truncates only to that offset, and refuses the batch for good
// (Partition.appendRecordsToFollowerOrFutureReplica).
func (c *comparison) findRefusedBatch(ctx context.Context) {
	leader := c.State.Log
	endsAtLeadersStart := c.From == leader.Start && c.own.Log.LogStartOffset < c.From
	if !endsAtLeadersStart || leader.Start == leader.End {
		return
	}
	first, _ := c.sample(ctx, []replica.Span{{From: leader.Start, To: leader.Start + 1}}, 1)
	c.RefusesFirstBatch = len(first) > 0 && first[0].BaseOffset < leader.Start
}
