package replica

import (
	"slices"
	"sync"
	"sync/atomic"

	"kafsck/format/bundle"
	"kafsck/internal/budget"
	"kafsck/replica/block"
)

// rawWriter writes the batches of each stretch to a bundle. Other cores pack them while the next ones are read.
type rawWriter struct {
	data    *[]byte // of the current stretch; nil while it has none
	records int64   // in data, without those that have rows
	writes  []*rawWrite
	// finished counts the writes that are known to have ended.
	finished int
}

type rawWrite struct {
	stretch int
	ref     bundle.Ref
	done    sync.WaitGroup
}

var (
	rawBuffers = sync.Pool{New: func() any { return new([]byte) }}
	// runningWrites counts the writes of all logs, so that memory does not grow with the square of the number of cores.
	runningWrites atomic.Int32
)

func (w *rawWriter) size() int {
	if w.data == nil {
		return 0
	}
	return len(*w.data)
}

func (w *rawWriter) add(l *Log, b *block.Block) error {
	if w.data == nil {
		w.data = rawBuffers.Get().(*[]byte)
	}
	at := len(*w.data)
	if at > stretchPayload/16 { // growing in steps would leave several times as much garbage
		*w.data = slices.Grow(*w.data, max(stretchPayload+stretchPayload/16-at, 0))
	}
	*w.data = slices.Grow(*w.data, int(b.Length))[:at+int(b.Length)]
	_, err := l.ReadRaw(b.Segment, b.Position, b.Length, (*w.data)[at:])
	return err
}

// flush begins to write the batches of a stretch.
func (w *rawWriter) flush(out *bundle.Writer, stretch int) {
	if w.size() == 0 {
		return
	}
	data := w.data
	records := w.records
	w.data = nil
	w.records = 0
	write := &rawWrite{stretch: stretch}
	w.writes = append(w.writes, write)
	runningWrites.Add(1)
	write.done.Go(func() {
		defer runningWrites.Add(-1)
		write.ref = out.AddBulk("raw", *data, records)
		*data = (*data)[:0]
		rawBuffers.Put(data)
	})
	for ; w.finished < len(w.writes) && int(runningWrites.Load()) >= budget.Jobs(); w.finished++ {
		w.writes[w.finished].done.Wait()
	}
}

// wait lets all writes end, and enters their members in the stretches.
func (w *rawWriter) wait(stretches []bundle.Stretch) {
	for _, write := range w.writes {
		write.done.Wait()
		stretches[write.stretch].Raw = int64(write.ref)
	}
	w.writes = nil
	w.finished = 0
}
