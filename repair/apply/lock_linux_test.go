package apply

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestLockAfterCleanStop(t *testing.T) {
	dir := t.TempDir()
	name := filepath.Join(dir, lockName)
	d := forward
	d.step = func(*journal, system) error {
		f, err := os.OpenFile(name, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		defer f.Close()
		// Unlike a broker's lock, this kind also conflicts with locks of the same process.
		if unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}) == nil {
			t.Error("a broker could have taken the lock")
		}
		return nil
	}
	_, err := d.follow(disk{}, []*journal{{Root: dir, dir: backup(t.TempDir())}}, func() error { return nil })
	if left, _ := exists(name); err != nil || left {
		t.Errorf("error %v; lock file left: %v", err, left)
	}
}

func TestSyncWritableKeepsReadOnly(t *testing.T) {
	name := filepath.Join(t.TempDir(), "segment")
	if err := errors.Join(os.WriteFile(name, []byte("x"), 0o400), syncWritable(name)); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(name); err != nil || info.Mode().Perm() != 0o400 || info.Size() != 1 {
		t.Errorf("%v, %v", info, err)
	}
}
