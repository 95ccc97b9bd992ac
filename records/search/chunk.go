package search

import (
	"slices"

	"kafsck/batch"
	"kafsck/internal/overlap"
)

const (
	chunkBytes = 1 << 20
	// maxKept is the size of chunk.kept up to which it also takes decompressed batches. Others are decompressed again.
	maxKept = 1 << 20
	// measuredChunkBytes takes the place of chunkBytes if the hits are measured, and maxMeasured limits the memory for
	// that. Nearly every batch is then kept, and those of a small chunk are still in the processor's cache when they are used.
	measuredChunkBytes = 256 << 10
	maxMeasured        = 2 << 20
)

// chunk has the results for the batches that begin in the bytes [from, to) of a file.
type chunk struct {
	source   *source
	from, to int64
	joins    bool // see Reader.SkipQuietBatches
	done     chan struct{}
	panicked *overlap.Panic

	batches []testedBatch
	kept    []byte // the batches that have something to report, and the headers of all others
	hits    int
	// measures has the memory for those of all batches.
	measures Measures

	// These belong to the Reader's goroutine.
	awaited bool
	passed  int // batches before the current position
}

// testedBatch is an intact batch. It is small, because a chunk may have thousands.
type testedBatch struct {
	position int64
	// chunk.kept has the batch or its header at [start, end), and any decompressed payload at [end, payloadEnd).
	start, end, payloadEnd int32
	searched, undecoded    int32
	otherFraming           int32
	found                  *Result // nil if there is nothing to report
}

// add copies what the Reader needs of a batch.
func (c *chunk) add(p *Part) {
	raw := p.Frame.Raw
	b := testedBatch{position: p.Frame.Pos, start: int32(len(c.kept)), searched: int32(p.Searched), undecoded: int32(p.Undecoded)}
	b.otherFraming = int32(p.OtherFraming)
	hasRareDoubts := len(p.Untested) > 0 || p.NoTime > 0 || p.NoEpoch > 0
	if len(p.Hits) > 0 || hasRareDoubts || p.Err != nil {
		b.found = &Result{Hits: slices.Clone(p.Hits), Measures: c.measures.keep(p.Measures), Doubts: p.Doubts, Err: p.Err}
		c.hits += len(p.Hits)
	}
	keepsRecords := b.found != nil && !c.source.file.OnlyMeasures
	if !keepsRecords {
		raw = raw[:batch.HeaderSize]
	}
	c.kept = append(c.kept, raw...)
	b.end = int32(len(c.kept))
	savesWork := keepsRecords && len(p.Hits) > 0 && p.Frame.Batch.Attributes.Codec() != batch.None
	if savesWork && len(c.kept)+len(p.payload) <= maxKept {
		c.kept = append(c.kept, p.payload...)
	}
	b.payloadEnd = int32(len(c.kept))
	c.batches = append(c.batches, b)
}

// result returns what was found in one of the chunk's batches.
func (c *chunk) result(b *testedBatch) (r Result) {
	if b.found != nil {
		r = *b.found
	}
	r.Searched = int64(b.searched)
	r.Undecoded = int64(b.undecoded)
	r.OtherFraming = int64(b.otherFraming)
	if b.payloadEnd > b.end {
		r.payload = c.kept[b.end:b.payloadEnd]
	}
	return r
}

// wait returns once the worker has finished, and raises its panic.
func (c *chunk) wait() {
	if c.awaited {
		return
	}
	<-c.done
	c.awaited = true
	if c.panicked != nil {
		panic(c.panicked)
	}
}

// at returns the batch that begins at a position of the file, or nil. Positions must not decrease.
func (c *chunk) at(position int64) *testedBatch {
	c.wait()
	for c.passed < len(c.batches) && c.batches[c.passed].position < position {
		c.passed++
	}
	if c.passed < len(c.batches) && c.batches[c.passed].position == position {
		return &c.batches[c.passed]
	}
	return nil
}
