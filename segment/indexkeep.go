package segment

import (
	"io"

	"kafsck/batch"
)

// IndexStart holds the entries that new indexes take over from the old ones.
type IndexStart struct {
	// Position is the first byte of the log that the entries do not cover. A batch begins there.
	Position int64
	kept     IndexBuilder
}

// ReadIndexStart takes the entries of a segment's indexes while they ascend, up to a position of its log. It compares
// the last one with the log. If that fails, it takes none.
func ReadIndexStart(log io.ReaderAt, index, timeIndex *io.SectionReader, base, below int64) *IndexStart {
	b := IndexBuilder{Base: base}
	for e, err := range ScanIndex(index, index.Size(), base) {
		ascends := e.Position > int64(b.lastOffset.position) && e.Relative > b.lastOffset.relative
		if err != nil || !ascends || e.Position > below {
			break
		}
		b.index(e.Position, e.Offset)
	}
	// A follower's entry has the last offset of many batches, so the last entry only says where to go on.
	last := b.lastOffset
	var header [batch.HeaderSize]byte
	if _, err := readFull(log, header[:], int64(last.position)); err != nil || b.nOffsets < 2 {
		return new(IndexStart)
	}
	b.offsets = b.offsets[:b.nOffsets-1]
	next := int64(be64(header[:])) - base
	if next <= int64(b.offsets[b.nOffsets-2].relative) || next > int64(last.relative) {
		return new(IndexStart)
	}
	for e, err := range ScanTimeIndex(timeIndex, timeIndex.Size(), base) {
		ascends := e.Timestamp > b.lastTime.timestamp && e.Relative >= b.lastTime.relative
		if err != nil || !ascends || int64(e.Relative) >= next {
			break
		}
		b.lastTime = rawTimeEntry{e.Timestamp, e.Relative}
		b.times = append(b.times, b.lastTime)
	}
	return &IndexStart{int64(last.position), b}
}

// Keep writes the entries of s. The caller then adds the batches from s.Position on.
func (w *IndexWriter) Keep(s *IndexStart) {
	b := &w.b
	for _, e := range s.kept.offsets {
		b.lastIndexed = int64(e.position)
		b.index(b.lastIndexed, b.Base+int64(e.relative))
	}
	for _, e := range s.kept.times {
		b.seen = true
		b.maxTimestamp = e.timestamp
		b.maxOffset = b.Base + int64(e.relative)
		b.time()
	}
}
