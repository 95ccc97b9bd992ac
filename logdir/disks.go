package logdir

import (
	"cmp"
	"path"
	"path/filepath"
)

// Disk reports what the folder names suggest about a log directory: whether it is named like a disk (d0, data1), which
// folder contains it, and whether that folder's name is that of a numbered node (broker-1). Names are hints,
// not proof.
func (d *LogDir) Disk() (folder string, numbered, ok bool) {
	full := cmp.Or(filepath.ToSlash(d.HostPath), d.Path)
	if !diskName().MatchString(path.Base(full)) {
		return "", false, false
	}
	folder = path.Dir(full)
	if diskName().MatchString(path.Base(folder)) {
		return folder, false, true
	}
	return folder, nodeName().MatchString(path.Base(folder)), true
}
