package predict

import (
	"context"
	"slices"

	"kafsck/broker"
	"kafsck/incident/internal/model"
	"kafsck/internal/admin/clusterstate"
	"kafsck/internal/logs/stored"
	"kafsck/logdir"
	"kafsck/replica"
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
		settings := p.Config().OnBroker(ps.Start.Broker.ID).LogSettings(p.Compacted())
		if !settings.Delete || settings.Uploads() { // a tiered log keeps its records in remote storage
			continue
		}
		log, err := afterLoad(ctx, ps)
		if err != nil {
			return err
		}
		due := broker.Retention(&log, &settings.LogConfig, atMs)
		if log.Bytes(due.Segments(), len(log.Segments)) > 0 {
			continue
		}
		limit := settings.TimeLimit
		if due.ByTime == 0 {
			limit = settings.SizeLimit
		}
		records, err := recordsAfterLoad(p.Copies[i], ps)
		if err != nil {
			return err
		}
		ps.Expiry = model.Expiry{Records: records, Limit: limit, ByDefault: limit.Origin == clusterstate.KafkaDefault}
	}
	return nil
}

// afterLoad returns the log that a start leaves, once its records are committed.
func afterLoad(ctx context.Context, ps *model.PartitionStart) (broker.StoredLog, error) {
	l, err := stored.Read(ctx, ps.Partition, ps.Dir.Clean)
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

// recordsAfterLoad counts the records of a started log. It reads batches only where the pass over the log
// has not counted them. After a quick reading, each offset counts as a record.
func recordsAfterLoad(c *model.Copy, ps *model.PartitionStart) (int64, error) {
	switch l := c.Log; {
	case len(l.Unread) > 0:
		return ps.LogEndOffset - ps.LogStartOffset, nil
	case l.HasLegacy || ps.LogEndOffset != l.LogEndOffset || len(l.Segments) == 0:
		return model.CountRecords(c, replica.Span{From: ps.LogStartOffset, To: ps.LogEndOffset})
	case ps.LogStartOffset <= l.Segments[0].BaseOffset:
		return l.Records, nil
	default:
		deleted, err := model.CountRecords(c, replica.Span{From: l.Segments[0].BaseOffset, To: ps.LogStartOffset})
		return l.Records - deleted, err
	}
}
