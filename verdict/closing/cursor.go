package closing

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"kafsck/batch"
	"kafsck/replica"
	"kafsck/replica/block"
)

// seekDistance is the number of offsets from which a cursor seeks instead of reading on.
const seekDistance = 1 << 16

// cursor finds records of a log by their offsets. While those ascend, it reads each batch once.
type cursor struct {
	check        *check
	log          *replica.Log
	decompressor *batch.Decompressor
	next         func() (block.Block, bool)
	stop         func()
	// records are all that the log has in span, if known is set.
	span    replica.Span
	records []record
	known   bool
}

// at returns the record at an offset, or nil if there is none. known is false if the inputs do not show it.
func (c *cursor) at(offset int64) (r *record, known bool) {
	if offset < c.log.LogStartOffset { // the remote tier may have it
		c.close()
		c.next = nil
		c.records = c.records[:0]
		c.span = replica.Span{From: offset, To: c.log.LogStartOffset}
		c.known = false
	} else if offset < c.span.From || offset >= c.span.To {
		c.moveTo(offset)
	}
	i, found := slices.BinarySearchFunc(c.records, offset, func(r record, offset int64) int { return cmp.Compare(r.offset, offset) })
	if !found {
		return nil, c.known
	}
	return &c.records[i], true
}

func (c *cursor) moveTo(offset int64) {
	if c.next == nil || offset < c.span.From || offset-c.span.To > seekDistance {
		c.close()
		c.next, c.stop = iter.Pull(c.check.blocksOf(c.log, offset, c.log.LogEndOffset))
	}
	b, ok := c.next()
	for ok && b.Last < offset {
		b, ok = c.next()
	}
	c.records = c.records[:0]
	c.known = !b.Summary
	c.span = replica.Span{From: offset, To: math.MaxInt64}
	if !ok {
		return
	}
	c.span = replica.Span{From: min(offset, b.Base), To: b.Next()}
	if b.Summary || b.Control() || !b.Whole() {
		return
	}
	for r, err := range recordsOf(c.log, &b, c.decompressor) {
		if err != nil {
			c.known = false
			return
		}
		c.records = append(c.records, r)
	}
}

func (c *cursor) close() {
	if c.stop != nil {
		c.stop()
	}
}
