package keptend

import (
	"cmp"
	"context"
	"slices"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/segment"
)

const (
	// searchWindow is how much a search reads in sequence instead of probing it.
	searchWindow = 32 << 10
	firstRead    = 8 << 10
)

// Segments are those of one log. Their methods use no index, since a crash leaves those unreliable and a kept end has none.
type Segments []*logdir.Segment

// SegmentsOf returns the segments of a directory's own log.
func SegmentsOf(p *logdir.Partition) Segments {
	return lists.Filter(p.Segments, (*logdir.Segment).HasCurrentLog)
}

// Place is a position in one of the Segments.
type Place struct {
	Segment  int
	Position int64
}

// Batch is an intact batch, or a message of the old formats.
type Batch struct {
	bundle.LastBatch
	Place
	Size, Base, TimeMs int64
	// Producer is the id of its producer if it is Transactional. A Marker ends that producer's transaction.
	Producer              int64
	Transactional, Marker bool
}

// After returns the place at which the batch ends.
func (b *Batch) After() Place { return Place{b.Segment, b.Position + b.Size} }

// Between returns the number of bytes from one place to a later one.
func (s Segments) Between(from, to Place) int64 {
	bytes := to.Position - from.Position
	for i := from.Segment; i < to.Segment; i++ {
		bytes += s.Size(i)
	}
	return bytes
}

// Size returns that of a segment's .log.
func (s Segments) Size(i int) int64 { return max(s[i].Log.Size, 0) }

// Each passes the intact batches from a place up to a position of that segment to use, until that returns false. The
// place may be inside a batch.
func (s Segments) Each(ctx context.Context, from Place, to int64, use func(Batch) bool) error {
	in := s[from.Segment]
	file, err := in.Log.Open()
	if err != nil {
		return err
	}
	defer file.Close()
	limit := dataEnd(file, to)
reading:
	for from.Position < limit {
		for f, err := range segment.Walk(file, limit, segment.ScanOptions{From: from.Position, NextOffset: in.BaseOffset, FirstRead: firstRead, Reuse: true}) {
			if err := cmp.Or(ctx.Err(), err); err != nil {
				return err
			}
			// A file system that compresses turns the zeros at the end of the last batch into a hole too.
			if end := f.Pos + f.Claimed; f.Kind == segment.Torn && limit < end && end <= to {
				from.Position = f.Pos
				limit = min(end+holeMargin, to)
				continue reading
			}
			if b, isIntact := s.batchOf(from.Segment, f); isIntact && !use(b) {
				return nil
			}
		}
		break
	}
	return nil
}

func (s Segments) batchOf(i int, f *segment.Frame) (b Batch, isIntact bool) {
	b = Batch{Place: Place{i, f.Pos}, Size: f.Len}
	switch f.Kind {
	case segment.Batch:
		h := &f.Batch.Header
		b.LastBatch = bundle.LastBatch{End: h.NextOffset(), Epoch: h.PartitionLeaderEpoch, CRC: h.CRC}
		b.Base = h.BaseOffset
		b.TimeMs = h.MaxTimestamp
		b.Producer = h.ProducerID
		b.Transactional = h.Attributes.Transactional()
		b.Marker = h.Attributes.Control()
	case segment.Legacy:
		b.LastBatch = bundle.LastBatch{End: f.Legacy.Offset + 1, Epoch: -1, CRC: f.Legacy.CRC}
		b.Base = s[i].BaseOffset // a compressed message shows only its last offset
		b.TimeMs = f.Legacy.Timestamp
	default:
		return b, false
	}
	return b, f.Damage == nil
}

// First returns the first batch that Each would pass on, or nil.
func (s Segments) First(ctx context.Context, from Place, to int64) (first *Batch, err error) {
	err = s.Each(ctx, from, to, func(b Batch) bool {
		first = &b
		return false
	})
	return first, err
}

// FirstWithin returns the oldest batch that begins at most some bytes before a place, or nil.
func (s Segments) FirstWithin(ctx context.Context, before Place, bytes int64) (*Batch, error) {
	from := Place{before.Segment, before.Position - bytes}
	for from.Position < 0 && from.Segment > 0 {
		from.Segment--
		from.Position += s.Size(from.Segment)
	}
	for ; from.Segment < before.Segment; from = (Place{Segment: from.Segment + 1}) {
		if first, err := s.First(ctx, from, s.Size(from.Segment)); first != nil || err != nil {
			return first, err
		}
	}
	return s.First(ctx, from, before.Position)
}

// Last returns the last intact batch, or nil. newestMs is the largest timestamp of the batches that were read with it.
func (s Segments) Last(ctx context.Context) (last *Batch, newestMs int64, err error) {
	for i := range slices.Backward(s) {
		size := s.DataSize(i)
		from := size
		for window := int64(searchWindow); from > 0; window *= 4 {
			from = max(size-window, 0)
			err = s.Each(ctx, Place{i, from}, s.Size(i), func(b Batch) bool {
				last = &b
				newestMs = max(newestMs, b.TimeMs)
				return true
			})
			if last != nil || err != nil {
				return last, newestMs, err
			}
		}
	}
	return nil, 0, nil
}

// Search describes the batches at the end of a log that Oldest looks for.
type Search struct {
	Wants func(Batch) bool
	// Run is how many batches in a row must be unwanted to end the search.
	Run int
	// MaxBytes is the distance from which on any wanted batch will do.
	MaxBytes int64
}

// Oldest returns the oldest of the wanted batches that precede a place, or nil. It goes back in growing steps, and then
// bisects.
func (s Segments) Oldest(ctx context.Context, before Place, search Search) (oldest *Batch, err error) {
	sizeOf := func(i int) int64 {
		if i == before.Segment {
			return before.Position
		}
		return s.Size(i)
	}
	// probe reads at least up to a position, and reports whether the wanted batches begin only after what it has read.
	probe := func(at Place, atLeastTo int64) (isTooOld bool) {
		unwanted := 0
		err = s.Each(ctx, at, sizeOf(at.Segment), func(b Batch) bool {
			if search.Wants(b) {
				oldest = &b
				return false
			}
			unwanted++
			isTooOld = unwanted >= search.Run && b.Position >= atLeastTo
			return !isTooOld
		})
		return isTooOld
	}
	window := int64(searchWindow)
	for i := before.Segment; i >= 0; i-- {
		for high := sizeOf(i); high > 0; window = min(8*window, 1<<31) {
			low := max(high-window, 0)
			if probe(Place{i, low}, 0) {
				for high-low > searchWindow && err == nil {
					if middle := low + (high-low)/2; probe(Place{i, middle}, 0) {
						low = middle
					} else {
						high = middle
					}
				}
				if err == nil {
					probe(Place{i, low}, high)
				}
				return oldest, err
			}
			if err != nil || (oldest != nil && s.Between(oldest.Place, before) > search.MaxBytes) {
				return oldest, err
			}
			high = low
		}
		if isUnwanted := oldest == nil || oldest.Segment > i; isUnwanted && i < before.Segment && s.Size(i) > 0 {
			break
		}
	}
	return oldest, nil
}
