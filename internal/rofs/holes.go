//go:build linux || darwin || freebsd

package rofs

import (
	"errors"
	"io"
	"math"
	"syscall"

	"golang.org/x/sys/unix"
)

// Holes returns a function that finds the holes of a sparse file: the ranges that the file system
// does not store and that read as zeros. It returns nil if f is not a file on disk.
//
// Given a position in a hole, the function returns the end of that hole, or math.MaxInt64 if no
// data follow. Given any other position, or if the system cannot say, it returns the position
// itself. It uses lseek, which does not affect ReadAt.
func Holes(f io.ReaderAt) func(pos int64) (end int64) {
	if _, ok := f.(syscall.Conn); !ok {
		return nil
	}
	return func(pos int64) int64 {
		data, err := seek(f, pos, unix.SEEK_DATA)
		switch {
		case errors.Is(err, unix.ENXIO):
			return math.MaxInt64
		case err != nil:
			return pos
		}
		return max(data, pos)
	}
}

// FirstHole returns where the first hole of a file begins. It is at least the size if no hole is known.
func FirstHole(f io.ReaderAt) int64 {
	hole, err := seek(f, 0, unix.SEEK_HOLE)
	if err != nil {
		return math.MaxInt64
	}
	return hole
}

func seek(f io.ReaderAt, pos int64, whence int) (to int64, seekErr error) {
	c, ok := f.(syscall.Conn)
	if !ok {
		return 0, errors.ErrUnsupported
	}
	raw, err := c.SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) { to, seekErr = unix.Seek(int(fd), pos, whence) })
	}
	return to, errors.Join(err, seekErr)
}
