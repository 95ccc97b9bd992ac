//go:build !linux

package rofs

import (
	"errors"
	"syscall"
)

// Uncached returns f: only on Linux do reads bypass the page cache.
func Uncached(f File) File { return f }

// UncachedFrom is Uncached for reads of at least minBytes.
func UncachedFrom(f File, _ int) File { return Uncached(f) }

func (*osFile) readDirect([]byte, int64) (int, error) { return 0, errors.ErrUnsupported }

func isMediaError(err error) bool { return errors.Is(err, syscall.EIO) }

// Device returns a placeholder for the block device that a file is on.
func Device(string) string { return "DEVICE" }

// SpaceOf returns nil: only on Linux is the file system asked.
func SpaceOf(string) *Space { return nil }
