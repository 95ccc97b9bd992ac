package keptend

import (
	"io"

	"kafsck/internal/rofs"
)

// holeMargin is how much of a hole is read. A batch that reaches into the hole has its header before the end of that.
const holeMargin = 4 << 10

// dataEnd returns a position shortly after the start of the hole that ends the first size bytes of a file, or size. With
// log.preallocate, the active segment has such a hole until it is closed.
func dataEnd(file io.ReaderAt, size int64) int64 {
	holeEnd := rofs.Holes(file)
	if holeEnd == nil || size <= searchWindow || holeEnd(size-1) < size {
		return size
	}
	low := int64(0)
	high := size
	for high-low > holeMargin {
		if middle := low + (high-low)/2; holeEnd(middle) >= size {
			high = middle
		} else {
			low = middle
		}
	}
	return min(high+holeMargin, size)
}

// DataSize returns the size of a segment without the hole at its end.
func (s Segments) DataSize(i int) int64 {
	if s.Size(i) <= searchWindow {
		return s.Size(i)
	}
	file, err := s[i].Log.Open()
	if err != nil {
		return s.Size(i) // reading it reports the error
	}
	defer file.Close()
	return dataEnd(file, s.Size(i))
}
