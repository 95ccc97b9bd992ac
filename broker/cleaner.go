package broker

// Cleanable is the part of a compacted log that the cleaner may work on.
type Cleanable struct {
	// FirstDirty is the first offset that has not been compacted.
	FirstDirty int64
	// The segments [From, To) are dirty and may be cleaned. All before them are rewritten with them.
	From, To int
	// CleanBytes is the size of the segments that begin below FirstDirty, DirtyBytes that of [From, To).
	CleanBytes, DirtyBytes int64
	// Limit says why segment To may not be cleaned.
	Limit Reason
	// Chosen is true if the cleaner compacts the log now.
	Chosen bool
}

// Ratio returns the share that Kafka compares with min.cleanable.dirty.ratio.
func (c *Cleanable) Ratio() float64 {
	if c.DirtyBytes == 0 {
		return 0
	}
	return float64(c.DirtyBytes) / float64(c.CleanBytes+c.DirtyBytes)
}

// Cleaning predicts whether a working cleaner chooses a log at a time.
//
// Source: LogCleanerManager.grabFilthiestCompactedLog, cleanableOffsets, calculateCleanableBytes and
// maxCompactionDelay; LogToClean.
func Cleaning(l *StoredLog, c *LogConfig, nowMs int64) Cleanable {
	x := Cleanable{FirstDirty: l.CleanedTo, Limit: ActiveSegment}
	if !c.Compact || len(l.Segments) == 0 {
		return x
	}
	if x.FirstDirty < l.LogStart || x.FirstDirty > l.LogEnd {
		x.FirstDirty = l.LogStart
	}
	active := len(l.Segments) - 1
	x.From, x.To = l.holding(x.FirstDirty), active
	stopAt := func(segment int, why Reason) {
		if segment = max(segment, x.From); segment < x.To {
			x.To, x.Limit = segment, why
		}
	}
	stopAt(l.holding(l.HighWatermark), HighWatermark)
	if l.OpenTransaction >= 0 {
		stopAt(l.holding(l.OpenTransaction), OpenTransaction)
	}
	overdue := false
	for i := x.From; i < active; i++ {
		s := &l.Segments[i]
		if c.MinCompactionLagMs > 0 && s.Date() > nowMs-c.MinCompactionLagMs {
			stopAt(i, CompactionLag)
		}
		overdue = overdue || s.FirstTimestamp > 0 && s.FirstTimestamp < nowMs-max(c.MaxCompactionLagMs, 0)
	}
	// A segment with the first dirty offset inside it counts on both sides, as it does in Kafka.
	for i := 0; i <= active && l.Segments[i].Base < x.FirstDirty; i++ {
		x.CleanBytes += l.Segments[i].Size
	}
	x.DirtyBytes = l.Bytes(x.From, x.To)
	x.Chosen = x.DirtyBytes > 0 && (overdue || x.Ratio() > c.MinDirtyRatio)
	return x
}

// holding returns the last segment that begins at or below an offset, or else the first.
func (l *StoredLog) holding(offset int64) int {
	i := len(l.Segments) - 1
	for i > 0 && l.Segments[i].Base > offset {
		i--
	}
	return i
}
