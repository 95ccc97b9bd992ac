package apply

import (
	"os"
	"path/filepath"
	"testing"
)

// syncWritable is how Windows flushes. It runs on every system.
func TestSyncWritableLeavesTheFileAsItWas(t *testing.T) {
	for _, mode := range []os.FileMode{0o400, 0o600} {
		name := filepath.Join(t.TempDir(), "segment")
		if err := os.WriteFile(name, []byte("records"), mode); err != nil {
			t.Fatal(err)
		}
		if err := syncWritable(name); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(name); err != nil || info.Mode()&0o700 != mode || info.Size() != 7 {
			t.Errorf("mode %v: %v, %v", mode, info, err)
		}
	}
}
