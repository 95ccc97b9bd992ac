package placement

import (
	"math"

	"kafsck/batch"
	"kafsck/replica/block"
)

// Class says whether a batch can be used at its offset, or why not.
type Class uint8

// The classes of a batch. Every class but Usable gives a reason why the batch cannot be used.
const (
	Usable      Class = iota + 1
	Damaged           // it fails its CRC, or the bytes are not a batch
	WrongOffset       // its neighbours or other copies contradict its base offset
	Impossible        // its offsets are negative or too large for any log
	TooWide           // its last offset is too high and overlaps other batches; Last is corrected
	Shadowed          // a later segment has its offsets, and a broker reads that one
	Duplicate         // an earlier batch has its offsets
	Unconfirmed       // nothing confirms its offset, or it may be the value of a destroyed record
)

// Batch is a block of a log together with its Class.
type Batch struct {
	block.Block
	Class Class
	// Relocated marks a WrongOffset batch whose true offsets are known and are in Base and Last.
	Relocated bool
	// InOrder marks an unusable batch whose offsets lie between those of its neighbours.
	InOrder bool

	claimed int64 // the base offset before any correction
	header  headerState
	support support
}

// headerState says how far the offsets in a batch header can be trusted. Higher values mean more
// trust.
type headerState uint8

const (
	garbage  headerState = iota
	readable             // the CRC fails, but the offsets can be compared with the neighbours'
	overlong             // the CRC passes, but the last offset is too high; see TooWide
	intact
)

// support records whether evidence outside a batch's own header confirms or refutes its offset.
type support uint8

const (
	unsupported support = iota
	confirmed
	refuted
	contested // another copy has the batch at a different offset, and either may be right
	nested    // it lies between damaged bytes and may be a record's value; see island
)

const (
	corrupt = block.BadCRC | block.Unreadable
	flawed  = corrupt | block.SuspectBase | block.Misplaced

	// These are the fewest bytes that one offset occupies: a message of format 0 with its framing,
	// and a record of format 2.
	minMessage, minRecord = 26, 7
)

func (b *Batch) passesCRC() bool { return b.header >= overlong }

// refute takes a batch out of consideration because its offset is wrong.
func (b *Batch) refute() { b.Class, b.Flaws = 0, b.Flaws|block.SuspectBase }

func (b *Batch) first() int64 {
	if b.passesCRC() {
		return b.Base
	}
	return b.WrittenBase
}

// isDamagedWrapper reports whether b is a damaged wrapper of format 0 or 1, whose first offset is unknown.
func (b *Batch) isDamagedWrapper() bool { return !b.passesCRC() && b.Legacy && b.Codec != batch.None }

// width returns the number of offsets that b covers, or 0 if that is unknown.
func (b *Batch) width() int64 {
	switch {
	case b.passesCRC():
		return b.Next() - b.Base
	case b.isDamagedWrapper():
		return 0
	}
	return b.WrittenSpan()
}

// after returns the place where b ends and the offset that the next batch should have there.
func (b *Batch) after(weak bool) edge {
	next := b.first() + b.width()
	if b.Legacy {
		next = b.Next()
	}
	return edge{ExtentOf(&b.Block).End(), slot{next, true, weak}}
}

// Flawless reports whether a block has no known flaw in its bytes or its offsets.
func Flawless(b *block.Block) bool { return b.Flaws&flawed == 0 && possible(b) }

// Records returns the record count in the header, limited to the number of offsets.
func Records(b *block.Block) int64 { return max(0, min(int64(b.Records), b.WrittenSpan())) }

// possible reports whether b's offsets are in the range that a log can have. Package replica clamps
// offsets at 2^63−2, so that value means that they overflowed.
func possible(b *block.Block) bool {
	return b.Base >= 0 && b.Last >= b.Base && b.Last < math.MaxInt64-1
}

func validWidth(n int64) bool { return n > 0 && n <= math.MaxInt32 }
