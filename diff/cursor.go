package diff

import (
	"errors"
	"iter"

	"github.com/zeebo/xxh3"

	"kafsck/batch"
	"kafsck/replica"
	"kafsck/replica/block"
)

// recordCursor steps through the records of the intact blocks in a span, in offset order.
type recordCursor struct {
	head *entry // borrowed until the next step; nil at the end
	err  error  // the failed read that ended it

	content Content
	span    replica.Span
	blocks  *replica.Cursor
	block   block.Block
	entries []entry // the records of block
	next    int
	d       *batch.Decompressor
	// twin, if not nil, is the cursor over the other log. A block that both logs have is decoded only once.
	twin *recordCursor
}

func newRecordCursor(c Content, s replica.Span, d *batch.Decompressor) *recordCursor {
	r := &recordCursor{content: c, span: s, blocks: replica.NewCursor(c.Blocks(s.From, s.To)), d: d}
	r.advance()
	return r
}

func (r *recordCursor) stop() { r.blocks.Stop() }

func (r *recordCursor) advance() {
	for {
		for r.next < len(r.entries) {
			r.head = &r.entries[r.next]
			if r.next++; r.span.From <= r.head.offset && r.head.offset < r.span.To {
				return
			}
		}
		blocks := r.blocks
		if r.err == nil {
			r.err = blocks.Err
		}
		if r.head = nil; r.err != nil || !blocks.OK {
			return
		}
		r.block, r.entries, r.next = blocks.Block, r.entries[:0], 0
		if r.block.Whole() {
			r.decode()
		}
		blocks.Advance()
	}
}

func (r *recordCursor) decode() {
	b := &r.block
	if r.twin != nil && r.twin.block.SameRecords(b) {
		r.entries = append(r.entries, r.twin.entries...)
		for i := range r.entries {
			r.entries[i].Block = b
		}
		return
	}
	r.entries, r.err = appendEntries(r.entries, r.content, b, r.d)
	if errors.Is(r.err, errUndecodable) {
		// A batch that cannot be decoded becomes a single entry, which equals only a batch with the same bytes.
		whole := entry{offset: max(b.Base, r.span.From), content: xxh3.Uint128{Hi: uint64(b.Length), Lo: uint64(b.CRC)}, opaque: true, Block: b}
		r.entries, r.err = []entry{whole}, nil
	}
}

// stream yields the records of a recordCursor.
func stream(c Content, from, to int64) iter.Seq2[*entry, error] {
	return func(yield func(*entry, error) bool) {
		r := newRecordCursor(c, replica.Span{From: from, To: to}, batch.NewDecompressor(maxBatchBytes))
		defer r.stop()
		for ; r.head != nil; r.advance() {
			if !yield(r.head, nil) {
				return
			}
		}
		if r.err != nil {
			yield(nil, r.err)
		}
	}
}
