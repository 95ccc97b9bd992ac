// This file finds what kafsck itself has left on a broker's disk. Discovery hides those files, but they take space.

package logdir

import (
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/format/bundle"
	"kafsck/format/mounts"
	"kafsck/internal/lazy"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
)

// OwnFile is the backup of one repair with its journal, or one file of kafsck prestart.
type OwnFile struct {
	// Path is shown like that of the log directory, and is absolute for a folder beside that. It ends in * if the backup is a set of hidden files.
	Path  string
	Bytes int64
	// IsBackup is false for kept ends. IsUnfinished is set if the repair, or its undo, still needs the backup.
	IsBackup, IsUnfinished bool
}

var (
	// hiddenBackup matches a file of a backup inside a log directory, and yields the name of the backup and of the part.
	hiddenBackup = lazy.Regexp(`^(.*?\.kafsck-[0-9a-f]{16}\.)(.*)$`)
	// backupSuffix matches what a backup's folder adds to the name of its log directory: an optional partition, and the id.
	backupSuffix = lazy.Regexp(`^(\..+-[0-9]+(\..+)?)?\.kafsck-[0-9a-f]{16}$`)
)

// OwnFiles returns the entries in a log directory and beside it, the largest first. A bundle shows none.
func OwnFiles(d *LogDir) []OwnFile {
	if d.FS == nil || d.Collected != nil || d.Partial {
		return nil
	}
	list := slices.Concat(inside(d), beside(d))
	lists.SortStableBy(list, func(e OwnFile) int64 { return -e.Bytes })
	return list
}

// OwnFileBytes adds up the sizes of entries.
func OwnFileBytes(list []OwnFile) (n int64) {
	for _, e := range list {
		n += e.Bytes
	}
	return n
}

// HasUnfinishedRepair reports whether a repair still needs one of the entries.
func HasUnfinishedRepair(list []OwnFile) bool {
	return slices.ContainsFunc(list, func(e OwnFile) bool { return e.IsUnfinished })
}

func inside(d *LogDir) (list []OwnFile) {
	files, _ := d.FS.ReadDir(d.Root) // discovery has reported a failure
	backups := map[string]*OwnFile{}
	for _, f := range files {
		parts := hiddenBackup().FindStringSubmatch(f.Name())
		switch {
		case f.IsDir(), f.Name() == mounts.File:
		case bundle.IsPrestartFile(f.Name()):
			list = append(list, OwnFile{Path: path.Join(d.Path, f.Name()), Bytes: sizeOf(f)})
		case parts != nil && IsRepairFile(f.Name()):
			name := parts[1]
			if backups[name] == nil {
				backups[name] = &OwnFile{Path: path.Join(d.Path, name+"*"), IsBackup: true}
			}
			backups[name].add(parts[2], f)
		}
	}
	for _, name := range lists.SortedKeys(backups) {
		list = append(list, *backups[name])
	}
	return list
}

// beside returns the folders of backups. A repair makes one only on the file system of the log directory.
func beside(d *LogDir) (list []OwnFile) {
	if d.HostPath == "" || d.Archived() {
		return nil
	}
	parent, err := rofs.Dir(filepath.Dir(d.HostPath))
	if err != nil { // this user can have made no backup there either
		return nil
	}
	defer rofs.Close(parent)
	folders, _ := parent.ReadDir(".")
	for _, f := range folders {
		suffix, hasPrefix := strings.CutPrefix(f.Name(), filepath.Base(d.HostPath))
		if f.IsDir() && hasPrefix && backupSuffix().MatchString(suffix) {
			e := OwnFile{Path: filepath.Join(filepath.Dir(d.HostPath), f.Name()), IsBackup: true}
			e.addFolder(parent, f.Name())
			list = append(list, e)
		}
	}
	return list
}

func (e *OwnFile) addFolder(fsys rofs.FS, name string) {
	files, _ := fsys.ReadDir(name) // a backup that cannot be listed is still named
	for _, f := range files {
		if f.IsDir() {
			e.addFolder(fsys, path.Join(name, f.Name()))
		} else {
			e.add(f.Name(), f)
		}
	}
}

// add counts a file of a backup. One empty file has the state of the repair in its name.
func (e *OwnFile) add(part string, f fs.DirEntry) {
	e.Bytes += sizeOf(f)
	if slices.Contains([]string{"state-stage", "state-ready", "state-move", "state-undo"}, part) {
		e.IsUnfinished = true
	}
}

func sizeOf(f fs.DirEntry) int64 {
	info, err := f.Info()
	if err != nil || !info.Mode().IsRegular() {
		return 0
	}
	return info.Size()
}
