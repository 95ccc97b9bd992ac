package logdir

import (
	"path/filepath"
	"time"
)

// renameTime is how much later than its last write a checkpoint may get its name.
const renameTime = 2 * time.Second

// InPlaceSinceMs returns when meta.properties was created in this very directory. It returns 0 if that is not known, or if an
// offset checkpoint is a copy with a preserved time. A clean shutdown removes the lock file, so UnlockedSinceMs is 0 then.
func (d *LogDir) InPlaceSinceMs() int64 {
	if d.HostPath == "" || d.Collected != nil {
		return 0
	}
	for _, c := range []*CheckpointFile{d.HighWatermarks, d.RecoveryPoints, d.LogStarts} {
		if c == nil || c.File == nil {
			continue
		}
		born, exists := bornAt(filepath.Join(d.HostPath, c.File.Name))
		if !exists || born.After(c.File.ModTime.Add(renameTime)) {
			return 0
		}
	}
	born, exists := bornAt(filepath.Join(d.HostPath, "meta.properties"))
	if !exists {
		return 0
	}
	return born.UnixMilli()
}
