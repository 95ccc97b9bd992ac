package search

import (
	"bytes"
	"iter"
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
				if h == first || (h != nil && h.Fault == first.Fault && isSameRecord(h.Record, first.Record)) {
					same = append(same, h)
				}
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
