// Package place says for all commands what a PATH is: a part of a log directory, or something that stands by itself. It looks
// upwards only into a folder that is a log directory by its own files.
package place

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/format/archive"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

// Kind is what a path is to the log directory around it.
type Kind uint8

// The kinds.
const (
	// Outside is any path that is in no log directory, and a log directory itself.
	Outside Kind = iota
	// NodeFile is a file of the log directory, such as an offset checkpoint.
	NodeFile
	// Foreign is an entry of the log directory that is not Kafka's, such as lost+found.
	Foreign
	Partition
	// Segment is a .log file that a broker loads.
	Segment
	// PartitionFile is another file of Kafka's in a partition directory, such as an index.
	PartitionFile
	// Leftover is any other entry of a partition directory, such as a .deleted file or a copy of a segment.
	Leftover
)

// Place is a path, and what lies around it. All paths are as the user would type them.
type Place struct {
	Path   string
	Kind   Kind
	LogDir string
	// Dir and Name are those of the partition directory, if there is one.
	Dir  string
	Name logdir.DirName
}

// IsOfMetadata reports whether the path is, or is in, the directory of the metadata log.
func (p Place) IsOfMetadata() bool { return p.Name.Topic == logdir.MetadataTopic }

// Finder remembers the folders that it has examined. Without an Opener, it does not look into archives.
type Finder struct {
	Opener *archive.Opener

	logDirs map[string]bool
}

// Find examines a path. A file need not exist, because its absence may be the fault.
func (f *Finder) Find(path string) Place {
	outside := Place{Path: path}
	if archive.IsPipe(path) {
		return outside
	}
	if p, found := f.partition(path); found {
		return p
	}
	parent, name := split(path)
	if p, found := f.partition(parent); found {
		p.Path = path
		p.Kind = kindInPartition(name)
		return p
	}
	switch {
	case !f.isLogDir(parent) || f.isLogDir(path):
		return outside
	case !logdir.IsKafkaFile(name) || kindInPartition(name) == Segment:
		return Place{Path: path, Kind: Foreign, LogDir: parent}
	case f.isLogDirWithout(parent, name):
		return Place{Path: path, Kind: NodeFile, LogDir: parent}
	}
	return outside
}

func kindInPartition(name string) Kind {
	switch {
	case !logdir.KnownName(name) || logdir.SuffixOf(name) != logdir.NoSuffix:
		return Leftover
	case filepath.Ext(name) == ".log":
		return Segment
	}
	return PartitionFile
}

func (f *Finder) partition(dir string) (p Place, found bool) {
	parent, base := split(dir)
	name, err := logdir.ParseDirName(base)
	if err != nil || !f.isLogDir(parent) || f.isLogDir(dir) {
		return p, false
	}
	info, err := f.Opener.Stat(dir)
	return Place{Path: dir, Kind: Partition, LogDir: parent, Dir: dir, Name: name}, err == nil && info.IsDir()
}

func (f *Finder) isLogDir(dir string) bool {
	is, isKnown := f.logDirs[dir]
	if isKnown {
		return is
	}
	if f.logDirs == nil {
		f.logDirs = map[string]bool{}
	}
	f.logDirs[dir] = logdir.IsLogDir(folder{opener: f.Opener, dir: dir}) && !f.hasOnlyCopiedFiles(dir)
	return f.logDirs[dir]
}

// hasOnlyCopiedFiles reports whether a folder has unrelated entries, and too few of Kafka's own for a broker to have run in it.
func (f *Finder) hasOnlyCopiedFiles(dir string) bool {
	const leastOwnFiles = 3
	_, err := f.Opener.Stat(filepath.Join(dir, logdir.MetadataDir))
	if err == nil || logdir.CountOwnFiles(folder{opener: f.Opener, dir: dir}) >= leastOwnFiles {
		return false
	}
	entries, _ := f.entries(dir) // The discovery reports a folder that cannot be listed.
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		isHiddenFile := strings.HasPrefix(e.Name(), ".") && !e.IsDir()
		return !isHiddenFile && !logdir.MayBeInLogDir(e.Name())
	})
}

// isLogDirWithout reports whether more than one copied file makes a folder a log directory.
func (f *Finder) isLogDirWithout(dir, name string) bool {
	_, hasMetadata := f.partition(filepath.Join(dir, logdir.MetadataDir))
	return hasMetadata || logdir.IsLogDir(folder{opener: f.Opener, dir: dir, without: name})
}

func (f *Finder) entries(dir string) ([]fs.DirEntry, error) {
	fsys, err := f.Opener.Dir(dir)
	if err != nil {
		return nil, err
	}
	defer rofs.Close(fsys)
	return fsys.ReadDir(".")
}

// names lists a folder without its hidden entries, as a shell pattern does.
func (f *Finder) names(dir string) (names []string, err error) {
	entries, err := f.entries(dir)
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// split returns the folder that has a path, and its name there. The path may be "." or "..".
func split(path string) (parent, name string) {
	parent = filepath.Join(path, "..")
	if strings.HasPrefix(parent, "-") { // it would be read as a flag
		parent = "." + string(filepath.Separator) + parent
	}
	if strings.HasSuffix(parent, "..") {
		path = absolute(path)
	}
	return parent, filepath.Base(filepath.Clean(path))
}

// absolute returns the same name for all spellings of a path.
func absolute(path string) string {
	if full, err := filepath.Abs(path); err == nil {
		return full
	}
	return path
}

// target follows a path that is a symbolic link, because the evidence lies around its target.
func target(path string) string {
	if _, err := os.Readlink(filepath.Clean(path)); err != nil || archive.IsPipe(path) {
		return path
	}
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	return path
}

// folder is as much of a file system as logdir.IsLogDir needs.
type folder struct {
	fs.FS
	opener       *archive.Opener
	dir, without string
}

func (f folder) Stat(name string) (fs.FileInfo, error) {
	if name == f.without {
		return nil, fs.ErrNotExist
	}
	return f.opener.Stat(filepath.Join(f.dir, name))
}
