package dumpcompat

import (
	"bytes"
	"context"
	"runtime"

	"kafsck/batch"
	"kafsck/report/dumptext"
	"kafsck/segment/framing"
)

// pipeline formats records on all cores. Batches are gathered into chunks, workers format each chunk
// into memory, and the chunks are written in order. At most one chunk for each core is in flight.
//
// A chunk that needs a message on stderr, or whose text grows too large, is printed again batch by
// batch by logDump.
type pipeline struct {
	l          *logDump
	current    *chunk   // the chunk that is being filled
	pending    []*chunk // the chunks that workers are formatting, oldest first
	free       []*chunk
	maxPending int // the limit on len(pending)
}

const (
	chunkBytes = 512 << 10 // the most bytes of batches in one chunk
	// maxChunkText limits the formatted text of a chunk, and chunkDecompressLimit the decompressed
	// size of one batch. A chunk that exceeds either is printed batch by batch instead.
	maxChunkText         = 8 << 20
	chunkDecompressLimit = 4 << 20
)

// chunk is a run of batches and their formatted lines.
type chunk struct {
	raw     []byte
	batches []chunkBatch
	runs    []offsetRun // the offsets of the records of all batches, in order

	text         bytes.Buffer
	out          *dumptext.Kafka
	decompressor *batch.Decompressor
	failed       bool
	done         chan struct{}
}

type chunkBatch struct {
	pos      int64
	from, to int // the batch is chunk.raw[from:to]
	header   batch.Header
	runs     int // how many entries of chunk.runs belong to the batch
}

// offsetRun is a range of consecutive record offsets. Both ends are included.
type offsetRun struct{ first, last int64 }

// newPipeline returns nil if there is only one core, or no records to format.
func newPipeline(l *logDump) *pipeline {
	if cores := runtime.GOMAXPROCS(0); cores > 1 && l.deep {
		return &pipeline{l: l, maxPending: min(cores, 8)}
	}
	return nil
}

// accepts reports whether a batch can be printed in a chunk.
func (x *pipeline) accepts(b *rawBatch) bool {
	return x != nil && b.Magic >= 2 && b.Size >= batch.HeaderSize && b.Size <= chunkBytes && b.raw != nil
}

// add appends a batch to the current chunk. The caller must have checked it with accepts.
func (x *pipeline) add(ctx context.Context, b *rawBatch) {
	if x.current != nil && len(x.current.raw)+len(b.raw) > chunkBytes {
		x.send(ctx)
	}
	if x.current == nil {
		x.current = x.fresh()
	}
	from := len(x.current.raw)
	x.current.raw = append(x.current.raw, b.raw...)
	x.current.batches = append(x.current.batches, chunkBatch{pos: b.Pos, from: from, to: len(x.current.raw)})
}

func (x *pipeline) fresh() *chunk {
	if n := len(x.free); n > 0 {
		part := x.free[n-1]
		x.free = x.free[:n-1]
		part.raw, part.batches, part.runs, part.failed = part.raw[:0], part.batches[:0], part.runs[:0], false
		part.text.Reset()
		return part
	}
	part := &chunk{raw: make([]byte, 0, chunkBytes), decompressor: batch.NewDecompressor(chunkDecompressLimit), done: make(chan struct{}, 1)}
	part.out = dumptext.NewKafka(&part.text, x.l.Options())
	return part
}

// send gives the chunk that was gathered to a worker.
func (x *pipeline) send(ctx context.Context) {
	if len(x.pending) == x.maxPending {
		x.receive(ctx)
	}
	part := x.current
	x.current, x.pending = nil, append(x.pending, part)
	go func() {
		part.failed = !part.print()
		part.done <- struct{}{}
	}()
}

// receive prints the oldest chunk.
func (x *pipeline) receive(ctx context.Context) {
	part := x.pending[0]
	x.pending = x.pending[1:]
	<-part.done
	x.free = append(x.free, part)
	switch {
	case x.l.stopped(ctx):
		return
	case part.failed:
		for i := range part.batches {
			b := &part.batches[i]
			raw := part.raw[b.from:b.to:b.to]
			x.l.batch(&rawBatch{Entry: framing.Entry{Pos: b.pos, Size: int64(len(raw)), Magic: 2}, head: raw[:batch.HeaderSize], raw: raw})
		}
		return
	}
	x.l.Text(part.text.Bytes())
	runs := part.runs
	for i := range part.batches {
		b := &part.batches[i]
		if b.header.RecordCount == 0 {
			x.l.gaps.emptied(&b.header)
			continue
		}
		x.l.gaps.batch(&b.header)
		for _, r := range runs[:b.runs] {
			x.l.gaps.run(r)
		}
		runs = runs[b.runs:]
	}
}

// drain prints all batches that were added so far.
func (x *pipeline) drain(ctx context.Context) {
	if x == nil {
		return
	}
	if x.current != nil {
		x.send(ctx)
	}
	for len(x.pending) > 0 {
		x.receive(ctx)
	}
}

// print formats the batches. It returns false if they must be printed one by one instead.
func (part *chunk) print() bool {
	for i := range part.batches {
		b := &part.batches[i]
		raw := part.raw[b.from:b.to:b.to]
		h, _ := batch.ParseHeader(raw) // the fields are filled in even if the header is invalid
		b.header, b.runs = h, 0
		v := batch.View{Header: h, Raw: raw}
		if part.out.Batch(&h, b.pos, v.ComputedCRC() == h.CRC) != nil {
			return part.giveUp()
		}
		if h.RecordCount == 0 {
			continue
		}
		for r, err := range v.Records(part.decompressor) {
			if err != nil || part.out.Record(&h, &r) != nil || part.text.Len() > maxChunkText {
				return part.giveUp()
			}
			if k := len(part.runs) - 1; b.runs > 0 && r.Offset == part.runs[k].last+1 {
				part.runs[k].last++
			} else {
				part.runs = append(part.runs, offsetRun{r.Offset, r.Offset})
				b.runs++
			}
		}
	}
	return part.out.Flush() == nil
}

// giveUp discards the chunk's formatted text and returns false.
func (part *chunk) giveUp() bool {
	part.out.Flush()
	part.text = bytes.Buffer{}
	return false
}
