package stats

import (
	"math"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Spread describes some sizes. A percentile is the size with the nearest rank. Above ExactUpTo, it may be 0.1 % too high.
type Spread struct{ Median, P99, Largest int64 }

// ExactUpTo is the size up to which a histogram with three significant digits has a bucket for each number.
const ExactUpTo = 2047

// sizes gathers a Spread in constant memory.
type sizes struct {
	histogram *hdrhistogram.Histogram
	largest   int64
}

func newSizes() sizes { return sizes{histogram: hdrhistogram.New(1, math.MaxInt32, 3)} }

func (s *sizes) add(size int32) {
	_ = s.histogram.RecordValue(int64(size)) // The histogram has room for every size.
	s.largest = max(s.largest, int64(size))
}

// take returns the spread, and begins a new one.
func (s *sizes) take() Spread {
	at := func(percent float64) int64 { return min(s.histogram.ValueAtPercentile(percent), s.largest) }
	spread := Spread{at(50), at(99), s.largest}
	s.histogram.Reset()
	s.largest = 0
	return spread
}
