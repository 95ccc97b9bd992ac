package cli

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// holdLock locks a log directory until the test ends or the file is closed. A lock on an open file description conflicts
// with a broker's kind of lock even within one process.
func holdLock(t *testing.T, dir string) *os.File {
	t.Helper()
	lock := sure(os.OpenFile(filepath.Join(dir, ".lock"), os.O_RDWR|os.O_CREATE, 0o644))
	t.Cleanup(func() { lock.Close() })
	if err := unix.FcntlFlock(lock.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}); err != nil {
		t.Fatal(err)
	}
	return lock
}
