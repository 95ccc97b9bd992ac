package grep

import (
	"context"
	"math"
	"slices"

	"kafsck/internal/lists"
	"kafsck/records/search"
)

// copyEnd is the last matches of one copy.
type copyEnd struct {
	*logCopy
	offsets   []int64
	epoch     int32 // of the last match
	firstFile int   // the index of the file that has the first of them
}

// follows reports whether the matches of e with higher offsets are later than those of other. After a fork, the newer branch
// may end lower, and so may the log that Kafka serves beside one that it has given up, or a topic that was created again.
func (e *copyEnd) follows(other *copyEnd) bool {
	if e.topicID != other.topicID && min(len(e.topicID), len(other.topicID)) > 0 {
		return false
	}
	return e.epoch >= other.epoch && (e.aside == "" || other.aside != "")
}

func isAmongLast(h *hit) bool { return h.Offset >= h.In.copy.lastFrom }

// keepLast limits the copies of a log to their last matches. A copy that only lags adds no older ones.
func (s *scan) keepLast(ctx context.Context, reader *search.Reader, l *log) {
	var ends []*copyEnd
	for _, c := range l.copies {
		ends = append(ends, s.endOf(ctx, reader, c))
	}
	from := int64(math.MaxInt64)
	for _, e := range ends {
		e.lastFrom = s.firstOfLast(e, ends)
		if len(e.offsets) > 0 {
			from = min(from, e.lastFrom)
		}
	}
	for _, e := range ends {
		e.searchFrom(ctx, from)
	}
}

func (s *scan) endOf(ctx context.Context, reader *search.Reader, c *logCopy) *copyEnd {
	e := &copyEnd{logCopy: c, epoch: -1, firstFile: len(c.files)}
	room := search.KeptBytes()
	for missing := int64(s.opt.Last); e.firstFile > 0 && missing > 0; {
		e.firstFile--
		found := s.opt.LastHits(ctx, reader, &c.files[e.firstFile], missing, &room)
		e.offsets = append(e.offsets, found.Offsets...)
		e.epoch = max(e.epoch, found.Epoch)
		missing -= found.Count
	}
	return e
}

// firstOfLast returns the lowest offset at which a match of e is selected.
func (s *scan) firstOfLast(e *copyEnd, ends []*copyEnd) int64 {
	var offsets []int64
	for _, other := range ends {
		if other.follows(e) {
			offsets = append(offsets, other.offsets...)
		}
	}
	offsets = lists.Distinct(offsets)
	if int64(len(offsets)) < int64(s.opt.Last) {
		return math.MinInt64
	}
	return offsets[len(offsets)-int(s.opt.Last)]
}

// searchFrom limits a copy to the offsets that any copy shows, so that each line names all brokers that have its record.
func (e *copyEnd) searchFrom(ctx context.Context, offset int64) {
	if len(e.offsets) == 0 {
		return // All of it is searched, since damage may hide a match.
	}
	if offset < slices.Min(e.offsets) {
		if first := &e.files[e.firstFile]; !first.HasFoundFrom(offset) {
			first.BeginAt(ctx, offset)
		}
		for e.firstFile > 0 && offset < e.files[e.firstFile].BaseOffset {
			e.firstFile--
			e.files[e.firstFile].BeginAt(ctx, offset)
		}
	}
	e.files = e.files[e.firstFile:]
	for _, f := range e.files {
		if !f.Offsets.Given {
			f.Offsets = search.Range{Given: true, First: math.MinInt64, Last: math.MaxInt64}
		}
		f.Offsets.First = max(f.Offsets.First, offset)
	}
}
