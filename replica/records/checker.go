package records

import (
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"sync"

	"github.com/dustin/go-humanize"

	"kafsck/batch"
	"kafsck/replica/anomaly"
	"kafsck/segment"
)

// Checker decodes every record of every intact batch. It copies batches into groups called parcels, which
// goroutines decode in parallel. It collects the results oldest first, so anomalies are reported in file order.
// When too many bytes are in flight, it blocks until the oldest parcel is done.
type Checker struct {
	found   *anomaly.List
	filling *parcel
	queue   []*parcel // handed to workers, oldest first
	bytes   int64     // total size of the parcels in queue
	free    []*parcel
	cost    expansion
}

const (
	// parcelSize is the usual size of a parcel in bytes. It is large enough to make the cost of a goroutine
	// negligible, and small enough for a core's cache.
	parcelSize = 256 << 10
	// maxInFlight limits the bytes of one log that are queued or being decoded.
	maxInFlight = 32 << 20
	// maxCopied is the size of the largest batch that is copied. A larger one is decoded in place while the walk
	// waits.
	maxCopied = 4 << 20
)

// parcel is a group of batches for one worker, with the worker's results.
type parcel struct {
	data  []byte
	items []parcelItem

	done      chan struct{}
	anomalies []anomaly.Anomaly
	produced  int64 // decompressed bytes
	skip      bool  // skip compressed batches, because the expansion limit was reached
	panicked  any
}

// parcelItem describes one batch or legacy message, which takes n bytes of parcel.data.
type parcelItem struct {
	segment  int
	position int64
	n        int
	legacy   bool
	next     int64 // for a legacy message, the end offset of the log before it; -1 if unknown
}

// NewChecker returns a checker that adds what it finds to found.
func NewChecker(found *anomaly.List) *Checker {
	return &Checker{found: found, filling: newParcel()}
}

func newParcel() *parcel { return &parcel{done: make(chan struct{}, 1)} }

// Frame queues a frame if it is an intact batch or message. next is the end offset of the log before the frame, or
// -1 if unknown.
func (w *Checker) Frame(seg int, f *segment.Frame, next int64) {
	if f.Damage != nil || f.Kind != segment.Batch && f.Kind != segment.Legacy {
		return
	}
	if f.Raw == nil {
		w.send()
		a := anomaly.Anomaly{Kind: anomaly.DecompressionLimit, Segment: seg, Position: f.Pos, Length: f.Len, From: -1, To: -1, Epoch: -1,
			Want: "at most " + humanize.Comma(segment.MaxRaw) + " bytes", Got: humanize.Comma(f.Len) + " bytes", Detail: "the batch is too large for kafsck to decode its records"}
		if f.Kind == segment.Batch {
			a = anomaly.AtBatch(a, &f.Batch.Header)
		}
		w.drain(0)
		w.found.Add(a)
		return
	}
	w.add(parcelItem{segment: seg, position: f.Pos, n: len(f.Raw), legacy: f.Kind == segment.Legacy, next: next}, f.Raw)
}

// Batch queues an intact format 2 batch.
func (w *Checker) Batch(seg int, position int64, raw []byte) {
	w.add(parcelItem{segment: seg, position: position, n: len(raw)}, raw)
}

func (w *Checker) add(it parcelItem, raw []byte) {
	if len(raw) > maxCopied {
		w.send()
		w.filling = &parcel{data: raw, items: []parcelItem{it}, done: w.filling.done}
		w.send()
		w.drain(0)
		return
	}
	if p := w.filling; len(p.data) > 0 && len(p.data)+len(raw) > parcelSize {
		w.send()
	}
	p := w.filling
	p.data = append(p.data, raw...)
	p.items = append(p.items, it)
}

// send hands the parcel that is being filled to a worker.
func (w *Checker) send() {
	p := w.filling
	if len(p.items) == 0 {
		return
	}
	w.drain(maxInFlight - int64(len(p.data)))
	p.skip = w.cost.tooMuch()
	w.queue = append(w.queue, p)
	w.bytes += int64(len(p.data))
	go p.work()
	if n := len(w.free); n > 0 {
		w.filling, w.free = w.free[n-1], w.free[:n-1]
	} else {
		w.filling = newParcel()
	}
}

// drain collects finished parcels, oldest first. It waits until no more than the given number of bytes is
// queued or being decoded, and no more than two parcels for each core.
func (w *Checker) drain(bytes int64) {
	for len(w.queue) > 0 && (w.bytes > bytes || len(w.queue) > 2*runtime.GOMAXPROCS(0)) {
		p := w.queue[0]
		<-p.done
		w.queue = w.queue[1:]
		w.bytes -= int64(len(p.data))
		if p.panicked != nil {
			panic(p.panicked)
		}
		for _, a := range p.anomalies {
			w.found.Add(a)
		}
		w.cost.add(int64(len(p.data)), p.produced)
		if cap(p.data) <= 2*parcelSize {
			*p = parcel{data: p.data[:0], items: p.items[:0], done: p.done, anomalies: p.anomalies[:0]}
			w.free = append(w.free, p)
		}
	}
}

// Finish waits for all queued batches and reports their anomalies.
func (w *Checker) Finish() {
	w.send()
	w.drain(0)
}

// Abandon waits for the running workers and discards their results. Call it when a walk fails.
func (w *Checker) Abandon() {
	for _, p := range w.queue {
		<-p.done
	}
}

// expansion limits the time spent on decompression, since a batch of 2 KiB can expand to 64 MiB. Real data rarely
// expands by more than 50 times, and only in short runs.
type expansion struct{ in, out int64 }

func (e *expansion) add(in, out int64) { e.in, e.out = e.in+in, e.out+out }

func (e *expansion) tooMuch() bool { return e.out > maxExpansion*e.in+expansionSlack }

const (
	maxExpansion   = 200
	expansionSlack = 4 << 30
)

// decoders is a pool with one decoder for each core. All logs share it, so that memory does not grow with the
// number of logs being read.
var decoders = func() chan *recordDecoder {
	n := runtime.GOMAXPROCS(0)
	c := make(chan *recordDecoder, n)
	for range n {
		c <- &recordDecoder{small: batch.NewDecompressor(smallOutput)}
	}
	return c
}()

// smallOutput is the most that a pooled decoder decompresses. Larger batches use the single largeDecoder.
const smallOutput = 8 << 20

var largeDecoder struct {
	sync.Mutex
	batch.Decompressor
}

// decode calls the function "with" on the pooled decompressor, and retries with largeDecoder if the batch is too
// large for that. The error wraps batch.ErrTooLarge if the batch exceeds batch.DefaultLimit.
func (d *recordDecoder) decode(with func(*batch.Decompressor) error) error {
	err := with(d.small)
	if !errors.Is(err, batch.ErrTooLarge) {
		return err
	}
	d.parcel.produced += smallOutput
	largeDecoder.Lock()
	defer largeDecoder.Unlock()
	return with(&largeDecoder.Decompressor)
}

// work decodes a parcel.
func (p *parcel) work() {
	d := <-decoders
	defer func() {
		if v := recover(); v != nil {
			p.panicked = fmt.Sprintf("%v\n\n%s", v, debug.Stack())
		}
		decoders <- d
		p.done <- struct{}{}
	}()
	d.parcel = p
	rest := p.data
	for i := range p.items {
		it := &p.items[i]
		raw := rest[:it.n:it.n]
		rest = rest[it.n:]
		if it.legacy {
			d.message(it, raw)
		} else {
			d.batch(it, raw)
		}
	}
}
