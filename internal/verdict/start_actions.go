package verdict

import (
	"path"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/incident"
)

// ActionMatters reports whether an action removes log bytes other than zeros, or a file with lost records.
func ActionMatters(ps *incident.PartitionStart, x broker.Action) bool {
	switch x.Action {
	case broker.ActTruncate:
		return x.Bytes > 0 && !ps.CopiedRunning && !CutsOnlyZeros(ps)
	case broker.ActMarkDeleted:
		return ShortensLog(ps, x)
	case broker.ActDelete:
		return ShortensLog(ps, x) || slices.ContainsFunc(ps.Gone, func(g incident.GoneRecords) bool { return path.Base(g.File) == x.File })
	case broker.ActSplit:
		return true
	}
	return false
}

// CutsOnlyZeros reports whether all that a start cuts off a log is zeros, and nothing that was committed
// is missing afterwards.
func CutsOnlyZeros(ps *incident.PartitionStart) bool {
	for _, x := range ps.Actions {
		if ShortensLog(ps, x) && x.From < x.ToOffset {
			return false
		}
	}
	return ps.Cut.Harmless() && CutBytes(ps) == ps.Cut.Bytes && ps.BelowWatermark.From >= ps.BelowWatermark.To
}

// CutBytes is what the actions of a start take off a log.
func CutBytes(ps *incident.PartitionStart) int64 {
	var n int64
	for _, x := range ps.Actions {
		if ShortensLog(ps, x) {
			n += x.Bytes
		}
	}
	return n
}

// ShortensLog reports whether an action takes bytes off the log, and no finished compaction replaces them.
func ShortensLog(ps *incident.PartitionStart, x broker.Action) bool {
	switch x.Action {
	case broker.ActTruncate, broker.ActMarkDeleted, broker.ActDelete:
		return strings.HasSuffix(x.File, ".log") && x.Bytes > 0 && !ps.CopiedRunning && !(x.Replaced && ps.Compacted)
	}
	return false
}

// LoadCuts reports whether a load takes bytes of a log away: a cut, or a segment of the log that is
// deleted with something in it. Files that were set aside before do not count.
func LoadCuts(sp *broker.StartedPartition) bool {
	return slices.ContainsFunc(sp.Actions, func(x broker.Action) bool {
		switch x.Action {
		case broker.ActTruncate, broker.ActMarkDeleted, broker.ActDelete:
			return x.Bytes > 0 && strings.HasSuffix(x.File, ".log")
		}
		return false
	})
}
