//go:build !(linux || darwin || freebsd)

package rofs

import "io"

// Holes returns nil, because this system cannot report the holes of a sparse file.
func Holes(io.ReaderAt) func(pos int64) (end int64) { return nil }
