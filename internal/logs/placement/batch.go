package placement

import (
	"math"

	"kafsck/batch"
	"kafsck/replica"
)

// Class says whether a batch can be used at its offset, or why not.
type Class uint8

// The classes.
const (
	Usable      Class = iota + 1
	Damaged           // fails its CRC, or is no batch
	WrongOffset       // its neighbours or other copies contradict its base offset
	Impossible        // no log can have its offsets
	TooWide           // claims offsets beyond its records that other batches have; Last is corrected
	Shadowed          // a later segment has its offsets, and a broker reads that one
	Duplicate         // an earlier batch has its offsets
	Unconfirmed       // nothing confirms its offset, or that it is not the value of a record
)

// Batch is a classified block.
type Batch struct {
	replica.Block
	Class Class
	// Relocated marks a WrongOffset batch whose true offsets are known and are in Base and Last.
	Relocated bool
	// InOrder marks an unusable batch whose offsets lie between those of its neighbours.
	InOrder bool

	claimed int64 // the base offset before any correction
	header  headerState
	support support
}

// headerState is how far the offsets in a header can be trusted, in ascending order.
type headerState uint8

const (
	garbage  headerState = iota
	readable             // the CRC fails, but the offsets can be compared with the neighbours'
	overlong             // the CRC passes; see TooWide
	intact
)

// support is what evidence other than its own header says about a batch's offset.
type support uint8

const (
	unsupported support = iota
	confirmed
	refuted
	contested // another copy has it at a different offset, and either may be right
	nested    // it lies in an island
)

const (
	corrupt = replica.BadCRC | replica.Unreadable
	flawed  = corrupt | replica.SuspectBase | replica.Misplaced

	// The least bytes that an offset takes: a framed message of format 0, a record of format 2.
	minMessage, minRecord = 26, 7
)

func (b *Batch) sound() bool { return b.header >= overlong }

// refute takes a batch out of consideration because its offset is wrong.
func (b *Batch) refute() { b.Class, b.Flaws = 0, b.Flaws|replica.SuspectBase }

func (b *Batch) first() int64 {
	if b.sound() {
		return b.Base
	}
	return b.WrittenBase
}

// opaque reports whether b is a damaged wrapper of format 0 or 1, whose first offset is unknown.
func (b *Batch) opaque() bool { return !b.sound() && b.Legacy && b.Codec != batch.None }

// width returns the number of offsets, or 0 if that is unknown.
func (b *Batch) width() int64 {
	switch {
	case b.sound():
		return b.Next() - b.Base
	case b.opaque():
		return 0
	}
	return b.WrittenSpan()
}

// after returns the edge that b leaves for its successor.
func (b *Batch) after(weak bool) edge {
	next := b.first() + b.width()
	if b.Legacy {
		next = b.Next()
	}
	return edge{ExtentOf(&b.Block).End(), slot{next, true, weak}}
}

// Flawless reports whether nothing is known against a block's bytes or offsets.
func Flawless(b *replica.Block) bool { return b.Flaws&flawed == 0 && possible(b) }

// Records returns the record count in the header, limited to the number of offsets.
func Records(b *replica.Block) int64 { return max(0, min(int64(b.Records), b.WrittenSpan())) }

// possible reports whether a log can have these offsets. Package replica clamps them at 2^63−2.
func possible(b *replica.Block) bool {
	return b.Base >= 0 && b.Last >= b.Base && b.Last < math.MaxInt64-1
}

func validWidth(n int64) bool { return n > 0 && n <= math.MaxInt32 }
