package verdict

import (
	"path"
	"slices"

	"kafsck/broker"
	"kafsck/incident/model"
)

// ActionMatters reports whether an action removes log bytes other than zeros, or a file with lost records.
func ActionMatters(ps *model.PartitionStart, x broker.Action) bool {
	switch x.Action {
	case broker.ActTruncate:
		return x.Bytes > 0 && !ps.CopiedRunning && !CutsOnlyZeros(ps)
	case broker.ActMarkDeleted:
		return ShortensLog(ps, x)
	case broker.ActDelete:
		return ShortensLog(ps, x) || holdsGone(ps, x.File)
	case broker.ActSplit:
		return true
	}
	return false
}

// holdsGone reports whether a file has records that exist nowhere else after the start.
func holdsGone(ps *model.PartitionStart, name string) bool {
	return slices.ContainsFunc(ps.Gone, func(g model.GoneRecords) bool { return path.Base(g.File) == name })
}

// CutsOnlyZeros reports whether a start truncates only zeros, and no committed record is missing afterwards.
func CutsOnlyZeros(ps *model.PartitionStart) bool {
	for _, x := range ps.Actions {
		if ShortensLog(ps, x) && x.From < x.ToOffset {
			return false
		}
	}
	return ps.Cut.Harmless() && CutBytes(ps) == ps.Cut.Bytes && ps.BelowWatermark.From >= ps.BelowWatermark.To
}

// CutBytes returns the number of bytes that a start removes from a log.
func CutBytes(ps *model.PartitionStart) int64 {
	var n int64
	for _, x := range ps.Actions {
		if ShortensLog(ps, x) {
			n += x.Bytes
		}
	}
	return n
}

// ShortensLog reports whether an action removes bytes from the log that no finished compaction replaces.
func ShortensLog(ps *model.PartitionStart, x broker.Action) bool {
	return x.Shortens(ps.Compacted) && !ps.CopiedRunning
}

// LoadCuts reports whether loading removes records from a log that is not compacted, such as the metadata log.
func LoadCuts(sp *broker.StartedPartition) bool {
	return slices.ContainsFunc(sp.Actions, func(x broker.Action) bool { return x.Shortens(false) })
}
