package reinstate

import (
	"time"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/internal/admin/clusterstate"
	"kafsck/internal/logs/logread"
	"kafsck/internal/logs/stored"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// Compacted reports whether a copy belongs to a compacted topic. A directory that was set aside has lost its line in
// cleaner-offset-checkpoint, so missing offsets have to serve as evidence.
func Compacted(p *incident.Partition, c *incident.Copy) bool {
	missing := func(a replica.Anomaly) bool { return a.Kind == replica.Gap || a.Kind == replica.SegmentGap }
	l := c.Log
	beginsLate := len(l.Lineage) > 0 && l.Lineage[0].From > l.Segments[0].BaseOffset
	return p.Compacted() || l.Sparse || c.State != replica.Live && (beginsLate || l.Anomalies.Any(missing))
}

// horizon is how far ahead retention is predicted. Records that survive only a few more minutes do not count as saved.
const horizon = 24 * time.Hour

// AddExpiry adds to total what retention will delete from a copy within a day, and returns the sum. total may be nil,
// and stays nil if nothing is deleted.
func AddExpiry(r *logread.Reader, total *plan.Expiry, c *incident.Copy, config clusterstate.TopicConfig, now time.Time) *plan.Expiry {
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
	if total == nil {
		limit := settings.TimeLimit
		if due.ByTime == 0 {
			limit = settings.SizeLimit
		}
		total = &plan.Expiry{Setting: limit.Name, Value: limit.Value, Assumed: limit.Assumed}
	}
	total.Offsets += max(log.End(due.Segments()-1)-log.LogStart, 0)
	return total
}
