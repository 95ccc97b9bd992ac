package broker

import "math"

// LogConfig is the part of a topic's configuration that decides what a broker deletes and compacts.
type LogConfig struct {
	Delete, Compact bool // cleanup.policy
	// RetentionMs and RetentionBytes are negative for no limit.
	RetentionMs, RetentionBytes int64
	// Tiered is true if remote.storage.enable is set and remote.log.copy.disable is not.
	Tiered bool
	// LocalRetentionMs and LocalRetentionBytes apply to a tiered log. -2 stands for the limits above.
	LocalRetentionMs, LocalRetentionBytes int64

	SegmentMs                              int64
	MinCompactionLagMs, MaxCompactionLagMs int64
	MinDirtyRatio                          float64
	// CleanerDisabled is true for a broker without cleaner threads.
	CleanerDisabled bool
}

// Uploads reports whether segments must be in remote storage before they are deleted. Kafka never
// tiers a compacted log.
func (c *LogConfig) Uploads() bool { return c.Tiered && !c.Compact }

// Limits returns the age and the size beyond which segments are deleted from the broker's disk.
// A negative value means no limit.
//
// Source: UnifiedLog.deleteOldSegments, localRetentionMs and localRetentionSize.
func (c *LogConfig) Limits() (ms, bytes int64) {
	const sameAsTotal = -2
	ms, bytes = c.RetentionMs, c.RetentionBytes
	if !c.Uploads() {
		if !c.Delete {
			return -1, -1
		}
		return ms, bytes
	}
	if c.LocalRetentionMs != sameAsTotal {
		ms = c.LocalRetentionMs
	}
	if c.LocalRetentionBytes != sameAsTotal {
		bytes = c.LocalRetentionBytes
	}
	return ms, bytes
}

// RollMs returns how much younger than the first batch of the active segment a new batch must be to
// start a new segment. Time alone never rolls a segment: it takes a write.
//
// Source: LogConfig.maxSegmentMs, LogSegment.shouldRoll.
func (c *LogConfig) RollMs() int64 {
	if c.Compact && c.MaxCompactionLagMs > 0 {
		return min(c.SegmentMs, c.MaxCompactionLagMs)
	}
	return c.SegmentMs
}

// StoredSegment is what retention and the cleaner know of a segment. Times are in ms since 1970.
type StoredSegment struct {
	Base int64
	Size int64 // bytes of the .log
	// MaxTimestamp is the last entry of the time index, or the largest timestamp of the batches if the
	// broker recovers or writes the segment. It is negative if there is none.
	MaxTimestamp int64
	// FirstTimestamp is the largest timestamp of the first batch, negative if unknown.
	FirstTimestamp int64
	ModifiedMs     int64 // of the .log
}

// Date returns the time from which a broker counts the segment's age.
//
// Source: LogSegment.largestTimestamp.
func (s *StoredSegment) Date() int64 {
	if s.MaxTimestamp >= 0 {
		return s.MaxTimestamp
	}
	return s.ModifiedMs
}

// StoredLog is what retention and the cleaner know of a log.
type StoredLog struct {
	Segments []StoredSegment // ascending; the last is the active one

	LogStart, LogEnd, HighWatermark int64
	// OpenTransaction is the first offset of the oldest open transaction, -1 if there is none.
	OpenTransaction int64
	// CleanedTo is the log's line in cleaner-offset-checkpoint, -1 without one.
	CleanedTo int64
	// UploadedTo is the offset after the last one in remote storage.
	UploadedTo int64
}

// End returns the offset after segment i.
func (l *StoredLog) End(i int) int64 {
	if i+1 < len(l.Segments) {
		return l.Segments[i+1].Base
	}
	return l.LogEnd
}

// Bytes returns the size of the segments [from, to).
func (l *StoredLog) Bytes(from, to int) (n int64) {
	for i := from; i < to; i++ {
		n += l.Segments[i].Size
	}
	return n
}

// Due counts the segments that one check of retention deletes, by the rule that takes them. They are
// the oldest ones of the log, in the order of the fields.
type Due struct{ ByLogStart, BySize, ByTime int }

// Segments returns the number of all of them.
func (d Due) Segments() int { return d.ByLogStart + d.BySize + d.ByTime }

// Retention predicts a check of retention at a time. Each rule stops at the first segment that it may
// not delete, so one segment keeps all later ones. The active segment is deleted like any other.
//
// Source: UnifiedLog.deleteOldSegments and deletableSegments; LogManager.cleanupLogs.
func Retention(l *StoredLog, c *LogConfig, nowMs int64) (due Due) {
	if c.Compact && c.CleanerDisabled {
		return due // only the cleaner's threads apply retention to a compacted log
	}
	next := 0
	take := func(breaches func(i int) bool) int {
		first := next
		for next < len(l.Segments) && l.deletable(next, c) && breaches(next) {
			next++
		}
		return next - first
	}
	due.ByLogStart = take(l.belowLogStart)
	ms, bytes := c.Limits()
	if bytes >= 0 {
		excess := l.Bytes(next, len(l.Segments)) - bytes
		due.BySize = take(func(i int) bool {
			excess -= l.Segments[i].Size
			return excess >= 0
		})
	}
	if ms >= 0 {
		due.ByTime = take(func(i int) bool { return nowMs-l.Segments[i].Date() > ms })
	}
	return due
}

func (l *StoredLog) belowLogStart(i int) bool {
	return i+1 < len(l.Segments) && l.End(i) <= l.LogStart
}

// deletable reports whether any rule may delete segment i.
func (l *StoredLog) deletable(i int, c *LogConfig) bool {
	switch end := l.End(i); {
	case i == len(l.Segments)-1 && l.Segments[i].Size == 0, max(l.HighWatermark, l.LogStart) < end:
		return false
	case c.Uploads():
		return end > 0 && end <= l.UploadedTo || l.belowLogStart(i)
	}
	return true
}

// After returns the log without its n oldest segments.
func (l *StoredLog) After(n int) StoredLog {
	rest := *l
	if rest.Segments = l.Segments[n:]; n > 0 {
		rest.LogStart = max(l.LogStart, l.End(n-1))
	}
	return rest
}

// Committed returns the log as it is once all its records are replicated.
func (l *StoredLog) Committed() StoredLog {
	all := *l
	all.HighWatermark = math.MaxInt64
	return all
}
