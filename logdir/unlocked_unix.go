//go:build unix

package logdir

import (
	"path/filepath"

	"golang.org/x/sys/unix"
)

// UnlockedSinceMs returns when the .lock file was created, provided that no process holds it and that it is not a copy
// with a preserved time. Otherwise it returns 0. A copy has no lock either, so only the original shows that its broker
// is down.
func (d *LogDir) UnlockedSinceMs() int64 {
	if d.Collected != nil {
		return d.Collected.LogDir.UnlockedSinceMs
	}
	var stat unix.Stat_t
	if d.Live || d.HostPath == "" || unix.Stat(filepath.Join(d.HostPath, ".lock"), &stat) != nil {
		return 0
	}
	if stat.Ctim != stat.Mtim { // a broker never writes to the file
		return 0
	}
	return stat.Mtim.Nano() / 1e6
}
