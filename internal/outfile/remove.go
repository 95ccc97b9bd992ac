package outfile

import (
	"os"
	"path/filepath"
	"strings"
)

// Remove removes a file that an earlier run has written.
func Remove(path string) error { return os.Remove(path) }

// RemoveAbandoned removes the unfinished files that killed runs have left in a folder, if isOwn accepts the name that
// they were to get. It leaves those that another run is writing.
func RemoveAbandoned(dir string, isOwn func(name string) bool) {
	entries, _ := os.ReadDir(dir) // what stays only takes space
	for _, e := range entries {
		name, unfinished := strings.CutSuffix(e.Name(), PartialSuffix)
		if !unfinished || !isOwn(name) || !e.Type().IsRegular() {
			continue
		}
		f, err := os.Open(filepath.Join(dir, e.Name()))
		if err != nil {
			continue
		}
		if !lockedByOther(f) {
			os.Remove(f.Name())
		}
		f.Close()
	}
}

// Discard closes the file and removes it. After Commit it does nothing.
func (r *Resumable) Discard() {
	r.Close()
	os.Remove(r.Name())
}

// GiveTo makes a user the owner of the file. That fails unless root asks, and then the writer stays the owner.
func (r *Resumable) GiveTo(uid, gid uint32) { _ = r.Chown(int(uid), int(gid)) }
