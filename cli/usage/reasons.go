package usage

import (
	"fmt"
	"math"

	"kafsck/broker"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// why explains why the replica's data stay on disk. The text does not name the replica; the caller
// does.
func (x *Replica) why() string {
	s, rest := x.settings, &x.Rest
	ms, bytes := s.Limits()
	oldest, active := &rest.Segments[0], lists.LastOrNil(rest.Segments)
	expires := words.Time(oldest.Date() + min(max(ms, 0), math.MaxInt64-max(oldest.Date(), 0)))
	switch x.Reason {
	case broker.WithinRetention:
		if ms < 0 {
			return fmt.Sprintf("Without its oldest segment, this log would be smaller than %s (%s), which applies to each partition.", s.SizeLimit.Name, words.Bytes(bytes))
		}
		return fmt.Sprintf("Its oldest segment expires at %s, %s after its newest record.", expires, duration(ms))
	case broker.NoLimit:
		return "Its topic has no limit of time or size, and is not compacted."
	case broker.ActiveSegment:
		since := ""
		if active.FirstTimestamp >= 0 {
			since = ", which began at " + words.Time(active.FirstTimestamp)
		}
		return fmt.Sprintf("Its records are in the active segment%s. %s Only a write rolls it, after %s or when it is full.", since,
			words.If(s.Compact, "Kafka never compacts that segment.", "Kafka deletes only entire segments."), duration(s.RollMs()))
	case broker.FutureTimestamp:
		return fmt.Sprintf("Segment %d has a record dated %s. Because of that timestamp, Kafka keeps this segment and all later ones.", oldest.Base, words.Time(oldest.MaxTimestamp))
	case broker.MissingTimeIndex:
		return fmt.Sprintf("The time index of segment %d is missing or empty. Kafka dates the segment by its file instead, and keeps it until %s.", oldest.Base, expires)
	case NoTimestamps:
		return fmt.Sprintf("The records of segment %d have no timestamps. Kafka dates the segment by its file instead, and keeps it until %s.", oldest.Base, expires)
	case broker.HighWatermark:
		return fmt.Sprintf("Its high watermark is %d and its log end offset is %d. Kafka keeps every segment with uncommitted records.%s", rest.HighWatermark, rest.LogEnd,
			words.When(x.checkpointMayLag(), " The broker may not have checkpointed a newer high watermark yet. In that case retention deletes these segments too."))
	case broker.PendingUpload:
		if x.uploadsUnknown {
			return "Its oldest segment stays until it is in remote storage. The inputs lack the partition of __remote_log_metadata that shows whether the segment has been uploaded."
		}
		return fmt.Sprintf("Segment %d is beyond the local retention, and stays until it is in remote storage.", oldest.Base)
	case broker.OpenTransaction:
		return fmt.Sprintf("Producer %d has had a transaction open since offset %d, and last wrote at %s. Kafka %s nothing after that offset.",
			x.log.Producer, rest.OpenTransaction, words.Time(x.log.TransactionMs), words.If(s.Compact, "compacts", "uploads"))
	case broker.CompactionLag:
		return fmt.Sprintf("Segment %d has records younger than min.compaction.lag.ms (%s).", rest.Segments[x.Cleanable.To].Base, duration(s.MinCompactionLagMs))
	case broker.DirtyRatio:
		return fmt.Sprintf("This log is %s dirty, and the cleaner waits for more than %s (min.cleanable.dirty.ratio).", percent(x.Cleanable.Ratio()), percent(s.MinDirtyRatio))
	case broker.CompactionDue:
		return "This log is " + percent(x.Cleanable.Ratio()) + " dirty, and a running broker compacts it within minutes. If that does not happen, see kafsck explain stuck-cleaner."
	case broker.StuckCleaner:
		return "This log is " + percent(x.Cleanable.Ratio()) + " dirty, and was due for compaction more than an hour before the broker's last write. The cleaner has probably stopped compacting this log."
	case broker.CleanerDisabled:
		return "Its broker has no log cleaner, so nothing is removed from any compacted topic."
	}
	return "This log is compacted. The newest record of every key stays until a tombstone replaces it."
}

// limit formats the cleanup policy and the retention limits for a table cell.
func (s *settings) limit() string {
	var parts words.Phrases
	if s.Compact {
		parts.Add("compact")
	}
	ms, bytes := s.Limits()
	if ms >= 0 {
		parts.Add(duration(ms))
	}
	if bytes >= 0 {
		parts.Add(words.Bytes(bytes))
	}
	if len(parts) == 0 {
		return "none"
	}
	return words.Join(parts, ", ") + words.When(s.Uploads(), " local")
}

var leftoverNames = map[LeftoverKind]string{
	DeleteDirectory: "-delete directories",
	StrayDirectory:  "stray directories, which Kafka never deletes",
	DeletedTopic:    "directories of deleted topics",
	DeletedFiles:    ".deleted files",
	CleanedFiles:    ".cleaned files",
	InterruptedSwap: "an unfinished compaction, which must stay",
}
