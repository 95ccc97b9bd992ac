package logmap

import (
	"context"
	"slices"

	"kafsck/internal/lists"
	"kafsck/logdir"
)

const (
	// evenSamples is the number of batches that are spread evenly over the bytes of a log. It exceeds the columns of a map.
	evenSamples = 256
	// mostHeaders limits the headers that are read, which includes those that find the pauses and the end.
	mostHeaders = 1024
	// mostHops limits a run of consecutive headers. The 4 KiB between two entries of an index have fewer.
	mostHops = 80
	// shortestPause is the share of a log's period from which a pause is looked for, so that it appears empty.
	shortestPause = 64
)

// spot names a batch by an entry of its segment's index. The entry -1 stands for the first batch, which has none.
type spot struct {
	segment int
	entry   int64
}

// sampled is a batch that was found at a spot.
type sampled struct {
	spot
	stretch
}

// sampler reads single headers all over a log.
type sampler struct {
	*headerReader
	found []stretch
}

// sample returns batches that show the shape of a log, and reports whether the last batch is among them.
func sample(ctx context.Context, segments []*logdir.Segment, bytes extent) (found []stretch, sawEnd bool) {
	s := &sampler{headerReader: &headerReader{ctx: ctx, segments: segments, extent: bytes, left: mostHeaders}}
	defer s.close()
	var even []sampled
	var previous []spot
	for i := range int64(evenSamples + 1) {
		at := s.spotNear(min(bytes.size()/evenSamples*i, bytes.size()-1))
		if i == evenSamples {
			at = s.lastSpot(bytes.segmentOf(bytes.size() - 1))
		}
		if slices.Contains(previous, at) {
			continue
		}
		previous = append(previous, at)
		if b, ok := s.take(at); ok {
			even = append(even, b)
		}
	}
	if len(even) == 0 {
		return nil, false
	}
	sawEnd = s.hop(lists.Last(even), bytes.size()) && lists.Last(even).segment == lists.Last(previous).segment
	pause := max((lists.Last(s.found).to.time-even[0].from.time)/shortestPause, 1)
	for i := 1; i < len(even); i++ {
		s.findPauses(even[i-1], even[i], pause)
	}
	return s.found, sawEnd
}

// spotNear relies on Kafka, which adds an entry after about the same number of bytes.
func (s *sampler) spotNear(at int64) spot {
	segment := s.extent.segmentOf(at)
	share := float64(at-s.extent[segment]) / float64(s.extent[segment+1]-s.extent[segment])
	return spot{segment, int64(share*float64(s.entries(segment)+1)) - 1}
}

func (s *sampler) lastSpot(segment int) spot { return spot{segment, s.entries(segment) - 1} }

func (s *sampler) take(at spot) (sampled, bool) {
	b, ok := s.indexed(at)
	if ok {
		s.found = append(s.found, b)
	}
	return sampled{at, b}, ok
}

// hop takes the batches after one, up to a byte or the end of their segment. It reports whether it has got that far, or to
// zeros.
func (s *sampler) hop(from sampled, limit int64) bool {
	limit = min(limit, s.extent[from.segment+1])
	at := from.to.byte
	for range mostHops {
		if at >= limit {
			return true
		}
		b, what := s.header(from.segment, at-s.extent[from.segment])
		if what != aBatch {
			return what == theEnd
		}
		s.found = append(s.found, b)
		at = b.to.byte
	}
	return false
}

// findPauses takes more batches between two that are far apart in time.
func (s *sampler) findPauses(a, b sampled, pause int64) {
	if b.from.time-a.to.time <= pause || s.left == 0 {
		return
	}
	between, exists := s.between(a.spot, b.spot)
	if !exists {
		s.hop(a, b.from.byte)
		return
	}
	if middle, ok := s.take(between); ok {
		s.findPauses(a, middle, pause)
		s.findPauses(middle, b, pause)
	}
}

// between returns a spot after a and before b, if there is one.
func (s *sampler) between(a, b spot) (spot, bool) {
	switch {
	case a.segment == b.segment:
		return spot{a.segment, a.entry + (b.entry-a.entry)/2}, b.entry-a.entry > 1
	case b.entry >= 0:
		return spot{b.segment, -1}, true
	case b.segment-a.segment > 1:
		return spot{(a.segment + b.segment) / 2, -1}, true
	}
	last := s.lastSpot(a.segment)
	return last, last.entry > a.entry
}
