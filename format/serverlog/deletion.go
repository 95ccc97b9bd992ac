package serverlog

import "kafsck/internal/lazy"

// DeletionCause says why a broker raised a log start. The values appear in JSON.
type DeletionCause string

// The causes. The zero value means that a line does not give one.
const (
	ByRetentionTime DeletionCause = "retention-time"
	ByRetentionSize DeletionCause = "retention-size"
	ByRequest       DeletionCause = "delete-records"
	ByLeader        DeletionCause = "leader" // a follower took over the log start of its leader
)

// The limits of a tiered topic's "local log retention" do not match, because they remove no records.
var (
	deletionCauses = []struct {
		cause   DeletionCause
		pattern pattern
	}{
		{ByRetentionTime, lazy.Regexp(`due to (?:log )?retention time (\d+)ms breach`)},
		{ByRetentionSize, lazy.Regexp(`due to (?:log )?retention size (?:in bytes )?(\d+) breach`)},
		{ByRequest, lazy.Regexp(`^client delete records request()`)},
		{ByLeader, lazy.Regexp(`^leader offset increment()`)},
	}
	belowLogStart = lazy.Regexp(`due to (?:(?:log )?retention|log start offset)`)
	firstSegment  = lazy.Regexp(`(?:baseOffset=|base offsets \[)(\d+)`)
)

// DeletionCause returns the cause in an event of kind SegmentsDeleted or LogStartMoved. limit is the value of retention.ms
// or retention.bytes at that time, or -1.
func (e *Event) DeletionCause() (cause DeletionCause, limit int64) {
	for _, c := range deletionCauses {
		if m := c.pattern().FindStringSubmatch(e.Detail); m != nil {
			return c.cause, number64(m[1])
		}
	}
	return "", -1
}

// FirstSegment returns the base offset of the first segment in an event of kind SegmentsDeleted, or -1.
func (e *Event) FirstSegment() int64 {
	if m := firstSegment().FindStringSubmatch(e.Text); m != nil {
		return number64(m[1])
	}
	return -1
}

// IsAboutLogStart reports whether the event raises the log start, or deletes the segments below it.
func (e *Event) IsAboutLogStart() bool {
	return e.Kind == LogStartMoved || (e.Kind == SegmentsDeleted && belowLogStart().MatchString(e.Detail))
}
