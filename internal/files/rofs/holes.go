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
	c, ok := f.(syscall.Conn)
	if !ok {
		return nil
	}
	raw, err := c.SyscallConn()
	if err != nil {
		return nil
	}
	return func(pos int64) int64 {
		data, err := pos, error(nil)
		if e := raw.Control(func(fd uintptr) { data, err = unix.Seek(int(fd), pos, unix.SEEK_DATA) }); e != nil {
			return pos
		}
		switch {
		case errors.Is(err, unix.ENXIO):
			return math.MaxInt64
		case err != nil:
			return pos
		}
		return max(data, pos)
	}
}
