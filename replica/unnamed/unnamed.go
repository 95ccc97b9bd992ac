// Package unnamed finds the logs that a check of the file system has moved to lost+found, and works out their names.
//
// A wrong name would serve records in another partition, so a log gets a name only if the files leave no choice.
package unnamed

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

// Place is where a broker keeps its partitions, or may have kept them.
type Place struct {
	// Dir is nil if no log directory is left. Path is then an empty folder, or one that has only lost+found.
	Dir  *logdir.LogDir
	Path string
	// State is nil if the inputs have no metadata.
	State *clusterstate.State
	// Short names the partitions whose logs on this broker lack records. HasLoss is set if any records are missing.
	Short   []string
	HasLoss bool
}

// Folder is a lost+found that has logs, or that could not be read.
type Folder struct {
	Path string
	// LogDir is the directory to which the logs belong, or "" if that is not known. Dir is nil unless it has Kafka's files.
	LogDir string
	Dir    *logdir.LogDir
	// Err is set if the folder, or an entry, could not be read.
	Err  error
	Logs []Log
}

// Log is a log, an entire log directory or a meta.properties.
type Log struct {
	// Name is that of the partition or the file, or "" if it is not known. Topic may then still be.
	Name, Topic string
	// Entries are its paths below lost+found.
	Entries []string
	// From and To are its offsets. To is exclusive, and 0 if it is not a partition's log.
	From, To int64
	// Moves give it its name back. There are none if the name is not known, or is taken.
	Moves []Move
	// IsLogDir is set for an entire log directory, whose files all belong into Folder.LogDir.
	IsLogDir bool
	// NeedsDir is set if the partition's directory has to be made first.
	NeedsDir bool
}

// Move is a path below lost+found, and the one that it had below the log directory.
type Move struct{ From, To string }

// Find looks into the lost+found in and beside each place, if its broker lacks something or that folder would stop its start.
func Find(places []Place) (folders []Folder) {
	var paths []string
	users := map[string][]Place{}
	for _, p := range places {
		for _, path := range p.folders() {
			if users[path] == nil {
				paths = append(paths, path)
			}
			users[path] = append(users[path], p)
		}
	}
	for _, path := range paths {
		p := users[path][0]
		f := Folder{Path: path, LogDir: p.Path, Dir: p.Dir}
		if len(users[path]) > 1 || (p.Dir == nil && filepath.Dir(path) == p.Path) {
			f.LogDir = "" // it is one of several, or may be a folder below the mount point
		}
		f.look(p, len(users[path]) == 1)
		if f.Err != nil || len(f.Logs) > 0 {
			folders = append(folders, f)
		}
	}
	return folders
}

// folders returns those that exist, and that there is a reason to read.
func (p *Place) folders() (paths []string) {
	inside := filepath.Join(p.Path, logdir.LostFoundName)
	if isFolder(inside) {
		return []string{inside} // this is the top of its file system
	}
	beside := filepath.Join(filepath.Dir(p.Path), logdir.LostFoundName)
	if isFolder(beside) && p.lacksSomething() {
		return []string{beside}
	}
	return nil
}

func isFolder(path string) bool {
	parent, err := rofs.Dir(filepath.Dir(path))
	if err != nil {
		return false
	}
	defer rofs.Close(parent)
	info, err := parent.Lstat(filepath.Base(path))
	return err == nil && info.IsDir()
}

func (p *Place) lacksSomething() bool {
	if p.Dir == nil || len(p.Short) > 0 || p.HasLoss {
		return true
	}
	if p.Dir.Partial {
		return false
	}
	b := p.Dir.Broker
	isKRaft := p.Dir.HasMeta() && p.Dir.Meta.Version > 0
	lacksFile := p.Dir.MetaFile == nil || (isKRaft && !b.HasMetadataLog())
	return lacksFile || !b.HasPartitions() || len(newNamer(*p, &contents{}).missing) > 0
}

// look reads the folder, and names its logs if they can belong to only one place.
func (f *Folder) look(p Place, isOnlyPlace bool) {
	fsys, err := rofs.Dir(f.Path)
	if err != nil {
		f.Err = err
		return
	}
	defer rofs.Close(fsys)
	found := read(fsys, f.Path)
	f.Err = found.err
	if p.State == nil && found.metadata != nil {
		p.State = found.state()
	}
	f.Logs = newNamer(p, found).logs()
	for i := range f.Logs {
		if !isOnlyPlace {
			f.Logs[i].Moves = nil
		}
	}
}

// NeedsRoot reports whether this user may not read the folder or one of its entries.
func (f *Folder) NeedsRoot() bool { return errors.Is(f.Err, fs.ErrPermission) }

// CanRestore reports whether some log can get its name back.
func (f *Folder) CanRestore() bool {
	return slices.ContainsFunc(f.Logs, func(l Log) bool { return len(l.Moves) > 0 })
}
