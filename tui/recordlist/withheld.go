package recordlist

import (
	"fmt"

	"kafsck/replica/visibility"
	"kafsck/tui/logmap"
	"kafsck/verdict/narrate"
)

// limits returns those that apply to a row. It has none in the results of a search, whose rows have their own facts, and none if
// it is lost, because no change of a limit would then bring it to consumers.
func (r *row) limits() *logmap.Limits {
	if r.source.survey == nil || len(r.holders) > 0 || r.lost {
		return new(logmap.Limits)
	}
	return &r.source.evidence().Limits
}

// isTruncated reports whether the record is in the earlier copy of a broker, which has truncated it since.
func (r *row) isTruncated() bool {
	return r.source.survey != nil && r.source.evidence().HasTruncated(r.record.Offset)
}

func (r *row) isDeleted() bool {
	return r.facts().BelowLogStart || r.limits().IsDeleted(r.record.Offset)
}

func (r *row) mayBeDeleted() bool {
	return r.facts().MayBeBelowLogStart || r.record.Offset < r.limits().InDoubtBelow
}

func (r *row) isInOpenTransaction() bool {
	return r.inTransaction() && (r.outcome() == visibility.Open || r.outcome() == visibility.Hanging)
}

// fadedAs returns the sign of a record that a read_committed consumer does not get. Lasting reasons come first.
func (r *row) fadedAs() string {
	switch {
	case r.record == nil:
		return ""
	case r.isTruncated():
		return string(logmap.SignTruncated)
	case r.isDeleted():
		return string(logmap.SignDeleted)
	case r.record.IsControl():
		return "m"
	case r.inTransaction() && r.outcome() == visibility.Aborted:
		return "a"
	case r.limits().IsAboveWatermark(r.record.Offset):
		return string(logmap.SignWatermark)
	case r.isInOpenTransaction(), r.limits().IsUnstable(r.record.Offset):
		return string(logmap.SignOpen)
	}
	return ""
}

// transactionLevel colours the outcome of a transaction that blocks consumers.
func (r *row) transactionLevel() narrate.Level {
	return narrate.LevelWarning.When(r.isInOpenTransaction())
}

// whyHeldBack says what consumers wait for before they get a record, or returns "".
func (r *row) whyHeldBack() string {
	switch l := r.limits(); {
	case r.isDeleted():
	case l.IsUnstable(r.record.Offset):
		return fmt.Sprintf("read_committed consumers wait at the open transaction at offset %d.", l.OpenFrom)
	case l.IsAboveWatermark(r.record.Offset):
		return fmt.Sprintf("The checkpointed high watermark, %d, has not passed this record.", *l.Watermark)
	}
	return ""
}
