package placement

import (
	"iter"
	"math"
	"slices"

	"kafsck/epoch"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/logread"
)

// maxTracked bounds each collection of individual batches that is held in memory.
const maxTracked = 200_000

// Log is one copy of a partition, with what is known about the placement of its batches.
type Log struct {
	*replica.Log
	Epochs epoch.Cache // its leader-epoch-checkpoint; nil if absent or malformed
	// Swaps are the neighbours that changed places. Iterators yield them in offset order, with the
	// positions that they should have; Stored finds their bytes.
	Swaps [][2]block.Block

	// TrustUnreadBelow is an offset. Below it, Plausible does not read the ranges that a quick read
	// skipped, and yields each of them as one usable block.
	TrustUnreadBelow int64

	// The remaining exported fields are set by Survey.
	Usable      Totals
	Indexes     []*logdir.File // index files that confirmed an offset
	IndexErrors []error

	read       *logread.Reader
	settled    map[Place]settledBlock
	shifted    []shiftedExtent
	islands    []Extent           // in file order
	shadowedAt []int64            // for each segment, the offset from which a later segment takes precedence
	evidence   map[Place]support  // what checkpoints, indexes and other copies say about an offset
	astray     map[Place]bool     // see replica.Block.Astray
	widths     map[Place]int64    // the true number of offsets of each TooWide batch
	wrapped    map[Place][2]int64 // first and last offset inside a legacy wrapper, if its header differs

	suspect    bool // some offsets may be wrong
	sparse     bool // gaps between adjacent batches are normal: compaction or a salvage left them
	cleaned    bool // compaction left some batch with fewer records than offsets
	compressed bool // some batch is compressed, or may have been
}

// Totals sums up the usable batches of a log.
type Totals struct {
	From, To         int64 // From > To if there are none
	Offsets, Records int64
	Rejected         int64 // batches that pass their CRC but are not usable where they lie
}

// Open prepares a log for Plausible. others are the copies that may confirm its offsets.
func Open(r *logread.Reader, log *replica.Log, others []*replica.Log) *Log {
	return open(r, log, others, false)
}

func open(r *logread.Reader, log *replica.Log, others []*replica.Log, strict bool) *Log {
	l := &Log{Log: log, read: r, settled: map[Place]settledBlock{}, evidence: map[Place]support{},
		astray: map[Place]bool{}, widths: map[Place]int64{}, wrapped: map[Place][2]int64{}}
	if f := log.Partition.Epochs; f != nil && f.Malformed == nil {
		l.Epochs = epoch.Load(f.Entries)
	}
	if !log.Ascending || l.has(anomaly.BaseOutOfLine) {
		l.findSwaps(others, strict)
	}
	return l
}

func (l *Log) has(kinds ...anomaly.Kind) bool {
	return slices.ContainsFunc(kinds, func(k anomaly.Kind) bool { return l.Anomalies.Counts[k] > 0 })
}

// endsAt reports whether the recovery point or the high watermark equals offset. Both always lie at
// the end of a batch, so a match confirms that a batch ends there.
func (l *Log) endsAt(offset int64) bool {
	return l.RecoveryPoint != nil && *l.RecoveryPoint == offset || l.HighWatermark != nil && *l.HighWatermark == offset
}

// EpochMatches reports whether the epoch checkpoint assigns b's offsets to b's epoch.
func (l *Log) EpochMatches(b *block.Block) bool {
	return l.Epochs.EpochFor(b.Base) == b.Epoch && l.Epochs.EpochFor(b.Last) == b.Epoch
}

// Plausible yields all blocks. A batch is usable unless something contradicts its offset.
func (l *Log) Plausible() iter.Seq[Batch] {
	all := func(yield func(Batch) bool) {
		for blk := range logread.Each(l.read, l.BlocksAroundUnread(l.TrustUnreadBelow)) {
			if s, ok := l.settled[PlaceOf(&blk)]; ok {
				blk = s.Block
			}
			b, base := Batch{Block: blk, Class: Usable}, l.Segments[blk.Segment].BaseOffset
			if b.Legacy && b.Base < base && base <= b.Last { // a wrapper's first offset is only a guess
				b.Base = base
			}
			switch {
			case b.Flaws&corrupt != 0 && !b.Astray():
				b.Class = Damaged
			case b.Flaws&block.Misplaced != 0:
				b.Class = Duplicate
			case b.Flaws&block.SuspectBase != 0 || b.Base < base:
				b.Class = WrongOffset
			case l.inIsland(&b.Block):
				b.Class = Unconfirmed
			}
			if !yield(b) {
				return
			}
		}
	}
	if l.islands == nil && l.has(offsetAnomalies...) {
		l.islands = l.unindexedIslands(all)
	}
	return all
}

// Claimed yields the blocks from an offset on, or all blocks if the log's offsets do not ascend.
// The blocks have the offsets that their headers claim, not those that package replica inferred.
func (l *Log) Claimed(from int64) iter.Seq[block.Block] {
	if !l.Ascending || len(l.Swaps) > 0 {
		from = math.MinInt64
	}
	return func(yield func(block.Block) bool) {
		for b := range l.read.Blocks(l.Log, from, math.MaxInt64) {
			if s := l.settled[PlaceOf(&b)]; s.swapped {
				b = s.Block
			}
			width := b.WrittenSpan()
			if b.Astray() {
				l.astray[PlaceOf(&b)] = true
				b.Flaws, b.Epoch = b.Flaws&^(block.Unreadable|block.SuspectBase), b.WrittenEpoch
				b.Base, b.Last = b.WrittenBase, b.WrittenBase+min(width-1, math.MaxInt64-1-b.WrittenBase)
			}
			if b.Flaws&block.SuspectBase != 0 && width > 0 && b.WrittenBase <= math.MaxInt64-width {
				b.Base, b.Last = b.WrittenBase, b.WrittenBase+width-1
				b.Flaws &^= block.SuspectBase
			}
			if inner, ok := l.wrapped[PlaceOf(&b)]; ok {
				if b.Base, b.Last = inner[0], inner[1]; b.Last != b.WrittenBase+width-1 {
					b.Flaws |= block.SuspectBase
				}
			}
			if !yield(b) {
				return
			}
		}
	}
}
