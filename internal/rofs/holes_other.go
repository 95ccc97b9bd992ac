//go:build !(linux || darwin || freebsd)

package rofs

import (
	"io"
	"math"
)

// Holes returns nil, because this system cannot report the holes of a sparse file.
func Holes(io.ReaderAt) func(pos int64) (end int64) { return nil }

// FirstHole returns a position after the end of every file.
func FirstHole(io.ReaderAt) int64 { return math.MaxInt64 }
