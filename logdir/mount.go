package logdir

import (
	"path"

	"kafsck/format/mounts"
	"kafsck/internal/rofs"
)

// readMounts returns LogDir.Mounts.
func (d *LogDir) readMounts() mounts.History {
	if d.Collected != nil {
		return d.Collected.LogDir.Mounts
	}
	text, err := rofs.ReadFile(d.FS, path.Join(d.Root, mounts.File), mounts.MaxBytes)
	if err != nil { // the doubt about a crash then stays
		return nil
	}
	history := mounts.Parse(text)
	if present, found := MountOf(d.HostPath); found && !d.Archived() {
		return history.Until(present)
	}
	return history
}
