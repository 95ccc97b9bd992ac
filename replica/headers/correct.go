package headers

import (
	"math"
	"math/bits"
	"slices"

	"kafsck/epoch"
	"kafsck/logdir"
	"kafsck/replica/block"
)

// Corrector holds the evidence, apart from neighbouring batches, for correcting the headers of one log.
type Corrector struct {
	Segments   []*logdir.Segment
	Checkpoint []epoch.Entry // the log's leader-epoch-checkpoint
	// HighWatermark and RecoveryPoint are nil if they are unknown.
	HighWatermark, RecoveryPoint *int64
	// Partition is the log's directory, or nil.
	Partition *logdir.Partition
	// Dense is true if no gap and no compacted batch has been found, so offsets should be consecutive.
	Dense  bool
	Doubts []Doubt
	Astray Astray
}

// Doubt overrides the leader epoch of the batches whose base offset is in [From, To) and whose header has
// the epoch Written. Epoch is the right value. If it equals Written, the header is confirmed, and the
// neighbouring batches cannot overrule it.
type Doubt struct {
	From, To       int64
	Written, Epoch int32
}

// Doubted returns the corrected leader epoch of a block, if one of the Doubt entries applies to it.
func Doubted(doubts []Doubt, b *block.Block) (leaderEpoch int32, ok bool) {
	for _, d := range doubts {
		if b.WrittenEpoch == d.Written && d.From <= b.Base && b.Base < d.To {
			return d.Epoch, true
		}
	}
	return 0, false
}

// inCheckpoint reports whether a leader-epoch-checkpoint says that an epoch starts at exactly this offset.
func inCheckpoint(checkpoint []epoch.Entry, leaderEpoch int32, start int64) bool {
	return slices.Contains(checkpoint, epoch.Entry{Epoch: leaderEpoch, StartOffset: start})
}

// Neighbours describes what surrounds a block in the files.
type Neighbours struct {
	PrevEnd   int64        // end offset of the blocks before it; -1 if unknown
	PrevEpoch int32        // leader epoch of the last intact block before it; -1 if unknown
	Next      *block.Block // the block after it, not yet corrected; nil at the end of the log
	Adjacent  bool         // Next exists, and no unreadable bytes lie in between
}

// Correct replaces the offsets or the leader epoch of b where the evidence shows that they are wrong. It
// sets a flaw for each correction.
func (c *Corrector) Correct(b *block.Block, n Neighbours) {
	switch {
	case b.Flaws&block.BadCRC != 0:
		if !c.fitsBetween(b, n) {
			c.discardOffsets(b, n)
		}
	case c.IsAstray(b):
		c.replaceAstrayOffsets(b, n)
	case !b.Legacy:
		c.correctBase(b, n)
		c.correctEpoch(b, n)
	}
}

// fitsBetween reports whether the offsets of a batch with a bad CRC can be trusted. The damage may be in the
// header, so they must be possible by themselves and must fit between the neighbours.
func (c *Corrector) fitsBetween(b *block.Block, n Neighbours) bool {
	span := b.WrittenSpan()
	switch {
	case b.Flaws&block.Unreadable != 0, span < 1, span > math.MaxInt32:
		return false
	case n.PrevEnd >= 0 && b.WrittenBase < n.PrevEnd:
		return false
	case b.WrittenBase > math.MaxInt64-span:
		return false
	case n.Next != nil:
		return n.Next.WrittenBase >= b.WrittenBase+span || n.Next.Flaws != 0 || c.IsAstray(n.Next)
	}
	return n.PrevEnd < 0 || b.WrittenBase == n.PrevEnd || !c.Dense
}

// discardOffsets marks b as unreadable, and gives it the offsets that are missing between its neighbours.
func (c *Corrector) discardOffsets(b *block.Block, n Neighbours) {
	b.Flaws |= block.Unreadable
	b.Base, b.Last, b.Epoch = n.PrevEnd, n.PrevEnd-1, -1
	next := n.Next
	if next != nil && next.WrittenBase > n.PrevEnd && !c.IsAstray(next) {
		b.Last = next.WrittenBase - 1
	}
}

// replaceAstrayOffsets corrects a batch whose base offset is wrong (see FindAstray). It replaces the
// batch's offsets with the range in which the true offsets must lie.
func (c *Corrector) replaceAstrayOffsets(b *block.Block, n Neighbours) {
	span := b.WrittenSpan()
	if b.Legacy {
		span = 1 // the span of a compressed message was derived from its wrong offset
	}
	b.Flaws |= block.SuspectBase | block.Unreadable
	b.Base, b.Last, b.Epoch = n.PrevEnd, min(block.AddOffset(n.PrevEnd, span), c.Astray[placeOf(b)])-1, -1
	next := n.Next
	nextIsReliable := n.Adjacent && next.Flaws == 0 && !c.IsAstray(next)
	if nextIsReliable && next.WrittenBase > b.Base {
		b.Last = next.WrittenBase - 1
	}
}

// correctBase guards against a flipped bit in a base offset, which would otherwise look like lost records
// or a divergence. It must leave the real gaps of a compacted log alone.
func (c *Corrector) correctBase(b *block.Block, n Neighbours) {
	prevEnd := n.PrevEnd
	if prevEnd < 0 || b.WrittenBase == prevEnd {
		return
	}
	expectedEnd := prevEnd + b.WrittenSpan()
	fillsGapExactly := n.Adjacent && n.Next.Flaws == 0 && n.Next.WrittenBase == expectedEnd
	endsSegment := fillsGapExactly && n.Next.Segment != b.Segment
	if endsSegment && b.WrittenBase > prevEnd && c.endsMergedSegment(b) {
		return
	}
	if fillsGapExactly || n.Next == nil && c.lastBatchHasWrongBase(b, prevEnd, expectedEnd) {
		b.Flaws |= block.SuspectBase
		b.Base, b.Last = prevEnd, expectedEnd-1
	}
}

// lastBatchHasWrongBase decides about the last batch of a log, which has no successor to compare with. A
// flipped bit there would move the log end offset, and with it the choice of the longest replica.
func (c *Corrector) lastBatchHasWrongBase(b *block.Block, prevEnd, expectedEnd int64) bool {
	if b.Position == 0 && b.WrittenBase == c.Segments[b.Segment].BaseOffset {
		return false // the segment's file name confirms the offset
	}
	// A follower truncated inside a batch, which removed all of it, and then fetched from the offset that it had asked for.
	endsAtCheckpoint := b.WrittenBase > prevEnd && c.checkpointAt(b.Next()) && !c.checkpointAt(expectedEnd)
	if endsAtCheckpoint || c.followsCleanedGap(b, prevEnd, expectedEnd) || inCheckpoint(c.Checkpoint, b.WrittenEpoch, b.WrittenBase) {
		return false
	}
	checkpointExpectsNoGap := b.WrittenBase > prevEnd && c.checkpointAt(expectedEnd) && !c.checkpointAt(b.Next())
	gapIsImplausible := c.Dense || checkpointExpectsNoGap
	looksLikeDamage := b.WrittenBase < prevEnd || bits.OnesCount64(uint64(b.WrittenBase^prevEnd)) == 1
	return gapIsImplausible && looksLikeDamage
}

// correctEpoch guards against a flipped bit in a leader epoch, which would otherwise look like an election.
// Epochs never decrease, so one batch between two batches of another epoch is wrong.
func (c *Corrector) correctEpoch(b *block.Block, n Neighbours) {
	right, doubted := Doubted(c.Doubts, b)
	if !doubted {
		next := n.Next
		nextIsReliable := next != nil && !next.Legacy && next.Flaws == 0
		neighboursAgree := n.PrevEpoch >= 0 && nextIsReliable && next.WrittenEpoch == n.PrevEpoch
		if !neighboursAgree || inCheckpoint(c.Checkpoint, b.WrittenEpoch, b.Base) {
			return
		}
		right = n.PrevEpoch
	}
	if right != b.WrittenEpoch {
		b.Flaws |= block.SuspectEpoch
		b.Epoch = right
	}
}

// checkpointAt reports whether the high watermark or the recovery point equals an offset.
func (c *Corrector) checkpointAt(offset int64) bool {
	return c.checkpointIn(offset, block.AddOffset(offset, 1))
}

// checkpointIn reports whether the high watermark or the recovery point lies in [from, to).
func (c *Corrector) checkpointIn(from, to int64) bool {
	inRange := func(offset *int64) bool { return offset != nil && from <= *offset && *offset < to }
	return inRange(c.HighWatermark) || inRange(c.RecoveryPoint)
}

// followsCleanedGap reports whether the cleaner explains the gap before the last batch of a log. Either it has passed the
// batch, or the files of the next segment, whose .log is gone, confirm where the batch ends.
func (c *Corrector) followsCleanedGap(b *block.Block, prevEnd, expectedEnd int64) bool {
	if c.Partition == nil || b.WrittenBase < prevEnd {
		return false
	}
	namesFile := func(offset int64) bool { return len(logdir.SegmentsAt(c.Partition.Segments, offset)) > 0 }
	return !namesFile(expectedEnd) && (c.isCleaned(b) || namesFile(b.Next()))
}
