//go:build !linux

package rofs

// Uncached returns f: only on Linux do reads bypass the page cache.
func Uncached(f File) File { return f }
