package broker

import "math"

// Reason says why the oldest segment that is not due stays on the disk.
type Reason string

// The reasons.
const (
	NothingStays     Reason = "nothing-stays"      // the log is empty, or all of it is due
	WithinRetention  Reason = "within-retention"   // the segment is too young, and the log too small
	NoLimit          Reason = "no-limit"           // the topic is neither limited nor compacted
	ActiveSegment    Reason = "active-segment"     // old records share the active segment with new ones
	FutureTimestamp  Reason = "future-timestamp"   // a timestamp in the future makes the segment young
	MissingTimeIndex Reason = "missing-time-index" // the time of the file makes the segment young
	HighWatermark    Reason = "high-watermark"     // the segment has records that are not committed
	PendingUpload    Reason = "pending-upload"     // the segment is not in remote storage yet
	OpenTransaction  Reason = "open-transaction"   // the cleaner stops at the last stable offset
	CompactionLag    Reason = "compaction-lag"     // the cleaner waits for min.compaction.lag.ms
	DirtyRatio       Reason = "dirty-ratio"        // the cleaner waits for min.cleanable.dirty.ratio
	CompactionDue    Reason = "compaction-due"     // the cleaner compacts the log next
	StuckCleaner     Reason = "stuck-cleaner"      // the cleaner should have compacted the log long ago
	CleanerDisabled  Reason = "cleaner-disabled"   // the broker has no cleaner
	Compacted        Reason = "compacted"          // the cleaner has done all that it can
)

const (
	// futureMs is how far ahead a timestamp must be to count as wrong. Kafka 4 accepts this much by default.
	futureMs = 3_600_000
	// stuckMs is how long a working cleaner may leave a log waiting while it compacts others.
	stuckMs = 3_600_000
)

// InFuture reports whether the segment's date is well after both a time and its last write.
func (s *StoredSegment) InFuture(nowMs int64) bool {
	return s.MaxTimestamp-futureMs > max(nowMs, s.ModifiedMs)
}

// Outlook is what retention and the cleaner do with a log at one time.
type Outlook struct {
	Due Due
	// Rest is the log without the segments that are due. Reason and Cleanable are about it.
	Rest      StoredLog
	Reason    Reason
	Cleanable Cleanable
}

// Forecast says what is due and why the rest stays. ranUntilMs is the last time at which the broker is
// known to have run.
func Forecast(l *StoredLog, c *LogConfig, nowMs, ranUntilMs int64) Outlook {
	o := Outlook{Due: Retention(l, c, nowMs)}
	o.Rest = l.After(o.Due.Segments())
	rest := &o.Rest
	o.Cleanable = Cleaning(rest, c, nowMs)
	committed := rest.Committed()
	uploaded := committed
	uploaded.UploadedTo = math.MaxInt64
	switch {
	case rest.Bytes(0, len(rest.Segments)) == 0:
		o.Reason = NothingStays
	case c.Compact && c.CleanerDisabled:
		o.Reason = CleanerDisabled
	case Retention(&uploaded, c, nowMs).Segments() > 0:
		o.Reason = heldBy(rest)
	case c.Compact:
		o.Reason = cleanerReason(rest, c, &o.Cleanable, min(nowMs, ranUntilMs))
		// With both policies, a wrong date matters more than a cleaner that works as configured.
		normal := o.Reason == Compacted || o.Reason == DirtyRatio || o.Reason == ActiveSegment
		if r := retentionReason(rest, c, nowMs); normal && (r == FutureTimestamp || r == MissingTimeIndex) {
			o.Reason = r
		}
	default:
		o.Reason = retentionReason(rest, c, nowMs)
	}
	return o
}

// heldBy says what keeps a first segment that is beyond a limit.
func heldBy(l *StoredLog) Reason {
	switch {
	case l.HighWatermark < l.End(0):
		return HighWatermark
	case l.OpenTransaction >= 0 && l.OpenTransaction < l.End(0):
		return OpenTransaction // only segments below the last stable offset are uploaded
	}
	return PendingUpload
}

func retentionReason(l *StoredLog, c *LogConfig, nowMs int64) Reason {
	ms, bytes := c.Limits()
	s := &l.Segments[0]
	switch active := len(l.Segments) == 1; {
	case ms < 0 && bytes < 0:
		return NoLimit
	case ms >= 0 && s.InFuture(nowMs):
		return FutureTimestamp
	case ms >= 0 && s.MaxTimestamp < 0 && s.Size > 0:
		return MissingTimeIndex
	case active && ms >= 0 && s.FirstTimestamp >= 0 && nowMs-s.FirstTimestamp > ms, active && bytes >= 0 && s.Size > bytes:
		return ActiveSegment
	}
	return WithinRetention
}

func cleanerReason(l *StoredLog, c *LogConfig, x *Cleanable, ranUntilMs int64) Reason {
	active := len(l.Segments) - 1
	waiting := l.Bytes(x.To, active)
	switch {
	case x.Chosen && chosenBy(l, c, ranUntilMs-stuckMs):
		return StuckCleaner
	case x.Chosen:
		return CompactionDue
	case waiting > x.DirtyBytes:
		return x.Limit
	case l.Segments[active].Size > l.Bytes(0, active):
		return ActiveSegment
	case x.DirtyBytes > 0:
		return DirtyRatio
	}
	return Compacted
}

// chosenBy reports whether the cleaner had to choose the log at an earlier time already. A segment was
// certainly sealed by then if the one after it was last written, or begun, before that time.
func chosenBy(l *StoredLog, c *LogConfig, thenMs int64) bool {
	n := 1
	for ; n < len(l.Segments); n++ {
		before, s := &l.Segments[n-1], &l.Segments[n]
		begun := s.FirstTimestamp >= 0 && s.FirstTimestamp < thenMs && before.ModifiedMs < thenMs
		if s.ModifiedMs >= thenMs && !begun {
			break
		}
	}
	earlier := *l
	earlier.Segments = l.Segments[:n]
	return Cleaning(&earlier, c, thenMs).Chosen
}
