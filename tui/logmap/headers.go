package logmap

import (
	"context"
	"encoding/binary"
	"slices"
	"sort"

	"kafsck/batch"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/segment"
)

// headerReader reads entries of the indexes and headers of batches, without the records. It keeps one segment open.
type headerReader struct {
	ctx      context.Context
	segments []*logdir.Segment
	extent   extent
	left     int // how many more headers it may read

	current    *logdir.Segment
	log, index *logseek.File // nil if they cannot be opened
	used       int64         // entries of the index
}

func (r *headerReader) open(at int) {
	s := r.segments[at]
	if s == r.current {
		return
	}
	r.close()
	r.current = s
	r.log, _ = logseek.Open(r.ctx, s.Log) // The map does without what cannot be read.
	if s.Index != nil {
		r.index, _ = logseek.Open(r.ctx, s.Index)
	}
	if r.index != nil {
		r.used = r.countEntries()
	}
}

func (r *headerReader) close() {
	for _, f := range []*logseek.File{r.log, r.index} {
		if f != nil {
			f.Close()
		}
	}
	r.current = nil
	r.log = nil
	r.index = nil
	r.used = 0
}

// countEntries searches for the end of the entries, because an active segment's index has megabytes of zeros after them.
func (r *headerReader) countEntries() int64 {
	isUnused := func(i int) bool {
		_, position := r.entry(int64(i))
		return position == 0
	}
	slots := int(r.index.Size / segment.IndexEntrySize)
	if slots > 0 && !isUnused(slots-1) {
		return int64(slots)
	}
	return int64(sort.Search(slots, isUnused))
}

// entry returns the position 0 if it cannot be read.
func (r *headerReader) entry(i int64) (offset, position int64) {
	b, err := r.index.Bytes(i*segment.IndexEntrySize, segment.IndexEntrySize)
	if err != nil {
		return 0, 0
	}
	return r.current.BaseOffset + int64(binary.BigEndian.Uint32(b)), int64(binary.BigEndian.Uint32(b[4:]))
}

func (r *headerReader) entries(inSegment int) int64 {
	r.open(inSegment)
	return r.used
}

// indexed returns the batch at a spot, unless the log contradicts the index there.
func (r *headerReader) indexed(at spot) (stretch, bool) {
	if at.entry < 0 {
		b, what := r.header(at.segment, 0)
		return b, what == aBatch
	}
	if at.entry >= r.entries(at.segment) {
		return stretch{}, false
	}
	offset, position := r.entry(at.entry)
	b, what := r.header(at.segment, position)
	return b, what == aBatch && b.from.offset <= offset
}

// sight is what lies at a position.
type sight uint8

const (
	somethingElse sight = iota
	aBatch
	theEnd // zeros, or a batch that the file does not hold entirely
)

func (r *headerReader) header(inSegment int, position int64) (stretch, sight) {
	r.open(inSegment)
	room := r.current.Log.Size - position
	if r.log == nil || r.left == 0 || room <= 0 {
		return stretch{}, somethingElse
	}
	r.left--
	head, err := r.log.Bytes(position, min(batch.HeaderSize, room))
	if err != nil {
		return stretch{}, somethingElse
	}
	b, ok := parseHeader(head, r.extent[inSegment]+position)
	isZero := !slices.ContainsFunc(head, func(c byte) bool { return c != 0 })
	switch {
	case !ok && (isZero || room < batch.HeaderSize):
		return b, theEnd
	case !ok || !r.holds(inSegment, b):
		return b, somethingElse
	case b.to.byte-b.from.byte > room:
		return b, theEnd
	}
	return b, aBatch
}

func parseHeader(head []byte, at int64) (stretch, bool) {
	if h, err := batch.ParseHeader(head); err == nil {
		return stretchOfBatch(at, h.Size(), &h), true
	}
	h, err := batch.ParseLegacyHeader(head)
	return stretchOfMessage(at, batch.LogOverhead+int64(h.Size), &h), err == nil
}

// holds reports whether a segment can have the offsets of a batch. Its index counts them in 31 bits.
func (r *headerReader) holds(inSegment int, b stretch) bool {
	base := r.segments[inSegment].BaseOffset
	if next := inSegment + 1; next < len(r.segments) && b.to.offset > r.segments[next].BaseOffset {
		return false
	}
	return b.from.offset >= base && b.to.offset-base <= 1<<31
}
