package diff

import (
	"iter"

	"kafsck/batch"
	"kafsck/epoch"
	"kafsck/replica"
	"kafsck/replica/block"
)

// Content is what a comparison needs to know of one copy of a partition.
type Content interface {
	// Bounds returns the log start offset (inclusive) and log end offset (exclusive).
	Bounds() (start, end int64)
	// Differing returns the offset spans in which o may have other blocks. Everywhere else, both have the same blocks.
	Differing(o Content) []replica.Span
	// Blocks yields the blocks that hold an offset in [from, to). An error is a failed
	// read and ends the iteration.
	Blocks(from, to int64) iter.Seq2[block.Block, error]
	// Records yields the records of one block. Their memory is borrowed until the next step.
	Records(b *block.Block, d *batch.Decompressor) iter.Seq2[batch.Record, error]
	// Lineage returns the epochs of the batches, Cache those of the checkpoint as
	// loaded, without the entries that the batches contradict.
	Lineage() epoch.Lineage
	Cache() epoch.Cache
	// HighWatermark returns the checkpointed high watermark; ok is false without one.
	HighWatermark() (hw int64, ok bool)
}

// LogContent is a log on disk as a Content.
type LogContent struct{ Log *replica.Log }

// Bounds implements Content.
func (c LogContent) Bounds() (start, end int64) { return c.Log.LogStartOffset, c.Log.LogEndOffset }

// Blocks implements Content.
func (c LogContent) Blocks(from, to int64) iter.Seq2[block.Block, error] {
	return c.Log.Blocks(from, to)
}

// Lineage implements Content.
func (c LogContent) Lineage() epoch.Lineage { return c.Log.Lineage }

// Cache implements Content.
func (c LogContent) Cache() epoch.Cache { return c.Log.CredibleLoaded() }

// HighWatermark implements Content.
func (c LogContent) HighWatermark() (int64, bool) {
	if c.Log.HighWatermark == nil {
		return 0, false
	}
	return *c.Log.HighWatermark, true
}

// Differing implements Content.
func (c LogContent) Differing(o Content) []replica.Span {
	if l, ok := o.(LogContent); ok {
		return c.Log.Differing(l.Log)
	}
	return o.Differing(c)
}

// Records implements Content.
func (c LogContent) Records(b *block.Block, d *batch.Decompressor) iter.Seq2[batch.Record, error] {
	return c.Log.RecordsOf(b, d)
}

// logOf returns the log of a Content that shows it without changes, and nil for any other Content.
func logOf(c Content) *replica.Log {
	switch c := c.(type) {
	case LogContent:
		return c.Log
	case sharedContent:
		return c.Log
	}
	return nil
}

// Outline is like Content.Blocks, for a caller that needs only what [replica.Log.Outline] yields.
func Outline(c Content, from, to int64) iter.Seq2[block.Block, error] {
	if l := logOf(c); l != nil {
		return l.Outline(from, to)
	}
	return c.Blocks(from, to)
}
