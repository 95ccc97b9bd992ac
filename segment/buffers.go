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

// sized returns n elements of *s, which it replaces if there are fewer.
func sized[T any](s *[]T, n int) []T {
	if cap(*s) < n {
		*s = make([]T, n)
	}
	return (*s)[:n]
}
