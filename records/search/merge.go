package search

import (
	"bytes"
	"iter"
	"math"
	"slices"

	"kafsck/batch"
	"kafsck/segment"
)

// Hit is a record in one copy of a log. It is valid until the next one of that copy is requested.
type Hit[T any] struct {
	*segment.Record
	// Order is the offset, unless that is out of order. Waiting for a wrong offset would hold back the copy's later hits.
	Order int64
	Fault string // why the record cannot be trusted; "" if it can
	In    T      // where the caller has found it
	// Measures are those of the records that the hit stands for, if the query asks for them.
	Measures Measures

	// whole is the part whose matches all are in this hit, or nil. Record then has only the frame, the offset and the
	// timestamp of the first one, and last is their highest offset.
	whole   *Part
	last    int64
	outline segment.Record
	// isSplit is how Merge asks for those matches one by one.
	isSplit bool
}

// Each yields h for each match of a part, and reports whether more are wanted. highest limits their Order.
func (h *Hit[T]) Each(p *Part, highest int64, yield func(*Hit[T]) bool) bool {
	h.Fault = p.Fault()
	h.Measures = p.Measures
	nth := 0
	for _, r := range p.Matches() {
		h.Record = r
		h.Order = min(r.Offset, highest)
		h.Measures.List = p.measureOf(nth)
		nth++
		if !yield(h) {
			return false
		}
	}
	return true
}

// Whole is Each for a caller that needs only the Measures. It yields one hit for all matches, and falls back on Each only if
// Merge finds other records at those offsets. Replicas nearly always have the same batches, so few are decoded again.
func (h *Hit[T]) Whole(p *Part, highest int64, yield func(*Hit[T]) bool) bool {
	list := p.Measures.List
	h.last = math.MinInt64
	for i := range list {
		h.last = max(h.last, list[i].Offset)
	}
	isOutOfOrder := h.last > highest && p.Frame.Raw != nil // Without the records, there is no other copy to keep in step.
	if len(list) == 0 || isOutOfOrder || p.Frame.Kind != segment.Batch {
		return h.Each(p, highest, yield)
	}
	h.outline = segment.Record{Frame: p.Frame, Record: batch.Record{Offset: list[0].Offset, Timestamp: list[0].Timestamp}}
	h.Record = &h.outline
	h.Order = list[0].Offset
	h.Fault = p.Fault()
	h.Measures = p.Measures
	h.whole = p
	h.isSplit = false
	wantsMore := yield(h)
	h.whole = nil
	return wantsMore && (!h.isSplit || h.Each(p, highest, yield))
}

// IsControl reports whether the hit is a marker or another control record.
func (h *Hit[T]) IsControl() bool { return isControl(h.Record) }

// isSame reports whether two hits stand for the same records.
func (h *Hit[T]) isSame(other *Hit[T]) bool {
	switch {
	case h.Fault != other.Fault || (h.whole == nil) != (other.whole == nil):
		return false
	case h.whole == nil:
		return isSameRecord(h.Record, other.Record)
	}
	return slices.Equal(h.whole.Hits, other.whole.Hits) && bytes.Equal(h.Frame.Raw, other.Frame.Raw)
}

// toSplit returns the index of a whole part whose records have to be compared one by one with those of first, or of first if
// that is one. It returns -1 if there is none.
func toSplit[T any](heads, same []*Hit[T], first *Hit[T]) int {
	for i, h := range heads {
		switch {
		case h == nil || slices.Contains(same, h):
		case first.whole != nil && h.Order <= first.last:
			return slices.Index(heads, first)
		case h.whole != nil && h.Order == first.Offset:
			return i
		}
	}
	return -1
}

// Merge yields each distinct record of the copies once, by offset, as its hits in all copies that have it. It holds one
// hit of each copy, however many there are.
func Merge[T any](copies []iter.Seq[*Hit[T]]) iter.Seq[[]*Hit[T]] {
	return func(yield func([]*Hit[T]) bool) {
		heads := make([]*Hit[T], len(copies)) // nil after the last one
		advance := make([]func() (*Hit[T], bool), len(copies))
		for i, hits := range copies {
			next, stop := iter.Pull(hits)
			defer stop()
			advance[i] = next
			heads[i], _ = next()
		}
		var same []*Hit[T]
		for first := lowest(heads); first != nil; first = lowest(heads) {
			same = same[:0]
			for _, h := range heads {
				if h == first || (h != nil && h.isSame(first)) {
					same = append(same, h)
				}
			}
			if i := toSplit(heads, same, first); i >= 0 {
				heads[i].isSplit = true
				heads[i], _ = advance[i]()
				continue
			}
			if !yield(same) {
				return
			}
			for i, h := range heads {
				if slices.Contains(same, h) {
					heads[i], _ = advance[i]()
				}
			}
		}
	}
}

func lowest[T any](heads []*Hit[T]) (first *Hit[T]) {
	for _, h := range heads {
		if h != nil && (first == nil || h.Order < first.Order) {
			first = h
		}
	}
	return first
}

// identity is what replicas of a record share, apart from its content.
type identity struct {
	offset, timestamp, producer int64
	epoch                       int32
}

func identityOf(r *segment.Record) identity {
	header := &r.Frame.Batch.Header
	return identity{r.Offset, r.Timestamp, header.ProducerID, header.PartitionLeaderEpoch}
}

func isSameRecord(a, b *segment.Record) bool {
	if identityOf(a) != identityOf(b) {
		return false
	}
	sameHeader := func(a, b batch.RecordHeader) bool { return a.Key == b.Key && sameBytes(a.Value, b.Value) }
	return sameBytes(a.Key, b.Key) && sameBytes(a.Value, b.Value) && slices.EqualFunc(a.Headers, b.Headers, sameHeader)
}

// sameBytes distinguishes null from empty.
func sameBytes(a, b []byte) bool { return bytes.Equal(a, b) && (a == nil) == (b == nil) }
