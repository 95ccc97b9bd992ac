package segment

import "sync"

// buffers is the memory of one scan.
type buffers struct {
	current, spare []byte
	list           []SoundBatch
}

// sharedBuffers serves scans with ScanOptions.Reuse.
var sharedBuffers = sync.Pool{New: func() any {
	return &buffers{current: make([]byte, DefaultBufferSize+aheadRoom)}
}}

// smallScanBytes is the size of the largest scan that smallBuffers serves. Dozens of small files may be
// read at once, and a large buffer for each would take a good part of the memory budget.
const smallScanBytes = 128 << 10

var smallBuffers = sync.Pool{New: func() any { return &buffers{current: make([]byte, smallScanBytes)} }}

// poolFor returns the pool of buffers for a scan of that many bytes.
func poolFor(bytes int64) *sync.Pool {
	if bytes <= smallScanBytes {
		return &smallBuffers
	}
	return &sharedBuffers
}

// sized returns n elements of *s, which it replaces if there are fewer.
func sized[T any](s *[]T, n int) []T {
	if cap(*s) < n {
		*s = make([]T, n)
	}
	return (*s)[:n]
}
