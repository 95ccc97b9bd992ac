package search

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"sync"

	"kafsck/batch"
	"kafsck/internal/budget"
	"kafsck/internal/overlap"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/segment"
)

const (
	// maxWorkers and maxChunks are what the default memory budget allows at once.
	maxWorkers = 16
	maxChunks  = 48
	// chunksPerWorker lets the other workers go on while one is held up.
	chunksPerWorker = 8
)

// Search is a query with the workers that its readers share.
type Search struct {
	query      Query
	filter     filter
	workers    chan *worker // the idle ones
	chunkBytes int64
}

// New prepares a search on as many cores as the budget allows.
func New(q Query) *Search {
	s := &Search{query: q, filter: q.filter(), chunkBytes: chunkBytes}
	if q.Measures {
		s.chunkBytes = measuredChunkBytes
	}
	s.workers = make(chan *worker, min(budget.Jobs(), budget.Scale(maxWorkers)))
	for range cap(s.workers) {
		m := s.newMatcher(maxDecompressed)
		m.isWorker = true
		s.workers <- &worker{matcher: m}
	}
	return s
}

// File is a segment to search.
type File struct {
	Log
	Content *logdir.File
	// Accepts, if set, is a further test of each match. It is called only from the goroutine that reads the results.
	Accepts func(*segment.Record) bool
	// From is the position of the first frame to search.
	From int64
	// BaseOffset is that of the segment, and NextBaseOffset that of the one after it. Each is -1 if there is none.
	BaseOffset, NextBaseOffset int64
	// Found, if set, is what Reader.FindLast has kept of the file from the position From on. Reader.Parts then yields that.
	Found *Found
	// IsBrief is set if the caller stops a few batches after From, so that any work ahead would be wasted.
	IsBrief bool
	// OnlyMeasures is set if the caller takes each part as a whole, and compares it with no other copy. The workers then need
	// not keep the records.
	OnlyMeasures bool

	to int64 // unless it is 0, no chunk begins from this position on
}

// end returns the position up to which the workers search the file.
func (f *File) end() int64 {
	if f.Found != nil || f.IsBrief {
		return 0
	}
	return cmp.Or(f.to, f.Content.Size)
}

// bufferSize returns how much the scanner reads at once.
func (f *File) bufferSize() int {
	if f.IsBrief {
		return briefReadBytes
	}
	return readBytes
}

// source is a file that the workers and the scanner share, so that all see the same one even if it is replaced.
type source struct {
	file   *File
	next   int64 // where its next chunk begins
	open   func() (*logseek.File, error)
	opened *logseek.File
}

// Reader searches one file after the other, and works ahead on other cores. It is for one goroutine, and must be closed.
type Reader struct {
	search  *Search
	ctx     context.Context
	cancel  context.CancelFunc
	matcher *Matcher

	planned []*File   // files of which nothing has been started
	sources []*source // the current file, and those after it that have chunks
	chunks  []*chunk  // those that were started, in order
	window  int       // the limit on len(chunks)
	spare   []*chunk

	queue      chan *chunk // the chunks that wait for a goroutine
	goroutines int

	skipsQuiet bool
}

// Reader returns one of count readers that are open at the same time, and divide the memory among them.
func (s *Search) Reader(ctx context.Context, count int) *Reader {
	r := &Reader{search: s, matcher: s.Matcher()}
	r.ctx, r.cancel = context.WithCancel(ctx)
	r.window = 1 // A single worker gets one chunk at a time, so that a disk is read in order.
	if workers := cap(s.workers); workers > 1 {
		chunks := int64(min(budget.Scale(maxChunks), chunksPerWorker*workers))
		chunks = min(chunks, budget.Files()/4) // Each chunk may be a file of its own.
		r.window = max(int(chunks)/count, 1)
	}
	return r
}

// Plan announces files in the order in which they will be searched, so that the work on them can begin early.
func (r *Reader) Plan(files ...*File) { r.planned = append(r.planned, files...) }

// Parts yields the frames of a file with their results. An error comes last, and is a failed read or the context's.
func (r *Reader) Parts(file *File) iter.Seq2[*Part, error] {
	return func(yield func(*Part, error) bool) {
		r.moveTo(file)
		defer r.endFile()
		content, err := r.sources[0].open()
		if err != nil {
			yield(nil, err)
			return
		}
		if file.Found != nil {
			file.Found.each(r.matcher.decompressor, yield)
			return
		}
		opt := segment.ScanOptions{From: file.From, NextOffset: file.BaseOffset, BufferSize: file.bufferSize(), Reuse: true}
		ahead := &Part{decompressor: r.matcher.decompressor}
		for f, err := range segment.WalkVerified(content, content.Size, opt, r.verified) {
			if err != nil {
				yield(nil, content.Wrap(err))
				return
			}
			p := ahead
			if b := r.testedAs(f); b != nil {
				p.Frame = f
				p.Result = r.chunks[0].result(b)
			} else {
				p = r.matcher.Frame(&file.Log, f)
			}
			if file.Accepts != nil {
				p.keepHits(file.Accepts)
			}
			if !yield(p, nil) {
				return
			}
		}
	}
}

// At is for a caller that follows the log itself. It returns the header and the result of the intact batch at a position,
// or false if the caller has to test that batch. Within a file, positions should not decrease.
func (r *Reader) At(file *File, position int64) (batch.Header, Result, bool) {
	r.moveTo(file)
	header, err := batch.ParseHeader(r.verified(position))
	if err != nil {
		return header, Result{}, false
	}
	b := r.tested(position)
	return header, r.chunks[0].result(b), true
}

// OffsetAfter returns the offset in the header that follows the current part, or -1 if that is unknown.
func (r *Reader) OffsetAfter(p *Part) int64 {
	s := r.sources[0]
	head, err := s.opened.Bytes(p.Frame.End(), batch.LogOverhead)
	if err != nil {
		return s.file.NextBaseOffset
	}
	if binary.BigEndian.Uint32(head[8:]) == 0 { // Preallocated space has no length.
		return -1
	}
	return int64(binary.BigEndian.Uint64(head))
}

// HighestOrder limits the order of the hits in a frame whose offsets may be too high, by the offset at which the log
// goes on. No CRC covers a base offset. expected is the offset after the previous batch.
func (r *Reader) HighestOrder(p *Part, expected int64) int64 {
	base := p.Frame.Batch.BaseOffset
	if p.Frame.Kind == segment.Legacy {
		base = p.Frame.Legacy.Offset
	}
	if base > expected || p.Frame.Damage != nil {
		if next := r.OffsetAfter(p); next > max(expected, 0) {
			return next - 1
		}
	}
	return math.MaxInt64
}

// Close ends the work and closes the files.
func (r *Reader) Close() {
	r.cancel()
	if r.goroutines > 0 {
		close(r.queue)
		r.goroutines = 0
	}
	for len(r.sources) > 0 {
		r.endFile()
	}
}

// moveTo makes a file the current one, and drops those that were planned before it.
func (r *Reader) moveTo(file *File) {
	for len(r.sources) > 0 && r.sources[0].file.Content != file.Content {
		r.endFile()
	}
	if len(r.sources) == 0 {
		i := slices.IndexFunc(r.planned, func(f *File) bool { return f.Content == file.Content })
		r.planned = r.planned[i+1:]
		r.addSource(file)
	}
}

func (r *Reader) addSource(file *File) {
	s := &source{file: file, next: file.From}
	s.open = sync.OnceValues(func() (*logseek.File, error) {
		opened, err := logseek.Open(r.ctx, file.Content)
		s.opened = opened
		return opened, err
	})
	r.sources = append(r.sources, s)
}

func (r *Reader) endFile() {
	s := r.sources[0]
	for r.hasChunk() {
		r.endChunk()
	}
	r.sources = r.sources[1:]
	if s.opened != nil {
		s.opened.Close()
	}
}

// hasChunk reports whether the first chunk belongs to the current file.
func (r *Reader) hasChunk() bool { return len(r.chunks) > 0 && r.chunks[0].source == r.sources[0] }

func (r *Reader) endChunk() {
	c := r.chunks[0]
	c.wait()
	r.chunks = r.chunks[1:]
	r.spare = append(r.spare, c)
}

// verified returns what a worker has kept of the intact batch at a position of the current file, or nil.
func (r *Reader) verified(position int64) []byte {
	if b := r.tested(position); b != nil {
		return r.chunks[0].kept[b.start:b.end]
	}
	return nil
}

// testedAs returns a worker's result for a frame, or nil.
func (r *Reader) testedAs(f *segment.Frame) *testedBatch {
	if f.Kind != segment.Batch || f.Damage != nil {
		return nil
	}
	b := r.tested(f.Pos)
	// If the scanner has read the batch itself, a running broker may have rewritten it in between.
	if b == nil || f.Raw != nil && !bytes.HasPrefix(f.Raw, r.chunks[0].kept[b.start:b.end]) {
		return nil
	}
	return b
}

// tested moves on to a position of the current file, and returns the batch that a worker has found there, or nil.
func (r *Reader) tested(position int64) *testedBatch {
	for r.hasChunk() && r.chunks[0].to <= position {
		r.endChunk()
	}
	current := r.sources[0]
	current.next = max(current.next, position)
	r.startChunks()
	if !r.hasChunk() {
		return nil
	}
	return r.chunks[0].at(position)
}

// startChunks fills the window.
func (r *Reader) startChunks() {
	for len(r.chunks) < r.window {
		switch last := r.sources[len(r.sources)-1]; {
		case last.next < last.file.end():
			r.startChunk(last)
		case len(r.planned) > 0:
			r.addSource(r.planned[0])
			r.planned = r.planned[1:]
		default:
			return
		}
	}
}

func (r *Reader) startChunk(s *source) {
	c := &chunk{source: s, from: s.next, to: min(s.next+r.search.chunkBytes, s.file.end()), joins: r.skipsQuiet, done: make(chan struct{})}
	if n := len(r.spare); n > 0 {
		old := r.spare[n-1]
		r.spare = r.spare[:n-1]
		c.batches = old.batches[:0]
		c.kept = old.kept[:0]
		c.measures = old.measures.emptied()
	}
	s.next = c.to
	r.chunks = append(r.chunks, c)
	if r.goroutines == 0 {
		r.queue = make(chan *chunk, r.window)
	}
	r.queue <- c
	if r.goroutines < min(len(r.chunks), cap(r.search.workers)) {
		r.goroutines++
		go r.search.serve(r.queue)
	}
}

// serve searches the chunks of one reader. A goroutine for each chunk would have to grow its stack every time.
func (s *Search) serve(queue <-chan *chunk) {
	for c := range queue {
		w := <-s.workers
		c.panicked = overlap.Guard(func() { w.search(c) })
		s.workers <- w
		close(c.done)
	}
}
