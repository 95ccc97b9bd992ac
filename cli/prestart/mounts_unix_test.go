//go:build unix

package prestart

import (
	"os"
	"path/filepath"
	"testing"

	"kafsck/format/mounts"
)

func TestTheFileOfMountsIsPrivate(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, mounts.File)
	for range 2 {
		if err := replaceForKafka(path, []byte("[]")); err != nil {
			t.Fatal(err)
		}
	}
	entries, _ := os.ReadDir(dir)
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 || len(entries) != 1 {
		t.Errorf("got %v, %v and %d files; want one file with mode 0600", info, err, len(entries))
	}
}
