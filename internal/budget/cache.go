package budget

import (
	"sync"
	"sync/atomic"
	"weak"
)

const (
	// cacheBytes is the most memory that all Cached values together may use under the default
	// budget.
	cacheBytes = 48 << 20
	// entryBytes is charged for each value, so that small ones do not pile up.
	entryBytes = 8 << 10
)

// Cached holds a value that can be computed again. When all Cached values together exceed their
// share of the budget, the oldest are dropped, so callers may keep any number of them. A nil
// *Cached holds nothing.
type Cached[T any] struct{ value atomic.Pointer[T] }

type cacheEntry struct {
	bytes int
	drop  func()
}

var cache struct {
	sync.Mutex
	entries []cacheEntry // oldest first
	bytes   int
}

// Cache stores a value and charges its size, bytes, to the shared budget.
func Cache[T any](value *T, bytes int) *Cached[T] {
	c := new(Cached[T])
	c.value.Store(value)
	ref := weak.Make(c) // a weak pointer, so that the value is freed with its owner
	cache.Lock()
	defer cache.Unlock()
	cache.bytes += bytes + entryBytes
	for limit := Scale(cacheBytes); cache.bytes > limit && len(cache.entries) > 0; cache.entries = cache.entries[1:] {
		cache.entries[0].drop()
		cache.bytes -= cache.entries[0].bytes
	}
	cache.entries = append(cache.entries, cacheEntry{bytes + entryBytes, func() {
		if c := ref.Value(); c != nil {
			c.value.Store(nil)
		}
	}})
	return c
}

// Get returns the value, or nil if it was dropped.
func (c *Cached[T]) Get() *T {
	if c == nil {
		return nil
	}
	return c.value.Load()
}
