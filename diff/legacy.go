package diff

import (
	"errors"
	"iter"

	"kafsck/batch"
	"kafsck/internal/lists"
	"kafsck/replica/block"
)

// maxChunkBlocks bounds how many blocks of a chunk are kept to compare their records.
const maxChunkBlocks = 1 << 16

// keep stores a block of a chunk that has messages of format 0 or 1.
//
// With the old formats, brokers did not copy batches byte for byte. One replica may have a plain message where another
// has it inside a compressed one, or in an older format. Such blocks are therefore compared by record.
func (c *chunk) keep(side int, b *block.Block) {
	if b.Legacy && !c.legacy {
		c.legacy = true
		other := c.first[1-side]
		c.partial = c.first[side] != nil || other != nil && !c.alone(other, 1-side)
		if other != nil {
			c.blocks[1-side] = append(c.blocks[1-side], *other)
		}
	}
	if !c.legacy || c.partial {
		return
	}
	c.blocks[side] = append(c.blocks[side], *b)
	if len(c.blocks[0])+len(c.blocks[1]) > maxChunkBlocks {
		c.partial, c.blocks = true, [2][]block.Block{}
	}
}

// alone reports whether b is the chunk's only block on one side.
func (c *chunk) alone(b *block.Block, side int) bool { return c.ends[side] == b.Next() }

// byRecord reports whether a chunk has to be compared by record. That is so if both sides have intact blocks, and at
// least one is of an old format. Two uncompressed messages need no decoding, because they differ if their bytes do.
func (c *chunk) byRecord() bool {
	if !c.legacy || c.partial || c.again[0] || c.again[1] || c.first[0] == nil || c.first[1] == nil || !c.whole[0] || !c.whole[1] {
		return false
	}
	x, y := c.first[0], c.first[1]
	return len(c.blocks[0]) > 1 || len(c.blocks[1]) > 1 || !singles(x, y)
}

// singles reports whether two blocks are messages without compression, of one format and offset.
func singles(x, y *block.Block) bool {
	return x.Legacy && y.Legacy && x.Codec == batch.None && y.Codec == batch.None && x.Magic == y.Magic && x.Base == y.Base
}

// recordRun is a series of consecutive records of a chunk that compare in the same way.
type recordRun struct {
	from, to int64
	held     [2]bool // which sides hold them
	same     bool    // both sides have them, and they are equal
	first    [2]*block.Block
}

// recordRuns compares a chunk by record. ok is false if some of it cannot be decoded; an error
// is a failed read.
func recordRuns(sides [2]Content, c *chunk) (runs []recordRun, ok bool, err error) {
	var next [2]func() (entry, error, bool)
	var head [2]entry
	var have [2]bool
	var failed error
	step := func(i int) {
		e, err, more := next[i]()
		if err != nil && failed == nil {
			failed = err
		}
		head[i], have[i] = e, more && err == nil
	}
	for i := range next {
		n, stop := iter.Pull2(blockRecords(sides[i], c.blocks[i]))
		defer stop()
		next[i] = n
		step(i)
	}
	for failed == nil && (have[0] || have[1]) {
		r := recordRun{held: have}
		if have[0] && have[1] {
			r.held = [2]bool{head[0].offset <= head[1].offset, head[1].offset <= head[0].offset}
			r.same = r.held[0] && r.held[1] && head[0].sameRecord(&head[1])
		}
		for i, held := range r.held {
			if held {
				r.from, r.to, r.first[i] = head[i].offset, head[i].offset+1, head[i].Block
			}
		}
		if last := lists.LastOrNil(runs); last != nil && last.held == r.held && last.same == r.same && last.to <= r.from {
			last.to = r.to
		} else {
			runs = append(runs, r)
		}
		for i, held := range r.held {
			if held {
				step(i)
			}
		}
	}
	if errors.Is(failed, errUndecodable) {
		return nil, false, nil
	}
	return runs, failed == nil, failed
}

// blockRecords yields the records of blocks. An error is a failed read, or errUndecodable.
func blockRecords(c Content, blocks []block.Block) iter.Seq2[entry, error] {
	return func(yield func(entry, error) bool) {
		d := batch.NewDecompressor(maxBatchBytes)
		for b := range lists.Pointers(blocks) {
			for r, err := range c.Records(b, d) {
				if err != nil {
					yield(entry{}, readOr(err, errUndecodable))
					return
				}
				e := entry{offset: r.Offset, control: b.Control(), Block: b}
				e.fill(&r)
				if !yield(e, nil) {
					return
				}
			}
		}
	}
}

// differRecords is like differ, for a chunk that is compared by record. It returns false if the records cannot be
// decoded.
func (p *pairWalk) differRecords(c *chunk) (ok bool) {
	runs, ok, err := recordRuns([2]Content{p.a, p.b}, c)
	if err != nil {
		p.err = err
		return true
	}
	for r := range lists.Pointers(runs) {
		if r.same {
			p.equal(r.from)
			continue
		}
		part := chunk{from: r.from, to: r.to, first: r.first, ends: [2]int64{r.from, r.from}}
		for side, held := range r.held {
			if held {
				part.ends[side], part.whole[side] = r.to, true
				if e := r.first[side].Epoch; e >= 0 {
					part.epochs[side] = []int32{e}
				}
			}
		}
		p.differBlocks(&part)
	}
	return ok
}
