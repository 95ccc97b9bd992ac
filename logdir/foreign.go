package logdir

import (
	"io/fs"
	"path"

	"kafsck/format/bundle"
	"kafsck/format/zookeeper"
)

// IsLogDir reports whether a folder has a file that only a log directory has.
func IsLogDir(folder fs.FS) bool {
	for name, kind := range logDirFiles {
		if _, err := fs.Stat(folder, name); err == nil && kind.marksLogDir() {
			return true
		}
	}
	return false
}

// CountOwnFiles returns how many of the files that Kafka puts beside the partitions a folder has.
func CountOwnFiles(folder fs.FS) (count int) {
	for name := range logDirFiles {
		if _, err := fs.Stat(folder, name); err == nil {
			count++
		}
	}
	return count
}

// IsKafkaFile reports whether Kafka gives this name to a file of a log directory or of a partition.
func IsKafkaFile(name string) bool {
	return parseLogDirFile(name).kind != KindOther || parseFileName(name).kind.MarksPartition()
}

// MayBeInLogDir reports whether a name is that of an entry which a broker, a file system or kafsck puts into a log directory.
func MayBeInLogDir(name string) bool {
	_, err := ParseDirName(name)
	isOfKafka := err == nil || IsKafkaFile(name) || name == indexCacheDir
	isOfKafsck := IsRepairFile(name) || bundle.IsPrestartFile(name)
	return isOfKafka || isOfKafsck || isSetAside(name)
}

// HoldsData reports whether a slash path names a file with records, metadata or a node's identity. Unlike an index or a
// checkpoint, such a file cannot be made again.
func HoldsData(file string) bool {
	name := path.Base(file)
	if stem, compressed := uncompressedName(name); compressed {
		name = stem
	}
	if kind, _ := zookeeper.ParseName(name); kind != zookeeper.OtherFile {
		return path.Base(path.Dir(file)) == "version-2"
	}
	kind := parseFileName(name).kind
	return kind == KindLog || kind == KindMetadataSnapshot || name == "meta.properties"
}

// DataBelow searches a folder of the log directory for a file that HoldsData, or a segment in lost+found, and returns the
// path of the least deep one, or "". It fails if it finds none and cannot list every folder.
func (d *LogDir) DataBelow(folder string) (file string, err error) {
	for queue := []string{folder}; len(queue) > 0; queue = queue[1:] {
		entries, listErr := d.FS.ReadDir(path.Join(d.Root, queue[0]))
		if listErr != nil {
			err = listErr
		}
		for _, e := range entries {
			name := path.Join(queue[0], e.Name())
			if e.IsDir() {
				queue = append(queue, name)
			} else if HoldsData(name) || d.isUnnamedSegment(name, e) {
				return name, nil
			}
		}
	}
	return "", err
}

func (d *LogDir) isUnnamedSegment(name string, e fs.DirEntry) bool {
	return IsLostFoundEntry(name) && e.Type().IsRegular() && contentOf(d.FS, path.Join(d.Root, name), e.Name()).segment
}
