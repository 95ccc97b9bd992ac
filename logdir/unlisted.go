package logdir

import (
	"path"

	"kafsck/internal/rofs"
)

// LogFile returns a .log that no directory has, such as batches from a leader or a segment that is only planned.
func LogFile(fsys rofs.FS, name string, baseOffset, size int64) *File {
	return &File{Name: path.Base(name), Path: name, Size: size, Mode: 0o400, Kind: KindLog, BaseOffset: baseOffset, Epoch: -1,
		fsys: fsys, name: name, bad: new(badSectors)}
}
