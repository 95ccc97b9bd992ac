package assemble

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/logdir/extent"
	"kafsck/repair/plan"
)

// RecoverLogStart returns the log start of a copy whose log-start-offset-checkpoint is malformed, empty or missing, if
// other files prove it. A value that is too low serves deleted records again, and one that is too high deletes valid ones.
func RecoverLogStart(p *model.Partition, c *model.Copy) (offset int64, known bool) {
	x := c.Extent()
	isProved := x.Latest.IsProved() && !x.HasRemotePart() // a wrong value would delete all remote segments
	return x.Latest.Offset, x.IsLineLost && isProved
}

// NewLogStart is the start that a plan gives a log whose line is lost or impossible.
type NewLogStart struct {
	Offset int64
	// Effects say what that costs if records were deleted above it. A start without the file does the same.
	Effects []plan.Effect
}

// ChooseLogStart returns the highest start that is proved for such a log. entry is what a malformed file still has for
// it, or -1, and end is the log end after the repair.
func ChooseLogStart(p *model.Partition, c *model.Copy, entry, end int64) NewLogStart {
	x := c.Extent()
	deleted := int64(-1) // no record below it was readable, as far as any file suggests
	if x.Latest.IsPossible() {
		deleted = x.Latest.Offset
	}
	if x.Line.Strength == extent.Possible {
		deleted = max(deleted, min(x.Line.Offset, end))
	}
	entryFits := entry >= 0 && entry <= max(end, deleted)
	if entryFits {
		deleted = max(deleted, entry)
	}

	start := NewLogStart{Offset: x.Local}
	switch {
	case x.HasRemotePart(): // a wrong value would delete remote segments
		start.Offset = x.Remote.Offset
	case x.Latest.IsProved():
		start.Offset = max(x.Local, x.Latest.Offset)
	}
	firstEpoch := x.Listed.Offset
	hasEpochs := x.Listed.IsPossible()
	isContradicted := (x.HasRemotePart() || x.IsListedCurrent) && hasEpochs && firstEpoch < entry
	if entryFits && !isContradicted {
		start.Offset = max(start.Offset, entry)
	}
	// The other replicas can have missed a deletion, so only the copy's own epoch file refutes a line above its end.
	if x.Line.Offset > x.End && !hasEpochs {
		deleted = max(deleted, x.Line.Offset)
	}
	// A file that was rebuilt from the local batches would begin with them.
	if x.HasRemotePart() && x.IsLineLost && firstEpoch > x.Local {
		deleted = max(deleted, min(firstEpoch, end))
	}

	l := c.Log
	first := start.Offset // of the records that consumers get
	if !x.HasRemotePart() && len(l.Lineage) > 0 {
		first = max(first, l.Lineage[0].From)
	}
	dir := DirName(l.Partition)
	if to := min(deleted, end); first < to {
		start.Effects = append(start.Effects, plan.Effect{Kind: plan.RecordsReturn, Dir: dir, From: first, To: to})
	}
	if deleted > max(end, start.Offset) {
		start.Effects = append(start.Effects, plan.Effect{Kind: plan.OffsetsReused, Dir: dir, From: max(end, start.Offset), To: deleted})
	}
	if deleted < 0 && l.Bytes > 0 && !showsLogStart(p, c) {
		start.Effects = append(start.Effects, plan.Effect{Kind: plan.RecordsReturn, Dir: dir, Unsure: true})
	}
	return start
}

// showsLogStart reports whether a deletion would have left a trace in the copy's epoch file, or in another replica.
func showsLogStart(p *model.Partition, c *model.Copy) bool {
	return slices.ContainsFunc(p.ReadableLive(), func(o *model.Copy) bool {
		x := o.Extent()
		return x.Listed.IsPossible() || (o != c && !x.IsLineLost)
	})
}
