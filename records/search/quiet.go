package search

import (
	"encoding/binary"
	"hash/crc32"
	"math"

	"kafsck/batch"
)

// The positions of fields in the header of a batch.
const (
	lengthField          = 8
	magicField           = 16
	crcField             = 17
	attributesField      = 21
	lastOffsetDeltaField = 23
	recordCountField     = 57
)

// maxJoined limits the batches in one frame. After damage, the scanner reads by itself until it happens to stop at the start
// of such a frame. It reads 256 batches at a time, so this number is a prime.
const maxJoined = 61

// filterBytes is how much is filtered at once. It fits the processor's first cache.
const filterBytes = 16 << 10

// castagnoli lets quietBatch do without batch.View.ComputedCRC, which copies a View and so is slower for small batches.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// SkipQuietBatches lets Parts yield consecutive intact batches without a match as one frame. Only the position, the length
// and the offsets of that frame are meaningful. With one record in each batch, that saves most of the work.
func (r *Reader) SkipQuietBatches() { r.skipsQuiet = true }

// decidesByBytes reports whether a batch has nothing to report if its stored records lack the literal texts and need no
// decoding.
func (m *Matcher) decidesByBytes(log *Log) bool {
	hasRange := log.Offsets.Given || log.Times.Given || log.Epochs.Given
	return !hasRange && m.where == nil && !log.isOwn()
}

// joinQuiet extends the last batch of a chunk by the loaded ones after it, as long as those are uncompressed and have
// nothing to report. They have to continue its offsets, so that the scanner would learn nothing from them but their end.
func (w *worker) joinQuiet(c *chunk) {
	last := &c.batches[len(c.batches)-1]
	header := (*[batch.HeaderSize]byte)(c.kept[last.start:])
	base := int64(binary.BigEndian.Uint64(header[:]))
	next := base + int64(int32Field(header, lastOffsetDeltaField)) + 1
	for range maxJoined - 1 {
		size, h := w.quietBatch()
		if size == 0 || int64(binary.BigEndian.Uint64(h[:])) != next {
			return
		}
		count := int32Field(h, recordCountField)
		lastOffsetDelta := int32Field(h, lastOffsetDeltaField)
		next += int64(lastOffsetDelta) + 1
		fits := base >= 0 && base < next && next-base <= math.MaxInt32
		if !fits || count <= 0 || count-1 > lastOffsetDelta {
			return
		}
		w.advance(size)
		last.searched += count
		binary.BigEndian.PutUint32(header[lengthField:], uint32(w.position-last.position-batch.LogOverhead))
		binary.BigEndian.PutUint32(header[lastOffsetDeltaField:], uint32(next-base-1))
	}
}

// quietBatch returns the size and the header of the next batch if it is loaded, intact, uncompressed and without a match.
// Otherwise the size is 0.
func (w *worker) quietBatch() (size int, h *[batch.HeaderSize]byte) {
	if len(w.unseen) < batch.HeaderSize || w.position >= w.to {
		return 0, nil
	}
	h = (*[batch.HeaderSize]byte)(w.unseen)
	size = int(int32Field(h, lengthField)) + batch.LogOverhead
	isLoaded := size >= batch.HeaderSize && size <= len(w.unseen)
	codec := batch.Attributes(binary.BigEndian.Uint16(h[attributesField:])).Codec()
	if !isLoaded || h[magicField] != 2 || codec != batch.None {
		return 0, nil
	}
	payload := w.unseen[batch.HeaderSize:size]
	isIntact := crc32.Checksum(w.unseen[attributesField:size], castagnoli) == uint32(int32Field(h, crcField))
	if !isIntact || w.mayHaveLiterals(size) || mayNeedDecoding(payload) {
		return 0, nil
	}
	return size, h
}

// mayHaveLiterals applies the filter to the next batch. One call for many small batches is cheaper, and mostly settles all.
func (w *worker) mayHaveLiterals(size int) bool {
	end := w.position + int64(size)
	if end > w.filteredTo && size < filterBytes/8 {
		ahead := w.unseen[:min(len(w.unseen), filterBytes)]
		w.filteredTo = w.position + int64(len(ahead))
		w.hasLiterals = w.matcher.filter.accepts(ahead)
	}
	if end <= w.filteredTo && !w.hasLiterals {
		return false
	}
	return w.matcher.filter.accepts(w.unseen[batch.HeaderSize:size])
}

func int32Field(h *[batch.HeaderSize]byte, at int) int32 {
	return int32(binary.BigEndian.Uint32(h[at:]))
}
