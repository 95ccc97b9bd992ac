package model

import (
	"math"
	"slices"

	"kafsck/epoch"
	"kafsck/logdir"
	"kafsck/logdir/extent"
)

// JudgeExtents sets the Extent of some copies of a partition. It is repeated only for new evidence: the list of the remote
// segments, or a hole that the running leader shows.
func (p *Partition) JudgeExtents(copies ...*Copy) {
	for _, c := range copies {
		c.SetExtent(p.judgeExtent(c))
	}
}

func (p *Partition) judgeExtent(c *Copy) (x extent.Extent) {
	if !c.Readable() {
		return x
	}
	l := c.Log
	x = extent.Extent{Local: localStart(c), End: l.LogEndOffset, Loaded: l.LogStartOffset, Cleaned: p.cleanedPart(c)}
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
	x.IsLineLost = x.IsEmptiedByStart || x.LeftLine > 0 || isLineLost(c) || wasLeftOutByStart(c)
	x.Remote = p.remotePart(c)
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
		x.Latest = deletion
		x.Effect = extent.InDoubt
	}
	// A running broker still has the new log start, and passes it on if it leads.
	isUndoneByStart := x.Effect == extent.InDoubt && !assumed.IsLineLost && !slices.ContainsFunc(p.ReadableLive(), (*Copy).mayBeRunning)
	isUndone := x.Latest.IsPossible() && x.Effect == extent.Readable
	x.NeedsDeletedEpochs = (isUndoneByStart || isUndone) && x.Remote.IsProved() && !x.HasRemotePart()
	return x
}

// LatestLogStart returns the local log start that a copy's broker may have had in memory.
func (p *Partition) LatestLogStart(c *Copy) int64 {
	return max(c.Log.LogStartOffset, c.Extent().DeletedBelow())
}

// DeletedOnBoth returns the offset below which two copies need not agree, because both show a deletion that their log starts
// lack. A follower may have begun again after the deleted records. It is 0 if lost epoch files would look the same.
func (p *Partition) DeletedOnBoth(a, b *Copy) int64 {
	x := a.Extent()
	y := b.Extent()
	hasHappened := func(x extent.Extent) bool {
		return x.Latest.IsProved() || (x.Latest.IsPossible() && x.Effect == extent.Readable)
	}
	if !hasHappened(x) && !hasHappened(y) {
		return 0
	}
	start := func(x extent.Extent) int64 { // a follower's may be above its end
		if x.Latest.IsPossible() {
			return max(x.Loaded, x.Latest.Offset)
		}
		return x.Loaded
	}
	return min(start(x), start(y))
}

func localStart(c *Copy) int64 {
	if len(c.Log.Segments) == 0 {
		return 0
	}
	return c.Log.Segments[0].BaseOffset
}

// lineOf returns a copy's line in log-start-offset-checkpoint, whatever it says.
func lineOf(c *Copy) (offset int64, ok bool) {
	if !c.State.Served() {
		return 0, false
	}
	dir := c.Log.Partition
	return dir.LogDir.LogStarts.Line(dir)
}

// firstEntry returns the first entry that Kafka loads from a copy's leader-epoch-checkpoint. A file whose first line is
// out of order has none, because it is damaged.
func firstEntry(c *Copy) (first epoch.Entry, ok bool) {
	file := c.Log.Partition.Epochs
	if len(c.Log.Checkpoint) == 0 || (file != nil && file.Malformed != nil) {
		return first, false
	}
	loaded := epoch.Load(c.Log.Checkpoint)
	if len(loaded) == 0 {
		return first, false
	}
	return loaded[0], loaded[0].StartOffset == c.Log.Checkpoint[0].StartOffset
}

// listedStart returns Extent.Listed.
func listedStart(c *Copy) extent.Claim {
	file := c.Log.Partition.Epochs
	credible := c.Log.Credible()
	isMalformed := file != nil && file.Malformed != nil
	if isMalformed || len(credible) == 0 || credible[0] != c.Log.Checkpoint[0] {
		return extent.Claim{}
	}
	return extent.Claim{Offset: credible[0].StartOffset, Strength: extent.Possible, Why: "leader-epoch-checkpoint begins there"}
}

// witnesses returns the other copies whose files can confirm or contradict a deletion.
func (p *Partition) witnesses(c *Copy) (others []*Copy) {
	if p.Assumed {
		return nil
	}
	for other := range p.ReadableCopies {
		if other != c && other.State.Served() {
			others = append(others, other)
		}
	}
	return others
}

// judgeLine decides whether a copy's line is a log start. A deletion does not flush the log, so a line above the log end
// can be true.
func (p *Partition) judgeLine(c *Copy) extent.Claim {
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
	if first, ok := firstEntry(c); ok && first.StartOffset >= line {
		return proved("leader-epoch-checkpoint confirms the deletion")
	}
	for _, other := range p.witnesses(c) {
		theirs, hasLine := checkpointedStart(other)
		first, hasEntry := firstEntry(other)
		// A power cut can leave every replica below the same line.
		isByLine := (hasLine && theirs >= line) || (theirs == line && other.Broker != c.Broker)
		if isByLine || (hasEntry && first.StartOffset == line) {
			return proved(other.Broker.Label() + " confirms the deletion")
		}
	}
	return extent.Claim{Offset: line}
}

// isLineLost reports whether log-start-offset-checkpoint is malformed, cut off, empty or missing. A new broker creates it empty,
// and writes it half a minute later.
func isLineLost(c *Copy) bool {
	dir := c.Log.Partition.LogDir
	file := dir.LogStarts
	switch {
	case !c.State.Served() || dir.Bare:
		return false
	case file == nil:
		return !dir.Incomplete && !hasUnreadLogStarts(dir)
	case file.Malformed != nil || hasLostDigits(c):
		return true
	}
	return file.File.Size == 0 && !(c.mayBeRunning() && isLineLagging(c))
}

// hasLostDigits reports whether log-start-offset-checkpoint ends within a copy's line, and the epoch file begins later.
func hasLostDigits(c *Copy) bool {
	dir := c.Log.Partition
	file := dir.LogDir.LogStarts
	if file.OffsetFile == nil || !file.EndsInDigit {
		return false
	}
	last := file.Entries[len(file.Entries)-1]
	first, ok := firstEntry(c)
	isOwn := last.Topic == dir.Topic && last.Partition == dir.Partition
	return isOwn && ok && first.StartOffset > last.Offset
}

func hasUnreadLogStarts(dir *logdir.LogDir) bool {
	return slices.ContainsFunc(dir.Unknown, func(f *logdir.File) bool { return f.Kind == logdir.KindLogStarts })
}

// cleanedPart says below which offset the cleaner explains a gap.
func (p *Partition) cleanedPart(c *Copy) extent.Claim {
	switch {
	case p.HoleOf(c) != nil:
		return extent.Claim{Offset: *p.HoleOf(c), Strength: extent.Proved, Why: "the leader has batches in the gap there"}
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
