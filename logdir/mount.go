package logdir

import (
	"errors"
	"io/fs"

	"kafsck/format/mounts"
	"kafsck/internal/rofs"
)

// readMounts returns LogDir.Mounts.
func (d *discovery) readMounts(ld *LogDir, f *folder) mounts.History {
	if ld.Collected != nil {
		return ld.Collected.LogDir.Mounts
	}
	if !f.hasMounts {
		return nil
	}
	text, err := rofs.ReadFile(ld.FS, f.nameOf(mounts.File), mounts.MaxBytes)
	if err != nil && !errors.Is(err, fs.ErrPermission) { // The file is private, and without it only a doubt stays.
		d.fail(f.shownOf(mounts.File), err)
	}
	history := mounts.Parse(text)
	if present, found := MountOf(ld.HostPath); found && !ld.Archived() {
		return history.Until(present)
	}
	return history
}
