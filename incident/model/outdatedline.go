package model

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/internal/lists"
)

// isLineOutdated reports whether a copy's line in log-start-offset-checkpoint is from before a truncation. A follower that
// truncates below its log start lowers that start (UnifiedLog.truncateTo), and checkpoints it up to a minute later. After a crash
// in between, the old line hides the records that it has fetched since.
func (p *Partition) isLineOutdated(c *Copy, line int64) bool {
	dir := c.Log.Partition.LogDir
	if dir.CleanShutdown || (line <= localStart(c) && !p.Tiered()) {
		return false
	}
	first, ok := firstEntry(c)
	hidden := fileEpochs(c).EpochFor(line - 1)
	fitsBatches := line <= localStart(c) || line > c.Log.LogEndOffset || c.Log.Lineage.At(line-1) == hidden
	if !ok || first.StartOffset >= line || !fitsBatches {
		return false
	}
	peers := lists.Filter(p.witnesses(c), func(other *Copy) bool { return other.Log.Lineage.Has(hidden) })
	hasDeleted := func(other *Copy) bool {
		theirs, ok := firstEntry(other)
		return ok && theirs.StartOffset >= line
	}
	if slices.ContainsFunc(peers, hasDeleted) {
		return false
	}
	// A deletion cannot be older than the leader that wrote its records.
	written := c.timeOfCheckpoint(dir.LogStarts)
	elected, found := lists.Find(p.Changes, func(x kraft.Change) bool { return x.LeaderEpoch == hidden })
	isDated := found && !elected.FromSnapshot && !written.IsZero()
	if isDated && isLineLagging(c) && written.Add(CopySlack).UnixMilli() < elected.TimeMs {
		return true
	}
	// Otherwise a deletion may have come while the files were copied.
	isInOrder := isLineLagging(c) || !c.mayBeRunning()
	followsUnclean := slices.ContainsFunc(p.Changes, func(x kraft.Change) bool { return x.Unclean && x.LeaderEpoch <= hidden })
	isServedElsewhere := slices.ContainsFunc(peers, func(other *Copy) bool {
		return other.Log.LogStartOffset < line && other.Log.Lineage.At(line-1) == hidden
	})
	return isInOrder && followsUnclean && isServedElsewhere
}
