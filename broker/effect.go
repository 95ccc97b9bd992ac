package broker

import "strings"

// Effect is what an action does to the records of a directory.
type Effect uint8

// The effects.
const (
	// KeepsRecords: the action concerns an index, a snapshot or an empty file, or moves batches elsewhere.
	KeepsRecords Effect = iota
	// ShortensLog: a segment of the log is truncated or deleted.
	ShortensLog
	// ReplacesSegment: a segment of the log is deleted, and a finished .swap file takes its place.
	ReplacesSegment
	// DeletesSetAside: a .log.deleted file, which was no longer part of the log, is removed.
	DeletesSetAside
)

// Effect is the one answer to whether an action removes log data. It is derived from the other fields,
// so that it also holds for actions from a bundle and for those that a caller builds.
func (a Action) Effect() Effect {
	deletes := a.Action == ActDelete || a.Action == ActMarkDeleted
	switch {
	case deletes && strings.HasSuffix(a.File, ".log.deleted"):
		return DeletesSetAside
	case a.Bytes == 0:
		return KeepsRecords
	case a.Action == ActTruncate:
		return ShortensLog
	case !deletes || !strings.HasSuffix(a.File, ".log"):
		return KeepsRecords
	case a.Replaced:
		return ReplacesSegment
	}
	return ShortensLog
}

// Shortens reports whether an action takes records off the log. On a compacted topic a .swap file is the
// cleaner's output and has all that is worth keeping; on any other topic nothing says so.
func (a Action) Shortens(compacted bool) bool {
	e := a.Effect()
	return e == ShortensLog || e == ReplacesSegment && !compacted
}
