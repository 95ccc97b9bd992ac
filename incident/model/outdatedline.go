package model

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/format/restorecall"
	"kafsck/internal/lists"
	"kafsck/logdir/extent"
)

// doubtLine judges a line of log-start-offset-checkpoint that lies above the first entry of the copy's leader-epoch-checkpoint.
// A deletion cuts that file first, so one of the two is wrong. The line can be from before a truncation: a follower that
// truncates below its log start lowers that start (UnifiedLog.truncateTo), and checkpoints it up to a minute later.
func (p *Partition) doubtLine(c *Copy, line int64) (claim extent.Claim, isDoubted bool) {
	first, ok := firstEntry(c)
	hidesRecords := line > localStart(c) || p.Tiered()
	if !ok || first.StartOffset >= line || !hidesRecords {
		return claim, false
	}
	hidden := fileEpochs(c).EpochFor(line - 1)
	isInLog := localStart(c) < line && line <= c.Log.LogEndOffset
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
	isInOrder := isLineLagging(c) || !c.mayBeRunning()
	return claim, isInOrder && p.isServedElsewhere(c, line, hidden)
}

// fitsBatches reports whether the batches below a line have the epoch that leader-epoch-checkpoint gives them, or are gone.
func fitsBatches(c *Copy, line int64, hidden int32) bool {
	own := c.Log.Epochs().At(line - 1)
	return own == hidden || own < 0
}

// isListedCurrent returns Extent.IsListedCurrent.
func (p *Partition) isListedCurrent(c *Copy) bool {
	tiered, _ := p.isTiered(c)
	return c.State.Served() && c.Log.Partition.LogDir.CleanShutdown && tiered == extent.Refuted
}

// isLineOlderThanEpoch reports whether a line was written before the leader of the records below it was elected.
func (p *Partition) isLineOlderThanEpoch(c *Copy, hidden int32) bool {
	written := c.timeOfCheckpoint(c.Log.Partition.LogDir.LogStarts)
	elected, found := lists.Find(p.Changes, func(x kraft.Change) bool { return x.LeaderEpoch == hidden })
	isDated := found && !elected.FromSnapshot && !written.IsZero()
	return isDated && isLineLagging(c) && written.Add(CopySlack).UnixMilli() < elected.TimeMs
}

// isDeletedElsewhere reports whether the running leader, or another replica with the same records, confirms a copy's line.
func (p *Partition) isDeletedElsewhere(c *Copy, line int64, hidden int32) bool {
	if leader := p.askedLeaderBeside(c); leader != nil && leader.Start >= line {
		return true
	}
	return slices.ContainsFunc(p.witnesses(c), func(other *Copy) bool {
		first, hasEntry := firstEntry(other)
		hadRecords := other.Log.Epochs().Has(hidden) || (hasEntry && first.Epoch >= hidden && !other.Log.DivergesFrom(c.Log))
		theirs, _ := checkpointedStart(other)
		// After a crash, several followers can have the same outdated line.
		isByLine := theirs >= line && other.Log.Partition.LogDir.CleanShutdown
		return hadRecords && (isByLine || (hasEntry && first.StartOffset >= line))
	})
}

// isServedElsewhere reports whether the running leader or another replica serves the last record that a line hides.
func (p *Partition) isServedElsewhere(c *Copy, line int64, hidden int32) bool {
	if leader := p.askedLeaderBeside(c); leader != nil && leader.Has(hidden, line-1) {
		return true
	}
	return slices.ContainsFunc(p.witnesses(c), func(other *Copy) bool {
		return other.Log.LogStartOffset < line && other.Log.Epochs().At(line-1) == hidden
	})
}

// askedLeaderBeside returns what the running cluster says about the log of the leader, or nil if that may be the copy itself.
func (p *Partition) askedLeaderBeside(c *Copy) *restorecall.Log {
	state := SurveyOf(p)
	if state == nil || IsOtherTopic(p, state) || c.Broker.Is(state.Leader) {
		return nil
	}
	return state.Log
}
