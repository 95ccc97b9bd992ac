package logdir

import (
	"os"
	"path"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/openfiles"
)

// Process is what the broker that runs on a log directory has open. Kafka closes a segment before it deletes it, so a removed one
// that is still open was removed by somebody else. The broker serves it until it stops.
type Process struct {
	// ID is 0 if the system does not name it.
	ID int
	// Root is the log directory as the process names it. It is "" if its open files could not be read.
	Root    string
	Removed []RemovedSegment
}

// RemovedSegment is a .log file that only a process still has.
type RemovedSegment struct {
	// Name is its path in the log directory, and Link one that opens it.
	Name, Link string
	// SavedBytes is the size of the file that now has its name, or -1.
	Bytes, SavedBytes int64
	// IsActive is set if the broker appends to it.
	IsActive bool
}

// IsSaved reports whether a copy of it has its name again.
func (s RemovedSegment) IsSaved() bool { return s.SavedBytes >= s.Bytes }

// Endangered returns the segments from which a stop can take records.
func (p *Process) Endangered() []RemovedSegment {
	if p == nil {
		return nil
	}
	return lists.Filter(p.Removed, func(s RemovedSegment) bool { return !s.IsSaved() || s.IsActive })
}

// withOpenSegments sets ld.Process if a broker runs on a folder, and returns the folder with the segments that this broker serves.
// The view of a start has only the files on disk.
func (d *discovery) withOpenSegments(ld *LogDir, f *folder) *folder {
	if ld.HostPath == "" || ld.Archived() {
		return f
	}
	pid, isHeld := ld.LockHolder()
	if !isHeld {
		return f
	}
	var unsaved map[string]openfiles.File
	ld.Process, unsaved = examineProcess(ld, pid)
	if len(unsaved) == 0 || d.AsBroker {
		return f
	}
	f.in.fsys = openfiles.WithRemoved(f.in.fsys, unsaved)
	ld.FS = f.in.fsys
	return readFolder(f.in, f.name, f.shown, f.info, f.behindLink)
}

// examineProcess also returns the segments that no complete copy has, by their names in the tree of the log directory.
func examineProcess(ld *LogDir, pid int) (p *Process, unsaved map[string]openfiles.File) {
	p = &Process{ID: max(pid, 0)}
	files, errFiles := openfiles.Of(p.ID)
	lock, errLock := ld.FS.Lstat(path.Join(ld.Root, ".lock"))
	own, found := lists.Find(files, func(f openfiles.File) bool { return errLock == nil && os.SameFile(f.Info, lock) })
	if errFiles != nil || !found {
		return p, nil
	}
	p.Root = path.Dir(own.Name)
	segments := lists.Filter(files, func(f openfiles.File) bool {
		name := parseFileName(path.Base(f.Name))
		return path.Dir(path.Dir(f.Name)) == p.Root && name.kind == KindLog && name.suffix == NoSuffix
	})
	lists.SortBy(segments, func(f openfiles.File) string { return f.Name })
	segments = slices.CompactFunc(segments, func(a, b openfiles.File) bool { return os.SameFile(a.Info, b.Info) })
	unsaved = map[string]openfiles.File{}
	for i, f := range segments {
		dir, err := ParseDirName(path.Base(path.Dir(f.Name)))
		if !f.IsRemoved || err != nil || dir.State != Live {
			continue
		}
		s := RemovedSegment{Name: strings.TrimPrefix(f.Name, p.Root+"/"), Link: f.Link, Bytes: f.Info.Size(), SavedBytes: -1}
		s.IsActive = i+1 == len(segments) || path.Dir(segments[i+1].Name) != path.Dir(f.Name)
		if saved, err := ld.FS.Lstat(path.Join(ld.Root, s.Name)); err == nil {
			s.SavedBytes = saved.Size()
		}
		if !s.IsSaved() {
			unsaved[path.Join(ld.Root, s.Name)] = f
		}
		p.Removed = append(p.Removed, s)
	}
	return p, unsaved
}
