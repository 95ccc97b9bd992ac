package replica

import (
	"iter"
	"math"
	"slices"
	"sort"
	"sync"

	"kafsck/format/bundle"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/headers"
)

// page is a range of offsets for which a bundle stores the batch headers, and perhaps the records.
type page struct {
	bundle.Stretch
	in *bundle.Bundle
	// holes are the offsets of the log's batches that a page of a supplement spans and lacks.
	holes []Span
}

// pageData is the decoded detail of a page.
type pageData struct {
	*page
	blocks    []block.Block
	stored    []storedBlock // parallel to blocks
	ascending bool
	records   func() ([]storedRecord, error)
	raw       func() ([]byte, error)
}

// storedBlock locates the records and the raw bytes of a block within its page.
type storedBlock struct{ flags, firstRecord, records, rawAt int64 }

type storedRecord struct {
	*bundle.Record
	key, value []byte
}

// rowBuffers hold the rows of a page until they have become blocks.
var rowBuffers = sync.Pool{New: func() any { return new([]bundle.Batch) }}

func (l *Log) loadPage(p *page) (*pageData, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	cache := l.collected.cache[:]
	if i := slices.IndexFunc(cache, func(d *pageData) bool { return d != nil && d.page == p }); i >= 0 {
		return cache[i], nil
	}
	buffer := rowBuffers.Get().(*[]bundle.Batch)
	defer rowBuffers.Put(buffer)
	rows, _, err := bundle.ReadTable(p.in, bundle.Ref(p.Batches), *buffer...)
	if err != nil {
		return nil, l.bundleError(err)
	}
	*buffer = rows
	d := &pageData{page: p, blocks: make([]block.Block, len(rows)), stored: make([]storedBlock, len(rows)), ascending: true}
	var position, records, rawBytes, sum int64
	for i := range rows {
		row, b := &rows[i], &d.blocks[i]
		if row.RecordRows < 0 || row.RecordRows > bundle.MaxRows || row.Length < 0 || row.Length > math.MaxInt64/bundle.MaxRows {
			return nil, l.bundleError(errInconsistent)
		}
		*b, d.stored[i] = l.blockOf(row), storedBlock{row.Flags, records, row.RecordRows, rawBytes}
		b.Position = position + row.Position
		position, records, sum = b.Position+b.Length, records+row.RecordRows, sum+stretchOf(b).Sum
		rawBytes += flag(row.Flags&bundle.HasRaw != 0, b.Length)
		d.ascending = d.ascending && b.Base <= b.Last && (i == 0 || b.Base > d.blocks[i-1].Last)
		if e, ok := headers.Doubted(l.doubts, b); ok && b.Whole() && !b.Legacy {
			if b.Epoch, b.Flaws = e, b.Flaws&^block.SuspectEpoch; e != b.WrittenEpoch {
				b.Flaws |= block.SuspectEpoch
			}
		}
	}
	if sum != p.Sum {
		return nil, l.bundleError(errInconsistent)
	}
	d.records = sync.OnceValues(func() ([]storedRecord, error) { return p.readRecords(records) })
	d.raw = sync.OnceValues(func() ([]byte, error) {
		raw, err := p.in.Read(bundle.Ref(p.Raw))
		if err == nil && int64(len(raw)) != rawBytes {
			err = errInconsistent
		}
		return raw, err
	})
	copy(cache[1:], cache)
	cache[0] = d
	return d, nil
}

func (p *page) readRecords(count int64) ([]storedRecord, error) {
	rows, rest, err := bundle.ReadTable[bundle.Record](p.in, bundle.Ref(p.Records))
	if err == nil && int64(len(rows)) != count {
		err = errInconsistent
	}
	take := func(n int64) (field []byte) {
		if n > int64(len(rest)) {
			err = errInconsistent
		} else if n >= 0 {
			field, rest = rest[:n:n], rest[n:]
		}
		return field
	}
	out := make([]storedRecord, len(rows))
	for i := range rows {
		out[i] = storedRecord{&rows[i], take(rows[i].Key.Length), take(rows[i].Value.Length)}
	}
	return out, err
}

// overlapping yields the indexes of the blocks that hold an offset in [from, to).
func (d *pageData) overlapping(from, to int64) iter.Seq[int] {
	return func(yield func(int) bool) {
		i := 0
		if d.ascending {
			i = sort.Search(len(d.blocks), func(i int) bool { return d.blocks[i].Last >= from })
		}
		for ; i < len(d.blocks); i++ {
			if b := &d.blocks[i]; b.Base >= to && d.ascending || b.Last >= from && b.Base < to && !yield(i) {
				return
			}
		}
	}
}

func (l *Log) eachInPages(pages []*page, from, to int64, yield func(*block.Block) bool) error {
	for _, p := range pages {
		if p.To <= from || p.From >= to {
			continue
		}
		d, err := l.loadPage(p)
		if err != nil {
			return err
		}
		for i := range d.overlapping(from, to) {
			if !yield(&d.blocks[i]) {
				return nil
			}
		}
	}
	return nil
}

// Outline is like Blocks, for callers that need only offsets, leader epochs and flaws. It also works where a
// bundle stores no batch headers, provided that the range is intact and has no gaps. For such a range it yields
// one Summary block for each epoch.
func (l *Log) Outline(from, to int64) iter.Seq2[block.Block, error] {
	if l.collected == nil {
		return l.Blocks(from, to)
	}
	return l.collectedBlocks(from, to, l.outlineStretch)
}

// summarizer describes a part of a stretch without batch headers in Summary blocks. It returns false if it cannot.
type summarizer func(stretch int, in Span, each func(*block.Block) bool) bool

func (l *Log) outlineStretch(stretch int, in Span, each func(*block.Block) bool) bool {
	if !l.isIntactAndDense(&l.collected.stretches[stretch]) {
		return false
	}
	l.summaries(in.From, in.To, each)
	return true
}

func (l *Log) collectedBlocks(from, to int64, summarize summarizer) iter.Seq2[block.Block, error] {
	return func(yield func(block.Block, error) bool) {
		c, more := l.collected, true
		each := func(b *block.Block) bool {
			more = more && yield(*b, nil)
			return more
		}
		for i := sort.Search(len(c.stretches), func(i int) bool { return c.stretches[i].To > from }); more && i < len(c.stretches); i++ {
			s := &c.stretches[i]
			lo, hi := max(from, s.From), min(to, s.To)
			var err error
			switch {
			case s.From >= to:
				more = !l.Ascending
			case s.Detail > bundle.Summary:
				err = l.eachInPages(c.blocks[i], lo, hi, each)
			case summarize == nil || !summarize(i, Span{lo, hi}, each):
				err = l.lackError(lo, to, bundle.Batches)
			}
			if err != nil {
				yield(block.Block{}, err)
				return
			}
		}
	}
}

// isIntactAndDense reports whether every offset of a stretch is in an intact batch.
func (l *Log) isIntactAndDense(s *bundle.Stretch) bool {
	return s.Flawed == 0 && l.listsAllGaps() &&
		!l.Anomalies.Any(func(a anomaly.Anomaly) bool {
			return (a.Kind == anomaly.Gap || a.Kind == anomaly.SegmentGap) && a.From < s.To && s.From < a.To
		})
}

func (l *Log) listsAllGaps() bool {
	return max(l.Anomalies.Counts[anomaly.Gap], l.Anomalies.Counts[anomaly.SegmentGap]) <= anomaly.MaxKept
}

func (l *Log) summaries(from, to int64, each func(*block.Block) bool) {
	for _, r := range l.Lineage {
		if lo, hi := max(from, r.From), min(to, r.To); lo < hi {
			each(&block.Block{Summary: true, Base: lo, Last: hi - 1, Epoch: r.Epoch, WrittenBase: lo, WrittenEpoch: r.Epoch, Segment: l.segmentOf(lo),
				Records: -1, MaxTimestamp: -1, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1})
		}
	}
}

// findStored returns the page that stores a block with the required content. The argument has is
// bundle.HasRecords or bundle.HasRaw.
func (l *Log) findStored(b *block.Block, has int64) (*pageData, *storedBlock, error) {
	// Blocks are read in order, and ten gigabytes have 5,000 pages.
	l.mu.Lock()
	latest := l.collected.cache[0]
	l.mu.Unlock()
	if latest != nil && b.Flaws == 0 && !b.Summary {
		if stored := latest.find(b, has); stored != nil {
			return latest, stored, nil
		}
	}
	for _, p := range l.collected.pages {
		if p.To <= b.Base || p.From > b.Base || b.Summary {
			continue
		}
		d, err := l.loadPage(p)
		if err != nil {
			return nil, nil, err
		}
		if stored := d.find(b, has); stored != nil {
			return d, stored, nil
		}
	}
	if has == bundle.HasRaw {
		return nil, nil, l.lackError(b.Base, b.Next(), bundle.Records)
	}
	return nil, nil, l.lackError(b.Base, b.Next(), bundle.Hashes)
}

// find is findStored for one page. It returns nil if the page lacks the block or that content.
func (d *pageData) find(b *block.Block, has int64) *storedBlock {
	for i := range d.overlapping(b.Base, b.Base+1) {
		x := &d.blocks[i]
		hasSameHeader := x.Base == b.Base && x.CRC == b.CRC && x.Length == b.Length
		// A supplement from before a repair can have damaged bytes after that header.
		isWorse := x.Flaws&block.BadCRC != 0 && b.Flaws&block.BadCRC == 0
		if hasSameHeader && !isWorse && d.stored[i].flags&has != 0 {
			return &d.stored[i]
		}
	}
	return nil
}

// ReadBlock reads the bytes of a block into buf, which is grown as needed. Unlike ReadRaw, it also
// works for blocks whose bytes are saved in a bundle. The error is a *segment.ReadError.
func (l *Log) ReadBlock(b *block.Block, buf []byte) ([]byte, error) {
	if l.collected == nil {
		return l.ReadRaw(b.Segment, b.Position, b.Length, buf)
	}
	d, stored, err := l.findStored(b, bundle.HasRaw)
	if err != nil {
		return buf, err
	}
	raw, err := d.raw()
	if err != nil {
		return buf, l.bundleError(err)
	}
	return append(buf[:0], raw[stored.rawAt:][:b.Length]...), nil
}
