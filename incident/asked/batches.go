package asked

import (
	"context"
	"slices"

	"kafsck/batch"
	"kafsck/diff"
	"kafsck/format/restorecall"
	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// This file has the two questions that need the content of the leader's batches.

// Kafka's default for max.message.bytes is a little over 1 MiB, so smallFetch has room for any usual batch.
const smallFetch = 2 << 20

// leadersBatches returns those that have an offset of a range. It returns nil unless it gets all of them in a small fetch.
func (c *comparison) leadersBatches(ctx context.Context, s replica.Span) (list []batch.View) {
	if c.p.Cluster.Probe == nil {
		return nil
	}
	q := model.QuestionOnBatches(c.p, []replica.Span{s})
	q.MaxBytes = smallFetch
	data, ending := c.p.Cluster.Probe(ctx, q)
	for ending.Outcome == restorecall.Complete && len(data) > 0 {
		h, err := batch.ParseHeader(data)
		if err != nil || h.Size() > int64(len(data)) {
			return nil
		}
		list = append(list, batch.View{Header: h, Raw: data[:h.Size()]})
		data = data[h.Size():]
	}
	return list
}

// emptiedSegment returns where an empty segment begins in which the leader has the latest value of a key, or nil. The cleaner
// leaves the same files if it removes every record. It may have removed a tombstone of that key too, anywhere below its offset,
// so the proof needs all of the leader's batches up to there.
func (c *comparison) emptiedSegment(ctx context.Context) *int64 {
	log := c.own.Log
	cleaned := replica.Span{From: max(log.LogStartOffset, c.State.Log.Start), To: min(log.Partition.Cleaner().Possible, c.From)}
	var empty []replica.Span
	var bytes int64
	for i := 1; i < len(log.Segments) && log.Segments[i-1].BaseOffset < cleaned.To; i++ {
		s := log.Segments[i-1]
		bytes += s.Log.Size
		if s.Log.Size == 0 {
			empty = append(empty, replica.Span{From: s.BaseOffset, To: log.Segments[i].BaseOffset})
		}
	}
	empty = spans.Clip(empty, cleaned.From, cleaned.To)
	isSettled := !c.own.Activity().IsLocked() && !slices.ContainsFunc(log.Partition.Segments, isRenamed)
	// Most healthy compacted logs have an empty segment, so the sizes come first.
	mayHaveMore := c.State.Log.Bytes == nil || *c.State.Log.Bytes > log.Bytes
	if len(empty) == 0 || bytes > smallFetch/2 {
		return nil
	}
	if !isSettled || !mayHaveMore {
		return nil
	}
	cleaned.From = empty[0].From
	if !diff.LacksLatestValue(c.own.Content(), empty, c.leadersBatches(ctx, cleaned)) {
		return nil
	}
	return &empty[0].From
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
	first := c.leadersBatches(ctx, replica.Span{From: leader.Start, To: leader.Start + 1})
	c.RefusesFirstBatch = len(first) > 0 && first[0].BaseOffset < leader.Start
}
