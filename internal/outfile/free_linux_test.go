package outfile

import (
	"testing"

	"golang.org/x/sys/unix"
)

func TestFreeSpaceOfVirtiofs(t *testing.T) {
	if got := freeBytes(&unix.Statfs_t{Bsize: 1 << 20, Frsize: 4 << 10, Bavail: 1024}); got != 4<<20 {
		t.Errorf("got %d free bytes, want 4 MiB", got)
	}
}
