package blocktable

import (
	"encoding/binary"
	"math"
	"sort"

	"kafsck/batch"
	"kafsck/internal/budget"
	"kafsck/internal/spill"
	"kafsck/replica/block"
)

const (
	// tableBytes is the memory that all tables under construction share, at the default memory budget.
	tableBytes = 12 << 20
	// pageBlocks is the number of blocks in a page. A lookup decodes its page from the start.
	pageBlocks = 128
	// UsualRowBytes is the approximate size of one block in a table.
	UsualRowBytes = 16
)

// Table holds every block of an ascending log that has an offset in [from, to). Each block is stored as its
// difference from the previous block.
type Table struct {
	from, to int64
	pages    []tablePage
	store    spill.Store
}

type tablePage struct {
	spill.Page
	end int64 // end offset of all blocks up to and including this page
}

// Covers reports whether the table has all blocks of [from, to). A nil table has none.
func (t *Table) Covers(from, to int64) bool { return t != nil && t.from <= from && to <= t.to }

// Each calls yield for each block, starting with the page that has the offset from, until yield returns false.
func (t *Table) Each(from int64, yield func(*block.Block) bool) error {
	var buf []byte
	var b block.Block
	first := sort.Search(len(t.pages), func(i int) bool { return t.pages[i].end > from })
	for _, p := range t.pages[first:] {
		data, err := t.store.Get(p.Page, &buf)
		if err != nil {
			return err
		}
		b = block.Block{}
		for r := (rowReader{data: data}); r.at < len(data); {
			if r.next(&b); !yield(&b) {
				return nil
			}
		}
	}
	return nil
}

// Builder builds a Table from blocks in ascending order.
type Builder struct {
	table *Table
	limit int  // memory limit in bytes
	spill bool // write pages beyond the limit to disk instead of dropping the oldest
	err   error

	page     []byte
	rows     int
	previous block.Block
	end      int64
}

// Overflow says what a Builder does when its share of the memory budget is used up.
type Overflow int

const (
	DropOldest  Overflow = iota // keep only the newest blocks
	SpillToDisk                 // keep all blocks, in a temporary file
)

// MemoryLimit returns how many bytes of memory one table may use.
func MemoryLimit() int { return budget.PerJob(budget.Threshold(tableBytes, 1024)) }

// NewBuilder starts a table that covers the offsets from the given one to the end of the log.
func NewBuilder(from int64, overflow Overflow) *Builder {
	limit := MemoryLimit()
	table := &Table{from: from, to: math.MaxInt64, store: spill.Store{Memory: limit}}
	return &Builder{table: table, limit: limit, spill: overflow == SpillToDisk, end: math.MinInt64}
}

// EndAt records that the table stops before the end of the log, at this offset.
func (t *Builder) EndAt(offset int64) { t.table.to = offset }

// MuchSmallerThan reports whether the table has less than half the pages of another, which may be nil.
func (t *Builder) MuchSmallerThan(other *Table) bool {
	return other != nil && len(other.pages) > 2*len(t.table.pages)
}

// Discard frees a table that will not be finished.
func (t *Builder) Discard() { t.table.store.Close() }

// Add appends a block.
func (t *Builder) Add(b *block.Block) {
	t.page = appendRow(t.page, &t.previous, b)
	t.previous, t.end = *b, max(t.end, b.Last, b.Next())
	if t.rows++; t.rows == pageBlocks {
		t.endPage()
	}
}

func (t *Builder) endPage() {
	table := t.table
	for !t.spill && table.store.Memory < len(t.page) && len(table.pages) > 0 {
		table.from = table.pages[0].end
		table.store.Memory += table.pages[0].Size()
		table.pages[0], table.pages = tablePage{}, table.pages[1:]
	}
	if t.rows > 0 && t.err == nil {
		var p spill.Page
		p, t.err = table.store.Put(t.page)
		table.pages = append(table.pages, tablePage{p, t.end})
	}
	t.page, t.rows, t.previous = t.page[:0], 0, block.Block{}
}

// Finish returns the table, or nil if it could not be written to disk. Callers then read the segments again.
func (t *Builder) Finish() *budget.Cached[Table] {
	table := t.table
	if t.endPage(); t.err != nil {
		table.store.Close()
		return nil
	}
	const pageHeader = 48
	return budget.Cache(table, t.limit-table.store.Memory+pageHeader*len(table.pages))
}

// These flags are stored in the first byte of a row. Each of the first four says that an optional group
// of fields is present.
const (
	rowPlace    = 1 << iota // the block does not start where the previous one ends
	rowKind                 // epoch, attributes, format or flaws have changed
	rowProducer             // a producer field has changed
	rowWritten              // the header's values differ from the corrected ones
	rowLegacy               // the value of Block.Legacy
)

func appendRow(p []byte, previous, b *block.Block) []byte {
	flags := len(p)
	p = binary.LittleEndian.AppendUint32(append(p, 0), b.CRC)
	p = appendInts(p, b.Last-b.Base, b.Length, int64(b.Records), b.MaxTimestamp-previous.MaxTimestamp)
	if end := previous.Position + previous.Length; b.Base != previous.Next() || b.Segment != previous.Segment || b.Position != end {
		p[flags] |= rowPlace
		p = appendInts(p, b.Base-previous.Next(), int64(b.Segment), b.Position-end)
	}
	if b.Epoch != previous.Epoch || b.Attributes != previous.Attributes || b.Magic != previous.Magic || b.Flaws != previous.Flaws {
		p[flags] |= rowKind
		p = appendInts(p, int64(b.Epoch), int64(b.Attributes), int64(b.Magic), int64(b.Flaws))
	}
	if b.ProducerID != previous.ProducerID || b.ProducerEpoch != previous.ProducerEpoch || b.BaseSequence != previous.BaseSequence {
		p[flags] |= rowProducer
		p = appendInts(p, b.ProducerID-previous.ProducerID, int64(b.ProducerEpoch), int64(b.BaseSequence-previous.BaseSequence))
	}
	if b.WrittenBase != b.Base || b.WrittenEpoch != b.Epoch || b.WrittenSpan() != b.Next()-b.Base {
		p[flags] |= rowWritten
		p = appendInts(p, b.WrittenBase, int64(b.WrittenEpoch), b.WrittenSpan())
	}
	if b.Legacy {
		p[flags] |= rowLegacy
	}
	return p
}

func appendInts(p []byte, values ...int64) []byte {
	for _, v := range values {
		p = binary.AppendVarint(p, v)
	}
	return p
}

type rowReader struct {
	data []byte
	at   int
}

func (r *rowReader) int() int64 {
	v, n := binary.Varint(r.data[r.at:])
	r.at += n
	return v
}

// next decodes a row into b, which must hold the block of the previous row.
func (r *rowReader) next(b *block.Block) {
	flags := r.data[r.at]
	b.CRC = binary.LittleEndian.Uint32(r.data[r.at+1:])
	r.at += 5
	b.Base, b.Position = b.Next(), b.Position+b.Length
	lastDelta := r.int()
	b.Length, b.Records = r.int(), int32(r.int())
	b.MaxTimestamp += r.int()
	if flags&rowPlace != 0 {
		b.Base += r.int()
		b.Segment = int(r.int())
		b.Position += r.int()
	}
	if flags&rowKind != 0 {
		b.Epoch, b.Attributes, b.Magic, b.Flaws = int32(r.int()), batch.Attributes(r.int()), int8(r.int()), block.Flaw(r.int())
		b.Codec = b.Attributes.Codec()
	}
	if flags&rowProducer != 0 {
		b.ProducerID += r.int()
		b.ProducerEpoch = int16(r.int())
		b.BaseSequence += int32(r.int())
	}
	b.Last, b.Legacy = b.Base+lastDelta, flags&rowLegacy != 0
	b.WrittenBase, b.WrittenEpoch = b.Base, b.Epoch
	span := lastDelta + 1
	if flags&rowWritten != 0 {
		b.WrittenBase, b.WrittenEpoch, span = r.int(), int32(r.int()), r.int()
	}
	block.SetWrittenSpan(b, span)
}
