package placement

import (
	"iter"

	"kafsck/batch"
	"kafsck/logdir/logseek"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/logread"
)

// MaxValueBytes is the most that a record can hold: the default of socket.request.max.bytes.
const MaxValueBytes = 100 << 20

// island is a run of intact batches with damaged bytes on both sides. A destroyed batch normally
// leaves offsets missing. If no offsets are missing, the island may really be the value of a record
// inside a destroyed batch, and then its valid CRCs prove nothing:
//
//	|--A 0–9--|~~~~ 110 bytes ~~~~|--B 10–19--|~~ 51 bytes ~~|--C 20–29--|
//	|--A 0–9--|    batch 10–19, which has B as a value       |--C 20–29--|
type island struct {
	Extent
	replica.Span
	batches int
	before  edge  // where the batch before it ends
	junk    int64 // the number of damaged bytes before it in its segment
}

// islandFinder collects the islands for which suspect returns true. The arguments left and right
// are true if no offset is missing on that side. next is the batch after the island, or nil at the
// end of the log.
type islandFinder struct {
	log     *Log
	suspect func(i *island, left, right bool, next *block.Block) bool
	current island
	found   []Extent
}

// add takes the next intact batch in file order, or nil at the end of the log.
func (f *islandFinder) add(b *block.Block) {
	i := &f.current
	if i.batches > 0 && b != nil && i.End() == PlaceOf(b) {
		i.Length, i.To, i.batches = i.Length+b.Length, b.Next(), i.batches+1
		return
	}
	switch {
	case i.batches == 0:
	case i.End().Position < f.log.Segments[i.Segment].Log.Size && len(f.found) < maxTracked &&
		f.suspect(i, i.before.known && i.before.offset == i.From, b != nil && b.Base == i.To, b):
		f.found = append(f.found, i.Extent) // its bytes count as damage before the next island
	default:
		i.before = edge{i.End(), slot{offset: i.To, known: true}}
	}
	if b != nil {
		*i = island{ExtentOf(b), replica.Span{From: b.Base, To: b.Next()}, 1, i.before, b.Position}
		if i.before.Segment == b.Segment {
			i.junk -= i.before.Position
		}
	}
}

// needsConfirmation reports whether Confirmed must treat an island as doubtful, so that each of its
// batches needs an index entry or another replica to confirm it. An island of a single batch is
// doubtful even if only one side has no offset missing.
func (l *Log) needsConfirmation(i *island, left, right bool, next *block.Block) bool {
	fitsInRecord := i.junk >= l.minBatch() && i.Length <= MaxValueBytes
	nothingMissing := left && (right || next == nil)
	return fitsInRecord && (nothingMissing || i.batches == 1 && (left || right))
}

// unindexedIslands returns the islands that Plausible treats as doubtful: those with no offset
// missing on at least one side. It leaves out an island if the index points into it, or if a torn
// segment end or a misplaced write could also explain the damage.
func (l *Log) unindexedIslands(batches iter.Seq[Batch]) []Extent {
	other := Place{Segment: -1} // the latest sign of another kind of damage
	f := islandFinder{log: l, suspect: func(i *island, left, right bool, next *block.Block) bool {
		return i.junk >= batch.HeaderSize+minRecord-1 && // the enclosing record needs one more byte, after its value
			(left || right) && (next == nil || next.Segment == i.Segment) && other.Compare(i.before.Place) < 0 && !l.indexed(i)
	}}
	f.current.before.slot = slot{offset: l.Segments[0].BaseOffset, known: true}
	for b := range batches {
		switch b.Class {
		case Usable:
			if i := &f.current; b.Flaws != 0 || !l.Sparse && i.End() == PlaceOf(&b.Block) && i.To < b.Base {
				other = PlaceOf(&b.Block)
			}
			f.add(&b.Block)
		case Duplicate:
			other = PlaceOf(&b.Block)
		}
	}
	f.add(nil)
	return f.found
}

// indexed reports whether the offset index points to a batch of the island. An index entry never
// points into a record's value, so such an island consists of real batches.
func (l *Log) indexed(i *island) bool {
	s := l.Segments[i.Segment]
	if s.Index == nil {
		return false
	}
	for e := range logread.Each(l.read, logseek.IndexEntries(l.read.Ctx, s.Index, s.BaseOffset)) {
		if e.Position >= i.Position && e.Position < i.End().Position {
			for b := range l.read.Blocks(l.Log, i.From, e.Offset+1) {
				if b.Flaws == 0 && PlaceOf(&b) == (Place{i.Segment, e.Position}) {
					return true
				}
			}
			break
		}
	}
	return false
}

func (l *Log) inIsland(b *block.Block) bool {
	_, inside := Search(l.islands, PlaceOf(b))
	return inside
}

// minBatch returns the size of the smallest batch with a record that this log can have.
func (l *Log) minBatch() int64 {
	if l.HasLegacy {
		return minMessage
	}
	return batch.HeaderSize + minRecord
}
