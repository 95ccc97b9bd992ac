package reinstate

import (
	"time"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/logread"
	"kafsck/replica/stored"
)

// Compacted reports whether a copy belongs to a compacted topic. A directory that was set aside has lost its line in
// cleaner-offset-checkpoint, so missing offsets have to serve as evidence.
func Compacted(p *model.Partition, c *model.Copy) bool {
	missing := func(a anomaly.Anomaly) bool { return a.Kind == anomaly.Gap || a.Kind == anomaly.SegmentGap }
	l := c.Log
	beginsLate := len(l.Lineage) > 0 && l.Lineage[0].From > l.Segments[0].BaseOffset
	return p.Compacted() || l.Sparse || c.State != replica.Live && (beginsLate || l.Anomalies.Any(missing))
}

// horizon is how far ahead retention is predicted. Records that survive only a few more minutes do not count as saved.
const horizon = 24 * time.Hour

// AddExpiry adds to total what retention will delete from a copy within a day, and returns the sum. total may be nil,
// and stays nil if nothing is deleted.
func AddExpiry(r *logread.Reader, total *plan.Expiry, c *model.Copy, config clusterstate.TopicConfig, now time.Time) *plan.Expiry {
	settings := config.LogSettings(false)
	if !settings.Delete || settings.Uploads() || c.Log.Bytes == 0 {
		return total
	}
	files, err := stored.Read(r.Ctx, c.Log.Partition, false)
	if !r.Check(err) {
		return total
	}
	files.LogStart, files.LogEnd = c.Log.LogStartOffset, c.Log.LogEndOffset
	log := files.Committed()
	due := broker.Retention(&log, &settings.LogConfig, now.Add(horizon).UnixMilli())
	if due.ByTime+due.BySize == 0 {
		return total
	}
	limit := settings.TimeLimit
	if due.ByTime == 0 {
		limit = settings.SizeLimit
	}
	return addOffsets(total, limit, max(log.End(due.Segments()-1)-log.LogStart, 0))
}

// AddRemoteExpiry is AddExpiry for the remote segments of a copy's partition, which must be in ascending order.
func AddRemoteExpiry(total *plan.Expiry, segments []topics.RemoteSegment, c *model.Copy, config clusterstate.TopicConfig, now time.Time) *plan.Expiry {
	segments = lists.Filter(segments, func(s topics.RemoteSegment) bool { return s.Held() })
	var size, uploaded int64
	for _, s := range segments {
		size += int64(s.SizeBytes)
		uploaded = max(uploaded, s.To)
	}
	for _, s := range c.Log.Segments {
		if s.BaseOffset >= uploaded {
			size += s.Log.Size
		}
	}
	timeLimit := config.Get(clusterstate.RetentionMs)
	sizeLimit := config.Get(clusterstate.RetentionBytes)
	var counted int64 // segments of different leaders may overlap
	for _, s := range segments {
		size -= int64(s.SizeBytes)
		offsets := max(s.To-max(s.From, counted), 0)
		counted = max(counted, s.To)
		switch {
		case timeLimit.Int() >= 0 && s.MaxTimestampMs <= now.Add(horizon).UnixMilli()-timeLimit.Int():
			total = addOffsets(total, timeLimit, offsets)
		case sizeLimit.Int() >= 0 && size >= sizeLimit.Int():
			total = addOffsets(total, sizeLimit, offsets)
		default:
			return total
		}
	}
	return total
}

func addOffsets(total *plan.Expiry, limit clusterstate.Setting, offsets int64) *plan.Expiry {
	if total == nil {
		total = &plan.Expiry{Setting: limit.Name, Value: limit.Value, Assumed: limit.Assumed}
	}
	total.Offsets += offsets
	return total
}
