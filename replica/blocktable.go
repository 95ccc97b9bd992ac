package replica

import (
	"encoding/binary"
	"math"
	"sort"

	"kafsck/batch"
	"kafsck/internal/base/budget"
	"kafsck/internal/files/spill"
)

const (
	// tableBytes is the memory for the block tables that are being built, under the default budget.
	tableBytes = 12 << 20
	// pageBlocks is how many blocks are decoded at most to find one.
	pageBlocks = 128
	// usualRowBytes is about what one block takes in a table.
	usualRowBytes = 16
)

// blockTable holds every block of an ascending log that has an offset in [from, to), so that
// later stages need not read the segments again. Each block is stored as its difference from the
// one before it.
type blockTable struct {
	from, to int64
	pages    []tablePage
	store    spill.Store
}

type tablePage struct {
	spill.Page
	end int64 // above every offset in this page and those before it
}

func (t *blockTable) covers(from, to int64) bool { return t != nil && t.from <= from && to <= t.to }

// each calls yield for the blocks from the page that holds an offset on, until it returns false.
func (t *blockTable) each(from int64, yield func(*Block) bool) error {
	var buf []byte
	var b Block
	first := sort.Search(len(t.pages), func(i int) bool { return t.pages[i].end > from })
	for _, p := range t.pages[first:] {
		data, err := t.store.Get(p.Page, &buf)
		if err != nil {
			return err
		}
		b = Block{}
		for r := (rowReader{data: data}); r.at < len(data); {
			if r.next(&b); !yield(&b) {
				return nil
			}
		}
	}
	return nil
}

// tableBuilder makes a blockTable.
type tableBuilder struct {
	table *blockTable
	limit int  // bytes of memory
	spill bool // beyond the limit pages go to disk; otherwise the oldest are dropped
	err   error

	page     []byte
	rows     int
	previous Block
	end      int64
}

func newTableBuilder(from, to int64, spills bool) *tableBuilder {
	limit := budget.PerJob(tableBytes)
	return &tableBuilder{table: &blockTable{from: from, to: to, store: spill.Store{Memory: limit}}, limit: limit, spill: spills, end: math.MinInt64}
}

func (t *tableBuilder) add(b *Block) {
	t.page = appendRow(t.page, &t.previous, b)
	t.previous, t.end = *b, max(t.end, b.Last, b.Next())
	if t.rows++; t.rows == pageBlocks {
		t.endPage()
	}
}

func (t *tableBuilder) endPage() {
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
	t.page, t.rows, t.previous = t.page[:0], 0, Block{}
}

// finish returns nil if the table could not be stored. That costs only time.
func (t *tableBuilder) finish() *budget.Cached[blockTable] {
	if t.endPage(); t.err != nil {
		t.table.store.Close()
		return nil
	}
	const pageHeader = 48
	return budget.Cache(t.table, t.limit-t.table.store.Memory+pageHeader*len(t.table.pages))
}

// The first byte of a row says which groups of fields follow those that every row has.
const (
	rowPlace    = 1 << iota // it does not directly follow the block before it
	rowKind                 // epoch, attributes, format or flaws have changed
	rowProducer             // a producer field has changed
	rowWritten              // its header says something else than the block
	rowLegacy               // Block.Legacy itself
)

func appendRow(p []byte, previous, b *Block) []byte {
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
	if b.WrittenBase != b.Base || b.WrittenEpoch != b.Epoch || b.spanWritten != b.Next()-b.Base {
		p[flags] |= rowWritten
		p = appendInts(p, b.WrittenBase, int64(b.WrittenEpoch), b.spanWritten)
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

// next turns b, the block of the row before, into that of the next row.
func (r *rowReader) next(b *Block) {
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
		b.Epoch, b.Attributes, b.Magic, b.Flaws = int32(r.int()), batch.Attributes(r.int()), int8(r.int()), Flaw(r.int())
		b.Codec = b.Attributes.Codec()
	}
	if flags&rowProducer != 0 {
		b.ProducerID += r.int()
		b.ProducerEpoch = int16(r.int())
		b.BaseSequence += int32(r.int())
	}
	b.Last, b.Legacy = b.Base+lastDelta, flags&rowLegacy != 0
	b.WrittenBase, b.WrittenEpoch, b.spanWritten = b.Base, b.Epoch, lastDelta+1
	if flags&rowWritten != 0 {
		b.WrittenBase, b.WrittenEpoch, b.spanWritten = r.int(), int32(r.int()), r.int()
	}
}
