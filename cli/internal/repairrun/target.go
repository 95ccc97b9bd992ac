package repairrun

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/logdir"
	"kafsck/repair"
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
}

// FindTarget resolves the PATHs. A file of Kafka need not exist, because its absence may be the fault.
func FindTarget(paths []string) (*Target, error) {
	t := &Target{NodeFiles: true, EpochFiles: true}
	for _, p := range paths {
		dir, err := directoryOf(p)
		if err != nil {
			return nil, err
		}
		logDir, partition := logDirAround(dir)
		isMetadata := partition == repair.MetadataDir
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

// directoryOf returns the directory of a file in a log directory or a partition, and any other path as it is.
func directoryOf(path string) (string, error) {
	parent := filepath.Dir(filepath.Clean(path))
	isKafkas := logdir.IsKafkaFile(filepath.Base(path))
	info, err := os.Stat(path)
	if isKafkas && errors.Is(err, fs.ErrNotExist) {
		_, err = os.Stat(parent)
		return parent, err
	}
	if err != nil {
		return "", err
	}
	if info.IsDir() {
		_, partition := logDirAround(path)
		isForeign := partition == "" && logdir.IsLogDir(os.DirFS(parentOf(path))) && !logdir.IsLogDir(os.DirFS(path))
		if isForeign { // such as lost+found, which Kafka's error names
			return parentOf(path), nil
		}
		return path, nil
	}
	if _, partition := logDirAround(parent); isKafkas || partition != "" {
		return parent, nil
	}
	return path, nil
}

// logDirAround returns the log directory and the name of a partition directory. For any other, it returns dir and "".
func logDirAround(dir string) (logDir, partition string) {
	real, err := filepath.Abs(dir)
	if err != nil {
		return dir, ""
	}
	name, err := logdir.ParseDirName(filepath.Base(real))
	if err != nil || logdir.IsLogDir(os.DirFS(dir)) || !logdir.IsLogDir(os.DirFS(parentOf(dir))) {
		return dir, ""
	}
	return parentOf(dir), (&logdir.Partition{Topic: name.Topic, Partition: name.Partition}).Name()
}

func parentOf(dir string) string {
	parent := filepath.Join(dir, "..")
	if strings.HasPrefix(parent, "-") { // it would be read as a flag
		return "." + string(filepath.Separator) + parent
	}
	return parent
}
