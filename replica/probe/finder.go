package probe

import (
	"encoding/binary"
	"math"
	"sort"

	"kafsck/batch"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/segment"
)

const (
	// indexPage is how many bytes of a .index are read at once.
	indexPage = 32 * segment.IndexEntrySize
	// After singleHeaders batches in a row that are smaller than smallBatch, the finder reads hopWindow bytes at once.
	singleHeaders, smallBatch, hopWindow = 8, 2 << 10, 8 << 10
	// maxHop is how many bytes a search may advance from an index entry by following batch headers.
	// No append writes more than that without adding an entry.
	maxHop = 16 << 20
	// waypointBytes is how far apart the batches are that a long hop remembers.
	waypointBytes = 256 << 10
)

// Batch is the header of a batch, with its place in the log. Its CRC has not been verified.
type Batch struct {
	batch.Header
	Segment  int
	Position int64
}

// Next returns the offset after the batch.
func (b *Batch) Next() int64 { return b.LastOffset() + 1 }

// End returns the position after the batch.
func (b *Batch) End() int64 { return b.Position + b.Size() }

// Finder finds batches through the offset indexes, and reads only their headers. It checks each index entry
// that it uses against the headers that follow it.
//
// Its methods return false where an entry is wrong, a header is invalid, or a read fails. The caller then
// reads that part of the log normally, which reports the cause.
type Finder struct {
	// Flushed is the recovery point. A crash may have lost the index entries of the segments from there on, so
	// any number of headers is followed in those.
	Flushed int64

	waypoints  map[int][]indexEntry // by segment, ascending; they stand in for missing index entries
	segments   []*logdir.Segment
	index, log openFile
	pages      map[pageKey][]byte
}

type pageKey struct {
	segment int
	page    int64
}

// openFile keeps the most recently used file open.
type openFile struct {
	file   *logdir.File
	handle rofs.File
}

func (o *openFile) read(f *logdir.File, position, length int64) ([]byte, bool) {
	if o.file != f {
		o.close()
		h, err := f.Open()
		if err != nil {
			return nil, false
		}
		o.file, o.handle = f, h
	}
	p := make([]byte, max(min(length, f.Size-position), 0))
	n, _ := o.handle.ReadAt(p, position)
	return p, n == len(p)
}

func (o *openFile) close() {
	if o.handle != nil {
		o.handle.Close()
	}
	*o = openFile{}
}

// NewFinder returns a finder for the segments of one log. The caller must close it.
func NewFinder(segments []*logdir.Segment) *Finder {
	return &Finder{Flushed: math.MaxInt64, waypoints: map[int][]indexEntry{}, segments: segments, pages: map[pageKey][]byte{}}
}

// Close closes the files that the finder keeps open.
func (f *Finder) Close() {
	f.index.close()
	f.log.close()
}

// indexEntry is an entry of a .index. A negative offset means the start of the segment, which has no entry.
type indexEntry struct{ offset, position int64 }

var segmentStart = indexEntry{offset: -1}

// entry reads entry i of a segment's .index. It returns false for the zeros of a preallocated file, and for
// an entry that points outside the .log.
func (f *Finder) entry(seg int, i int64) (indexEntry, bool) {
	s, at := f.segments[seg], i*segment.IndexEntrySize
	key := pageKey{seg, at / indexPage}
	page, ok := f.pages[key]
	if !ok {
		if page, ok = f.index.read(s.Index, key.page*indexPage, indexPage); !ok {
			return indexEntry{}, false
		}
		f.pages[key] = page
	}
	raw := page[at%indexPage:]
	e := indexEntry{s.BaseOffset + int64(int32(binary.BigEndian.Uint32(raw))), int64(int32(binary.BigEndian.Uint32(raw[4:])))}
	return e, e.offset >= s.BaseOffset && e.position > 0 && e.position < s.Log.Size
}

// floor returns the last entry or waypoint at or below an offset, and how many entries there are up to there.
func (f *Finder) floor(seg int, offset int64) (indexEntry, int64) {
	e, n := f.indexFloor(seg, offset)
	passed := f.waypoints[seg]
	if i := sort.Search(len(passed), func(i int) bool { return passed[i].offset > offset }); i > 0 && passed[i-1].position > e.position {
		e = passed[i-1]
	}
	return e, n
}

// remember notes a batch that a hop from e has reached, if it lies far from e and beyond the last waypoint.
func (f *Finder) remember(b *Batch, e indexEntry) {
	last := e.position
	if passed := f.waypoints[b.Segment]; len(passed) > 0 {
		last = max(last, passed[len(passed)-1].position)
	}
	if b.Position-last >= waypointBytes {
		lists.AppendAt(f.waypoints, b.Segment, indexEntry{b.BaseOffset, b.Position})
	}
}

func (f *Finder) indexFloor(seg int, offset int64) (indexEntry, int64) {
	index := f.segments[seg].Index
	if index == nil || index.Size < segment.IndexEntrySize || offset <= f.segments[seg].BaseOffset {
		return segmentStart, 0
	}
	above := func(i int) bool {
		e, ok := f.entry(seg, int64(i))
		return !ok || e.offset > offset
	}
	n := int(index.Size / segment.IndexEntrySize)
	switch { // most searches end near the start or the end of a segment
	case !above(n - 1):
	case above(0):
		return segmentStart, 0
	default:
		n = sort.Search(n, above)
	}
	e, _ := f.entry(seg, int64(n-1))
	return e, int64(n)
}

// hop calls visit for each batch header, starting at an index entry, until visit returns false or the
// segment ends. It returns false if it meets an invalid header, or one that contradicts the entry.
func (f *Finder) hop(seg int, e indexEntry, visit func(Batch) bool) bool {
	s := f.segments[seg]
	var window []byte
	next := s.BaseOffset
	unflushed := seg >= f.segmentOf(f.Flushed) && f.Flushed < math.MaxInt64
	for position, small := e.position, 0; position < s.Log.Size; small++ {
		if len(window) < batch.HeaderSize {
			length, ok := int64(batch.HeaderSize), false
			if small >= singleHeaders {
				length = hopWindow
			}
			if window, ok = f.log.read(s.Log, position, length); !ok {
				return false
			}
		}
		h, err := batch.ParseHeader(window)
		b := Batch{h, seg, position}
		valid := err == nil && b.End() <= s.Log.Size && b.BaseOffset >= next && b.Next() > b.BaseOffset
		// An entry has the last offset of an append, or in old releases the first. An append may have
		// several batches, so the entry's offset need not be in the first one.
		reachesEntry := e.offset >= next && e.offset <= b.LastOffset()
		contradictsEntry := reachesEntry && e.offset != b.LastOffset() && e.offset != b.BaseOffset
		if !valid || contradictsEntry || !unflushed && position-e.position > maxHop {
			return false
		}
		if unflushed {
			f.remember(&b, e)
		}
		if b.Size() >= smallBatch {
			small = 0
		}
		if !visit(b) {
			return true
		}
		position, next, window = b.End(), b.Next(), window[min(b.Size(), int64(len(window))):]
	}
	return e.offset < next
}

func (f *Finder) segmentOf(offset int64) int {
	return max(sort.Search(len(f.segments), func(i int) bool { return f.segments[i].BaseOffset > offset })-1, 0)
}

// AtOrAfter returns the batch that has an offset or, if the offset lies in a gap, the next batch.
func (f *Finder) AtOrAfter(offset int64) (found Batch, ok bool) {
	for seg := f.segmentOf(offset); seg < len(f.segments) && !ok; seg++ {
		e, _ := f.floor(seg, offset)
		if !f.hop(seg, e, func(b Batch) bool { found, ok = b, b.LastOffset() >= offset; return !ok }) {
			return Batch{}, false
		}
	}
	return found, ok
}

// AtOrBefore returns the batch that has an offset or, if the offset lies in a gap, the previous batch.
func (f *Finder) AtOrBefore(offset int64) (found Batch, ok bool) {
	visit := func(b Batch) bool {
		if b.BaseOffset <= offset {
			found, ok = b, true
		}
		return b.LastOffset() < offset
	}
	for seg := f.segmentOf(offset); seg >= 0 && !ok; seg-- {
		if e, _ := f.floor(seg, offset); !f.hop(seg, e, visit) {
			return Batch{}, false
		}
	}
	return found, ok
}

// ends returns the first and the last batch of a segment. The last must end exactly where the file does.
func (f *Finder) ends(seg int) (first, last Batch, ok bool) {
	e, _ := f.floor(seg, math.MaxInt64)
	ok = f.hop(seg, segmentStart, func(b Batch) bool { first = b; return false }) && f.hop(seg, e, func(b Batch) bool { last = b; return true })
	return first, last, ok && f.segments[seg].Log.Size > 0
}

// endOffset returns the offset after the last batch that the headers lead to. It is below the log end offset
// if there is damage near the end.
func (f *Finder) endOffset() int64 {
	seg := len(f.segments) - 1
	for seg > 0 && f.segments[seg].Log.Size == 0 {
		seg--
	}
	base := f.segments[seg].BaseOffset
	end := base
	// After a power loss the last entries may point at zeros. Go back in growing steps until one works.
	e, n := f.floor(seg, math.MaxInt64)
	for step := int64(1); ; step *= 2 {
		f.hop(seg, e, func(b Batch) bool { end = b.Next(); return true })
		if end > base || n == 0 {
			return end
		}
		var ok bool
		if n = max(n-step, 0); n > 0 {
			e, ok = f.entry(seg, n-1)
		}
		if !ok {
			e, n = segmentStart, 0
		}
	}
}
