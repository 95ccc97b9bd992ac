package placement

import (
	"math"

	"kafsck/batch"
	"kafsck/replica/block"
)

// thinFinder examines thin batches, which have fewer records than offsets, and separates those that
// compaction left from TooWide ones. The CRC covers the last offset, so a batch with a wrong last
// offset was written that way. A leader rejects such a batch (LogValidator.validateBatch), but a
// follower or a tool that writes files does not.
//
//	|--0–9--|--10–2147483657, 10 records--|--20–29--|--30–39--|   the second is wrong, not those after it
//	|--0–9--|--10–29, 3 records--|--30–39--|                      cleaned
type thinFinder struct {
	open, overlapped []thinBatch
	count            int // the number of thin batches, including empty ones
}

type thinBatch struct {
	block.Block
	recordsEnd int64
	overlaps   int  // how many later batches begin between recordsEnd and its last offset
	continued  bool // the adjacent batch begins at recordsEnd
}

// maxOpenThin is how many of the latest thin batches each new batch is compared with.
const maxOpenThin = 16

// add takes the next intact batch in file order.
func (f *thinFinder) add(b *block.Block) {
	for i := range f.open {
		if t := &f.open[i]; t.recordsEnd <= b.Base && b.Base < t.Next() {
			t.overlaps++
			t.continued = t.continued || b.Base == t.recordsEnd && (Adjacent(&t.Block, b) || PlaceOf(b) == Place{t.Segment + 1, 0})
		}
	}
	if isThin(b) {
		f.count++
	}
	if n := NeededWidth(b); n > 0 {
		f.open = append(f.open, thinBatch{Block: *b, recordsEnd: b.Base + n})
		f.retire(maxOpenThin)
	}
}

func (f *thinFinder) retire(keep int) {
	for ; len(f.open) > keep; f.open = f.open[1:] {
		if f.open[0].overlaps > 0 && len(f.overlapped) < maxTracked {
			f.overlapped = append(f.overlapped, f.open[0])
		}
	}
}

// tooWide returns the thin batches whose last offset is wrong. In a log without gaps, one
// overlapping batch is enough to show that. In a log with gaps it takes two, or one that begins
// exactly where the thin batch's records end.
func (f *thinFinder) tooWide(sparse bool) (out []block.Block) {
	f.retire(0)
	for _, t := range f.overlapped {
		if !sparse && f.count == len(f.overlapped) || t.continued || t.overlaps > 1 {
			out = append(out, t.Block)
		}
	}
	return out
}

func isThin(b *block.Block) bool {
	return !b.Legacy && !b.Control() && b.Records == 0 || NeededWidth(b) > 0
}

// NeededWidth returns how many offsets the records of a batch need. It returns 0 unless the header
// claims more offsets than that.
func NeededWidth(b *block.Block) int64 {
	n := int64(b.Records)
	if b.Codec == batch.None {
		n = min(n, (b.Length-batch.HeaderSize)/minRecord)
	}
	if b.Legacy || b.Control() || n <= 0 || !possible(b) || n >= b.Next()-b.Base {
		return 0
	}
	return n
}

// Narrow corrects the last offset of a TooWide batch and reports whether b is one.
func (l *Log) Narrow(b *block.Block) bool {
	n := l.widths[PlaceOf(b)]
	if n > 0 {
		b.Last = b.Base + n - 1
	}
	return n > 0
}

type batchKey struct {
	base, length int64
	crc          uint32
}

func keyOf(b *block.Block) batchKey { return batchKey{b.Base, b.Length, b.CRC} }

// adoptWidths marks the batches of l that were found to be TooWide in any copy. That is needed
// because l may end before the batches that would reveal it.
func (l *Log) adoptWidths(tooWide map[batchKey]int64) {
	if len(tooWide) == 0 || !l.Sparse {
		return
	}
	l.cleaned = false
	for b := range l.Claimed(math.MinInt64) {
		if n := tooWide[keyOf(&b)]; n > 0 && Flawless(&b) {
			l.widths[PlaceOf(&b)], l.suspect = n, true
		} else if Flawless(&b) && isThin(&b) {
			l.cleaned = true
		}
	}
}
