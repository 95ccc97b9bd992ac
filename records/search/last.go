package search

import (
	"bytes"
	"math"
	"slices"

	"kafsck/batch"
	"kafsck/internal/budget"
	"kafsck/segment"
)

// Growth is the factor by which each part of a log that is searched for its last matches exceeds the part after it.
const Growth = 16

// partBytes is about how much memory a kept part needs without its batch.
const partBytes = 512

// KeptBytes returns how much memory the last matches of one log may take. More of them are read again to be shown.
func KeptBytes() int64 { return budget.Threshold(budget.Memory()/4, 4*partBytes) }

// Last asks for the last matches of a file.
type Last struct {
	Count int64
	// StartFor returns the position of a batch that is at least so many offsets before the end of the file, or else 0.
	StartFor func(back int64) int64
	// Wants reports whether the matches of a frame count.
	Wants func(*segment.Frame) bool
	// Room is the memory in bytes that is left for the files of this log. FindLast subtracts what it keeps.
	Room *int64
}

// EndHits are the matches at the end of a file.
type EndHits struct {
	Offsets []int64 // of as many of the last matches as were asked for
	Count   int64   // of all matches that Reader.Parts yields from now on
	Epoch   int32   // the leader epoch of the last match, or -1
}

// Found is what a search has kept of the end of a file: its last matches, every fault, and summaries of the rest.
type Found struct {
	parts []*Part
	// CompleteFrom is the offset from which the summaries hide no match.
	CompleteFrom int64
}

func (f *Found) each(d *batch.Decompressor, yield func(*Part, error) bool) {
	for _, p := range f.parts {
		p.decompressor = d
		if !yield(p, nil) {
			return
		}
	}
}

// FindLast sets file.From so far towards the end that the last matches still follow, and file.Found unless those need too
// much memory. A log can only be read forwards, so it searches ever longer parts, each of which ends where the last began.
func (r *Reader) FindLast(file *File, last Last) EndHits {
	file.Found = nil
	t := newTail(last)
	for back, to := last.Count, int64(0); ; back = min(back, math.MaxInt64/Growth) * Growth {
		from := last.StartFor(back)
		if to > 0 && from >= to {
			continue
		}
		if !t.prepend(r, file, from, to) {
			t = newTail(last)
			t.prepend(r, file, from, 0)
		}
		file.From = from
		to = from
		if t.hits.Count >= last.Count || from == 0 {
			break
		}
	}
	if !t.isAbandoned {
		file.Found = &t.found
		t.hits.Count -= t.hidden
		*last.Room -= t.bytes
	}
	return t.hits
}

// tail gathers the parts at the end of a file.
type tail struct {
	Last
	hits  EndHits
	found Found
	bytes int64 // that the kept parts take
	// hidden counts the matches that have gone into summaries.
	hidden int64
	// isAbandoned means that nothing is kept, because there is no room or a read has failed. The second reading reports that.
	isAbandoned bool

	// These belong to the part of the file that is being searched. queue begins with the oldest match that may be needed.
	settled, queue []*Part
	queuedHits     int64
	queuedBytes    int64
}

func newTail(last Last) *tail {
	return &tail{Last: last, hits: EndHits{Epoch: -1}, found: Found{CompleteFrom: math.MinInt64}}
}

// prepend searches the positions [from, to), or up to the end if to is 0. It returns false if no frame ends at to, because
// the index has pointed into one.
func (t *tail) prepend(r *Reader, file *File, from, to int64) bool {
	window := *file
	window.From = from
	window.to = to
	missing := t.Count - t.hits.Count
	isFirstWithHits := t.hits.Count == 0
	var offsets []int64
	for p, err := range r.Parts(&window) {
		if err != nil {
			t.abandon()
			break
		}
		if to > 0 && p.Frame.End() > to {
			return false
		}
		if p.Frame.Kind == segment.Embedded || !t.Wants(p.Frame) {
			p.Hits = nil
		}
		for _, record := range p.Matches() {
			t.hits.Count++
			offsets = append(offsets, record.Offset)
			if isFirstWithHits && record.Legacy == nil {
				t.hits.Epoch = EpochOf(record)
			}
		}
		offsets = offsets[max(int64(len(offsets))-missing, 0):]
		t.keep(p, missing)
		if p.Frame.End() == to {
			break
		}
	}
	t.hits.Offsets = append(offsets, t.hits.Offsets...)
	t.found.parts = slices.Concat(t.settled, t.queue, t.found.parts)
	t.settled, t.queue = nil, nil
	t.queuedHits, t.queuedBytes = 0, 0
	return true
}

func (t *tail) abandon() {
	t.isAbandoned = true
	t.settled, t.queue, t.found.parts = nil, nil, nil
}

// spareBytes is how much is kept of the matches that are not needed. Another copy of the log may end among those.
var spareBytes = budget.Threshold[int64](4<<20, 0)

// keep adds a part, and gives up the older matches as far as the newer ones are enough.
func (t *tail) keep(p *Part, needed int64) {
	if t.isAbandoned {
		return
	}
	if !t.Wants(p.Frame) {
		p = &Part{Frame: p.Frame, Result: Result{Err: p.Err, badMessage: p.badMessage}}
	}
	t.queue = t.appendPart(t.queue, p)
	t.queuedHits += int64(len(p.Hits))
	if len(p.Hits) > 0 {
		t.queuedBytes += p.Frame.Len
	}
	for len(t.queue) > 0 && (t.queuedBytes > spareBytes || t.bytes > *t.Room) {
		oldest := t.queue[0]
		count := int64(len(oldest.Hits))
		if count > 0 && t.queuedHits-count < needed {
			break
		}
		t.queue[0] = nil
		t.queue = t.queue[1:]
		t.bytes -= sizeOf(oldest)
		if count > 0 {
			t.queuedHits -= count
			t.queuedBytes -= oldest.Frame.Len
			t.hidden += count
			_, last := offsetsOf(oldest.Frame)
			t.found.CompleteFrom = max(t.found.CompleteFrom, last+1)
			oldest.Hits = nil
		}
		t.settled = t.appendPart(t.settled, oldest)
	}
	if t.bytes > *t.Room {
		t.abandon()
	}
}

func sizeOf(p *Part) int64 {
	return partBytes + int64(len(p.Frame.Raw)+4*len(p.Hits)+p.Measures.size())
}

// appendPart appends a copy of a part. One without a match or a fault becomes a summary, or joins the last one.
func (t *tail) appendPart(list []*Part, p *Part) []*Part {
	isSummary := len(p.Hits) == 0 && p.Fault() == "" && p.Frame.Damage == nil
	if isSummary && canGrow(list) && list[len(list)-1].join(p) {
		return list
	}
	frame := *p.Frame
	frame.Raw = nil
	if len(p.Hits) > 0 || p.Err != nil {
		frame.Raw = bytes.Clone(p.Frame.Raw)
	}
	if frame.Batch.Raw != nil {
		frame.Batch.Raw = frame.Raw
	}
	kept := &Part{Frame: &frame, Result: p.Result, IsSummary: isSummary}
	kept.Hits = slices.Clone(p.Hits)
	kept.Measures = Measures{}
	if len(p.Hits) > 0 {
		kept.Measures = new(Measures).keep(p.Measures)
	}
	kept.Untested = slices.Clone(p.Untested)
	kept.payload = nil
	t.bytes += sizeOf(kept)
	return append(list, kept)
}

// canGrow reports whether the last part may stand for more frames. A summary of messages has only its last offset, but a gap
// ends at the first one, so the message that may follow a gap stays alone.
func canGrow(list []*Part) bool {
	n := len(list)
	if n > 0 && list[n-1].Frame.Kind == segment.Legacy {
		return n > 1 && list[n-2].IsSummary
	}
	return n > 0
}

// join extends a summary by the next frame, and reports whether it could.
func (p *Part) join(next *Part) bool {
	first, _ := offsetsOf(p.Frame)
	_, last := offsetsOf(next.Frame)
	fits := 0 <= first && first <= last && last-first <= math.MaxInt32
	if !p.IsSummary || p.Frame.Kind != next.Frame.Kind || !fits {
		return false
	}
	if p.Frame.Kind == segment.Legacy {
		p.Frame.Legacy.Offset = last
	} else {
		p.Frame.Batch.LastOffsetDelta = int32(last - first)
	}
	p.Frame.Len += next.Frame.Len
	p.Searched += next.Searched
	p.Doubts.Merge(next.Doubts)
	return true
}

// offsetsOf returns the first and the last offset in the header of a batch or message.
func offsetsOf(f *segment.Frame) (first, last int64) {
	if f.Kind == segment.Legacy {
		return f.Legacy.Offset, f.Legacy.Offset
	}
	return f.Batch.BaseOffset, f.Batch.LastOffset()
}
