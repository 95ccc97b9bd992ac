package logmap

import (
	"cmp"
	"slices"
	"sort"

	"kafsck/batch"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/segment"
)

// point is a place in a log. Its byte counts from the start of the first segment, and its time is negative if it has none.
type point struct {
	byte, offset, time int64
	// endsBatch is set if only one batch lies between the previous point and this one.
	endsBatch bool
}

// stretch is where one batch begins and ends. Both are equal for a place that the analysis has noted.
type stretch struct{ from, to point }

func stretchOfBatch(at, length int64, h *batch.Header) stretch {
	first := h.BaseTimestamp
	if h.Attributes.DeleteHorizon() || h.Attributes.TimestampType() == batch.LogAppendTime || first < 0 {
		first = h.MaxTimestamp
	}
	return stretch{
		point{byte: at, offset: h.BaseOffset, time: first},
		point{byte: at + length, offset: h.LastOffset() + 1, time: h.MaxTimestamp, endsBatch: true},
	}
}

func stretchOfMessage(at, length int64, h *batch.LegacyHeader) stretch {
	return stretch{
		point{byte: at, offset: h.Offset, time: h.Timestamp},
		point{byte: at + length, offset: h.Offset + 1, time: h.Timestamp, endsBatch: true},
	}
}

func stretchOfFrame(at int64, f *segment.Frame) stretch {
	if f.Kind == segment.Legacy {
		return stretchOfMessage(at, f.Len, &f.Legacy)
	}
	return stretchOfBatch(at, f.Len, &f.Batch.Header)
}

// pointsOf returns the ends of the stretches, with ascending bytes and offsets. No CRC covers a base offset, so it leaves out
// a stretch that does not fit between its neighbours.
func pointsOf(stretches []stretch) (points []point) {
	slices.SortFunc(stretches, func(a, b stretch) int {
		return cmp.Or(cmp.Compare(a.from.byte, b.from.byte), cmp.Compare(a.to.byte, b.to.byte))
	})
	stretches = slices.Compact(stretches)
	for i, s := range stretches {
		var last point
		if len(points) > 0 {
			last = lists.Last(points)
		}
		goesBack := s.from.byte < last.byte || s.from.offset < last.offset || s.to.offset < s.from.offset
		if goesBack || jumpsAhead(stretches[i:], last) {
			continue
		}
		points = append(points, s.from, s.to)
	}
	return points
}

// jumpsAhead reports whether the second stretch continues the log after last, but lies below the first.
func jumpsAhead(rest []stretch, last point) bool {
	return len(rest) > 1 && last.offset <= rest[1].from.offset && rest[1].from.offset < rest[0].from.offset
}

// extent has the byte at which each segment begins, and then the size of the log.
type extent []int64

func extentOf(segments []*logdir.Segment) extent {
	starts := make(extent, len(segments)+1)
	for i, s := range segments {
		starts[i+1] = starts[i] + max(s.Log.Size, 0)
	}
	return starts
}

func (e extent) size() int64 { return lists.Last(e) }

// byteOf counts a position from the start of the log. What a running broker has appended since lies at the end of its segment.
func (e extent) byteOf(segment int, position int64) int64 {
	segment = max(min(segment, len(e)-2), 0)
	return min(e[segment]+max(position, 0), e[segment+1])
}

func (e extent) segmentOf(at int64) int {
	return min(sort.Search(len(e), func(i int) bool { return e[i] > at }), len(e)-1) - 1
}

// span is the bytes or the offsets [from, to).
type span struct{ from, to int64 }

// spans are ascending, and do not touch each other.
type spans []span

// with adds a span, and may change the receiver.
func (list spans) with(s span) spans {
	first := sort.Search(len(list), func(i int) bool { return list[i].to >= s.from })
	end := sort.Search(len(list), func(i int) bool { return list[i].from > s.to })
	if first < end {
		s = span{min(s.from, list[first].from), max(s.to, list[end-1].to)}
	}
	return slices.Replace(list, first, end, s)
}

// within returns how much of s the spans cover.
func (list spans) within(s span) (n int64) {
	first := sort.Search(len(list), func(i int) bool { return list[i].to > s.from })
	for _, x := range list[first:] {
		if x.from >= s.to {
			break
		}
		n += min(x.to, s.to) - max(x.from, s.from)
	}
	return n
}

// rest returns the bytes below size that are in no span.
func (list spans) rest(size int64) (rest spans) {
	var from int64
	for _, s := range append(slices.Clip(list), span{size, size}) {
		if s.from > from {
			rest = append(rest, span{from, s.from})
		}
		from = s.to
	}
	return rest
}
