package repairrun

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"kafsck/cli/place"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

// Target is what the PATHs of kafsck repair stand for.
type Target struct {
	// Dirs are the directories that were named, or whose files were.
	Dirs []string
	// LogDirs are Dirs, with each partition replaced by its log directory if it is in one.
	LogDirs []string
	// Partitions are the names of those partitions. It is nil unless every PATH stands for one.
	Partitions []string
	// NodeFiles is set if every PATH is a file of a log directory itself, or belongs to its metadata log.
	NodeFiles bool
	// EpochFiles is set if every PATH is a leader-epoch-checkpoint.
	EpochFiles bool
	// LockedByLink is the log directory of a running broker that has a link to one of the PATHs, or "".
	LockedByLink string
}

// FindTarget resolves the PATHs. A file of Kafka need not exist, because its absence may be the fault.
func FindTarget(paths []string) (*Target, error) {
	t := &Target{NodeFiles: true, EpochFiles: true}
	for _, p := range paths {
		t.LockedByLink = cmp.Or(t.LockedByLink, lockedAroundLink(p))
	}
	var finder place.Finder
	paths, _ = finder.Directories(paths, place.AllEntries)
	for _, p := range paths {
		dir, err := directoryOf(finder.Find(p))
		if err != nil {
			return nil, err
		}
		logDir, partition := dir, ""
		if around := finder.Find(dir); around.Kind == place.Partition {
			logDir = around.LogDir
			partition = fmt.Sprint(around.Name.Topic, "-", around.Name.Partition)
		}
		isMetadata := partition == logdir.MetadataDir
		t.NodeFiles = t.NodeFiles && (isMetadata || dir != p && logdir.IsLogDir(os.DirFS(dir)))
		t.EpochFiles = t.EpochFiles && filepath.Base(p) == "leader-epoch-checkpoint"
		if partition != "" && !isMetadata {
			t.Partitions = append(t.Partitions, partition)
		}
		if !slices.Contains(t.Dirs, dir) {
			t.Dirs = append(t.Dirs, dir)
		}
		if !slices.Contains(t.LogDirs, logDir) {
			t.LogDirs = append(t.LogDirs, logDir)
		}
	}
	if len(t.Partitions) < len(paths) {
		t.Partitions = nil
	}
	return t, nil
}

// lockedAroundLink returns the folder in which a path, or its directory, is a symbolic link, if a broker has locked that
// folder. Kafka follows such a link, so the lock does not lie beside the partition's files.
func lockedAroundLink(path string) string {
	for _, link := range []string{filepath.Clean(path), filepath.Dir(filepath.Clean(path))} {
		if _, err := os.Readlink(link); err != nil {
			continue
		}
		if dir := filepath.Dir(link); isLocked(dir) {
			return dir
		}
	}
	return ""
}

func isLocked(dir string) bool {
	tree, err := rofs.Dir(dir)
	if err != nil {
		return false
	}
	defer rofs.Close(tree)
	_, isHeld := (&logdir.LogDir{FS: tree, Root: "."}).LockHolder()
	return isHeld
}

// directoryOf returns the directory of a file in a log directory or a partition, and any other path as it is.
func directoryOf(p place.Place) (string, error) {
	parent := filepath.Dir(filepath.Clean(p.Path))
	isKafkas := logdir.IsKafkaFile(filepath.Base(p.Path))
	info, err := os.Stat(p.Path)
	switch {
	case isKafkas && errors.Is(err, fs.ErrNotExist):
		_, err = os.Stat(parent)
		return parent, err
	case err != nil:
		return "", err
	case info.IsDir() && p.Kind == place.Foreign: // such as lost+found, which Kafka's error names
		return p.LogDir, nil
	case !info.IsDir() && (isKafkas || p.Dir != ""):
		return parent, nil
	}
	return p.Path, nil
}
