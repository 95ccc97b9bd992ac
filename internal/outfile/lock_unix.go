//go:build linux || darwin || freebsd

package outfile

import (
	"os"

	"golang.org/x/sys/unix"
)

// lockedByOther tries to lock f until it is closed, and reports whether another process already
// holds the lock.
func lockedByOther(f *os.File) bool {
	return unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) == unix.EWOULDBLOCK
}
