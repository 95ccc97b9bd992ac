//go:build !linux

package outfile

import (
	"errors"
	"syscall"
)

// CloneAt works only on Linux.
func (r *Resumable) CloneAt(syscall.Conn, int64, int64, int64) error { return errors.ErrUnsupported }

// FileSystemOf works only on Linux.
func FileSystemOf(string) (id uint64, blockSize int64) { return 0, 0 }
