package logstart

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir/extent"
)

// doubtLine judges a line of log-start-offset-checkpoint that lies above the first entry of the copy's leader-epoch-checkpoint.
// A deletion cuts that file first, so one of the two is wrong. The line can be from before a truncation: a follower that
// truncates below its log start lowers that start (UnifiedLog.truncateTo), and checkpoints it up to a minute later.
func (p partition) doubtLine(c *model.Copy, line int64) (claim extent.Claim, isDoubted bool) {
	first, ok := model.FirstEntry(c)
	hidesRecords := line > model.LocalStart(c) || p.Tiered()
	if !ok || first.StartOffset >= line || !hidesRecords {
		return claim, false
	}
	hidden := model.FileEpochs(c).EpochFor(line - 1)
	isInLog := model.LocalStart(c) < line && line <= c.Log.LogEndOffset
	if (isInLog && !fitsBatches(c, line, hidden)) || p.isDeletedElsewhere(c, line, hidden) {
		return claim, false
	}
	claim = extent.Claim{Offset: line, Strength: extent.Possible, Why: "leader-epoch-checkpoint begins below it, and a deletion would have cut that file first"}
	if p.isLineOlderThanEpoch(c, hidden) {
		claim.Strength = extent.Refuted
		return claim, true
	}
	if isInLog && p.isListedCurrent(c) {
		return claim, true
	}
	// Otherwise a deletion may have come while the files were copied.
	isInOrder := isLineLagging(c) || !c.Activity().IsAssumedToServe()
	return claim, isInOrder && p.isServedElsewhere(c, line, hidden)
}

// isLineUndecided reports whether a doubted line is contradicted by the copy's own epoch file alone. Since Kafka 3.8, that
// file is written by a scheduler which a shutdown stops before the fetchers, so it can miss a last deletion.
func (p partition) isLineUndecided(c *model.Copy, x extent.Extent) bool {
	line := x.Line.Offset
	if x.Line.Strength != extent.Possible || line > x.End {
		return false
	}
	hidden := model.FileEpochs(c).EpochFor(line - 1)
	return !p.isRefutedByLeader(c, line, hidden) && !p.isServedByWitness(c, line, hidden)
}

// fitsBatches reports whether the batches below a line have the epoch that leader-epoch-checkpoint gives them, or are gone.
func fitsBatches(c *model.Copy, line int64, hidden int32) bool {
	own := c.Log.Epochs().At(line - 1)
	return own == hidden || own < 0
}

// isListedCurrent returns Extent.IsListedCurrent.
func (p partition) isListedCurrent(c *model.Copy) bool {
	tiered, _ := p.isTiered(c)
	return c.State.Served() && c.Log.Partition.LogDir.CleanShutdown && tiered == extent.Refuted
}

// isLineOlderThanEpoch reports whether a line was written before the leader of the records below it was elected.
func (p partition) isLineOlderThanEpoch(c *model.Copy, hidden int32) bool {
	written := c.TimeOfCheckpoint(c.Log.Partition.LogDir.LogStarts)
	elected, found := lists.Find(p.Changes, func(x kraft.Change) bool { return x.LeaderEpoch == hidden })
	isDated := found && !elected.FromSnapshot && !written.IsZero()
	return isDated && isLineLagging(c) && written.Add(model.CopySlack).UnixMilli() < elected.TimeMs
}

// isDeletedElsewhere reports whether the running leader, or another replica with the same records, confirms a copy's line.
func (p partition) isDeletedElsewhere(c *model.Copy, line int64, hidden int32) bool {
	if p.isDeletedOnLeader(c, line) {
		return true
	}
	return slices.ContainsFunc(p.Witnesses(c), func(other *model.Copy) bool {
		first, hasEntry := model.FirstEntry(other)
		hadRecords := other.Log.Epochs().Has(hidden) || (hasEntry && first.Epoch >= hidden && !other.Log.DivergesFrom(c.Log))
		theirs, _ := checkpointedStart(other)
		// After a crash, several followers can have the same outdated line.
		isByLine := theirs >= line && other.Log.Partition.LogDir.CleanShutdown
		return hadRecords && (isByLine || (hasEntry && first.StartOffset >= line))
	})
}

// isServedElsewhere reports whether the running leader or another replica serves the last record that a line hides.
func (p partition) isServedElsewhere(c *model.Copy, line int64, hidden int32) bool {
	if p.isServedByLeader(c, line, hidden) {
		return true
	}
	return p.isServedByWitness(c, line, hidden)
}

func (p partition) isServedByWitness(c *model.Copy, line int64, hidden int32) bool {
	return slices.ContainsFunc(p.Witnesses(c), func(other *model.Copy) bool {
		return other.Log.LogStartOffset < line && other.Log.Epochs().At(line-1) == hidden
	})
}
