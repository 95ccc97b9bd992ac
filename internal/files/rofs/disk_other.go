//go:build !linux

package rofs

// Uncached returns f: only on Linux do reads bypass the page cache.
func Uncached(f File) File { return f }

// UncachedFrom is Uncached for reads of at least minBytes.
func UncachedFrom(f File, _ int) File { return Uncached(f) }
