package logstart

import (
	"math"
	"slices"

	"kafsck/incident/model"
	"kafsck/logdir/extent"
)

// partition gives the rules a receiver.
type partition struct{ *model.Partition }

// Judge sets the Extent of some copies of a partition. It is repeated only for new evidence: the list of the remote
// segments, or a hole that the running leader shows.
func Judge(p *model.Partition, copies ...*model.Copy) {
	for _, c := range copies {
		c.SetExtent(partition{p}.judgeExtent(c))
	}
}

func (p partition) judgeExtent(c *model.Copy) (x extent.Extent) {
	if !c.Readable() {
		return x
	}
	l := c.Log
	x = extent.Extent{Local: model.LocalStart(c), End: l.LogEndOffset, Loaded: l.LogStartOffset, Cleaned: p.cleanedPart(c)}
	x.Recorded = l.LogStartOffset
	if loaded := l.CredibleLoaded(); len(loaded) > 0 {
		x.Recorded = min(x.Recorded, loaded[0].StartOffset)
	}
	if l.Partition == nil || l.Partition.LogDir == nil { // a shard keeps only the outline of a log
		return x
	}
	x.Listed = listedStart(c)
	x.IsListedCurrent = p.isListedCurrent(c)
	x.Line = p.judgeLine(c)
	x.LeftLine = leftLine(c)
	x.IsEmptiedByStart = c.State.Served() && p.isEmptiedByStart(c)
	x.Remote = p.remotePart(c)
	isLeftOut := wasLeftOutByStart(c) || p.lacksTieredLine(c, x)
	x.IsLineLost = x.IsEmptiedByStart || x.LeftLine > 0 || isLineLost(c) || isLeftOut
	line, _ := lineOf(c)
	x.Loaded = max(x.Local, line)
	if x.HasRemotePart() && line <= x.End {
		x.Loaded = x.Remote.Offset
	}
	assumed := x
	if x.IsLineWrong() && !x.HasRemotePart() {
		assumed.Loaded = x.Local
		assumed.IsLineLost = true
	}
	x.Latest, x.Effect = p.latestDeletion(c, &assumed)
	if deletion := p.unlistedDeletion(c, x); deletion.IsPossible() {
		x.IsLineLost = true
		assumed.IsLineLost = true
		x.Latest = deletion
		x.Effect = extent.InDoubt
	}
	// A running broker still has the new log start, and passes it on if it leads.
	isUndoneByStart := x.Effect == extent.InDoubt && !assumed.IsLineLost && !slices.ContainsFunc(p.ReadableLive(), func(c *model.Copy) bool { return c.Activity().IsAssumedToServe() })
	isUndone := x.Latest.IsPossible() && x.Effect == extent.Readable
	x.NeedsDeletedEpochs = (isUndoneByStart || isUndone) && x.Remote.IsProved() && !x.HasRemotePart()
	switch {
	case x.NeedsDeletedEpochs || x.HasRemotePart(): // without their epochs, Kafka deletes remote records, or consumers stop there
	case p.isLineUndecided(c, x):
		x.Undecided = x.Line.Offset
	case isEntryUndecided(x):
		x.Undecided = x.Latest.Offset
	}
	return x
}

// isEntryUndecided reports whether a log has lost its line, and its first entry shows a deletion without proving it.
func isEntryUndecided(x extent.Extent) bool {
	isUnproved := x.Listed.IsPossible() && x.Latest.Strength == extent.Possible && x.Latest.Offset == x.Listed.Offset
	return isUnproved && x.IsLineLost && x.Latest.Offset <= x.End
}

// lineOf returns a copy's line in log-start-offset-checkpoint, whatever it says.
func lineOf(c *model.Copy) (offset int64, ok bool) {
	if !c.State.Served() {
		return 0, false
	}
	return c.Log.Partition.LogStartLine().Loaded()
}

// listedStart returns Extent.Listed.
func listedStart(c *model.Copy) extent.Claim {
	file := c.Log.Partition.Epochs
	credible := c.Log.Credible()
	isMalformed := file != nil && file.Malformed != nil
	if isMalformed || len(credible) == 0 || credible[0] != c.Log.Checkpoint[0] {
		return extent.Claim{}
	}
	return extent.Claim{Offset: credible[0].StartOffset, Strength: extent.Possible, Why: "leader-epoch-checkpoint begins there"}
}

// judgeLine decides whether a copy's line is a log start. A deletion does not flush the log, so a line above the log end
// can be true.
func (p partition) judgeLine(c *model.Copy) extent.Claim {
	line, ok := lineOf(c)
	proved := func(why string) extent.Claim { return extent.Claim{Offset: line, Strength: extent.Proved, Why: why} }
	if !ok || line < 0 {
		return extent.Claim{Offset: line}
	}
	if claim, isDoubted := p.doubtLine(c, line); isDoubted {
		return claim
	}
	if line <= c.Log.LogEndOffset {
		return proved("log-start-offset-checkpoint says so")
	}
	if first, ok := model.FirstEntry(c); ok && first.StartOffset >= line {
		return proved("leader-epoch-checkpoint confirms the deletion")
	}
	for _, other := range p.Witnesses(c) {
		theirs, hasLine := checkpointedStart(other)
		first, hasEntry := model.FirstEntry(other)
		// A power cut can leave every replica below the same line.
		isByLine := (hasLine && theirs >= line) || (theirs == line && other.Broker != c.Broker)
		if isByLine || (hasEntry && first.StartOffset == line) {
			return proved(other.Broker.Label() + " confirms the deletion")
		}
	}
	return extent.Claim{Offset: line}
}

// cleanedPart says below which offset the cleaner explains a gap.
func (p partition) cleanedPart(c *model.Copy) extent.Claim {
	switch {
	case p.HoleOf(c) != nil:
		return extent.Claim{Offset: *p.HoleOf(c), Strength: extent.Proved, Why: "the leader has the latest value of a key in the gap there"}
	case p.Compacted() && !p.Ruling.PolicyDoubted:
		return extent.Claim{Offset: math.MaxInt64, Strength: extent.Proved, Why: "the topic is compacted"}
	case p.Compacted():
		return extent.Claim{Offset: math.MaxInt64, Strength: extent.Possible, Why: "the topic may be compacted"}
	case p.Ruling.CompactedBelow > 0:
		return extent.Claim{Offset: p.Ruling.CompactedBelow, Strength: extent.Possible, Why: "the topic was compacted earlier"}
	case c.Log.Sparse:
		return extent.Claim{Offset: math.MaxInt64, Strength: extent.Possible, Why: "some batches lack records, and nothing shows how far the cleaner came"}
	}
	return extent.Claim{}
}
