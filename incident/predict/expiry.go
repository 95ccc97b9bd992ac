package predict

import (
	"context"
	"errors"
	"slices"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/incident/model"
	"kafsck/internal/parse"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/stored"
)

// Expiries finds the logs that the first check of retention after a start deletes entirely. The deletion of
// only the oldest segments is the normal work of a broker.
func Expiries(ctx context.Context, inc *model.Inputs, p *model.Partition) error {
	atMs := inc.Options.Starts.RetentionAtMs
	if atMs == 0 {
		return nil
	}
	for _, ps := range p.Starts {
		served := ps.Loaded != nil && ps.Loaded.Outcome == broker.OK && ps.Stray == "" && ps.RemovedAt < 0 && ps.Partition.State == logdir.Live
		i := slices.IndexFunc(p.Copies, func(c *model.Copy) bool { return c.State == replica.Live && c.Readable() && p.DirOf(c) == ps.Partition })
		if !served || i < 0 || ps.LogStartOffset >= ps.LogEndOffset {
			continue
		}
		expiry, empties, err := expiryOf(p, ps.Start.Broker.ID, atMs, func() (broker.StoredLog, error) { return afterLoad(ctx, ps) })
		if err != nil {
			return err
		}
		if !empties {
			continue
		}
		if expiry.Records, _, err = model.EstimateRecords(p.Copies[i], replica.Span{From: ps.LogStartOffset, To: ps.LogEndOffset}); err != nil {
			return err
		}
		ps.Expiry = expiry
	}
	return nil
}

// ExpiringCopies applies the rule of Expiries to the replicas of stopped brokers as they are on disk, without
// the cost of predicting the start. It leaves out logs that expire only by Kafka's default, and logs that are
// dated 1970 by a fault with a finding of its own.
func ExpiringCopies(ctx context.Context, inc *model.Inputs, p *model.Partition) (out []model.ExpiringCopy) {
	if inc.Options.RetentionAtMs == 0 || p.Metadata.Removed || p.Metadata.Foreign {
		return nil
	}
	for _, c := range p.ReadableLive() {
		dir, settings, last := p.DirOf(c), p.Config().OnBroker(c.Broker.ID).LogSettings(p.Compacted()), p.Metadata.Last()
		switch {
		case dir == nil, c.Activity().IsLocked(), c.Activity().IsAssumedToServe(), c.Log.LogStartOffset >= c.Log.LogEndOffset:
			continue
		case last != nil && c.Broker.Known && !slices.Contains(last.Replicas, c.Broker.ID):
			continue // the broker does not serve this directory
		case settings.TimeLimit.Origin == clusterstate.KafkaDefault && settings.SizeLimit.Origin == clusterstate.KafkaDefault:
			continue // saves reading the indexes
		}
		var log broker.StoredLog
		expiry, empties, err := expiryOf(p, c.Broker.ID, inc.Options.RetentionAtMs, func() (broker.StoredLog, error) {
			l, err := stored.Read(ctx, dir, dir.LogDir.CleanShutdown)
			if err == nil {
				log = l.Committed()
				log.LogStart, log.LogEnd = c.Log.LogStartOffset, c.Log.LogEndOffset
			}
			return log, err
		})
		if err != nil && ctx.Err() == nil && !errors.Is(err, stored.ErrOlderSegments) {
			p.ReadFailed(c.Dir, err)
		}
		zeroed := slices.ContainsFunc(log.Segments, func(s broker.StoredSegment) bool { return s.Size > 0 && s.MaxTimestamp == 0 })
		if empties && !expiry.ByDefault && !expiry.InSeconds && !zeroed {
			out = append(out, model.ExpiringCopy{Copy: c, Limit: expiry.Limit})
		}
	}
	return out
}

// expiryOf decides whether a check of retention deletes all records of a broker's log, and why. It does not
// count the records. It calls read only if the settings allow such a deletion.
func expiryOf(p *model.Partition, brokerID int32, atMs int64, read func() (broker.StoredLog, error)) (e model.Expiry, empties bool, err error) {
	settings := p.Config().OnBroker(brokerID).LogSettings(p.Compacted())
	if !settings.Delete || settings.Uploads() { // a tiered log keeps its records in remote storage
		return e, false, nil
	}
	log, err := read()
	if err != nil {
		return e, false, err
	}
	due := broker.Retention(&log, &settings.LogConfig, atMs)
	if due.Segments() == 0 || log.Bytes(due.Segments(), len(log.Segments)) > 0 {
		return e, false, nil
	}
	e.Limit = settings.SizeLimit
	if due.ByTime > 0 {
		e.Limit = settings.TimeLimit
		e.InSeconds = !slices.ContainsFunc(log.Segments, func(s broker.StoredSegment) bool { return s.Size > 0 && !parse.LooksLikeSeconds(s.Date()) })
	}
	e.ByDefault = e.Limit.Origin == clusterstate.KafkaDefault && !e.InSeconds
	return e, true, nil
}

// afterLoad returns the log that a start leaves, once its records are committed.
func afterLoad(ctx context.Context, ps *model.PartitionStart) (broker.StoredLog, error) {
	dir, _ := logdir.ListAgain(ps.Partition) // a running broker may have rolled it since its start was predicted
	l, err := stored.Read(ctx, dir, ps.Dir.Clean)
	if err != nil {
		return broker.StoredLog{}, err
	}
	log := l.Committed()
	log.Segments, log.LogStart, log.LogEnd = nil, ps.LogStartOffset, ps.LogEndOffset
	next := 0
	for _, loaded := range ps.Segments {
		for next < len(l.Segments)-1 && l.Segments[next+1].Base <= loaded.Base {
			next++
		}
		var s broker.StoredSegment
		if next < len(l.Segments) {
			s = l.Segments[next]
		}
		s.Base, s.Size = loaded.Base, loaded.Size
		log.Segments = append(log.Segments, s)
	}
	return log, nil
}
