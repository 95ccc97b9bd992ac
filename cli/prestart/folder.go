package prestart

import (
	"io"
	"os"
	"path/filepath"

	"kafsck/format/bundle"
	"kafsck/internal/outfile"
	"kafsck/segment"
)

// folder is a place for files.
type folder struct {
	path            string
	fileSystem      uint64
	free, blockSize int64
	earlier         []earlierFile
}

// earlierFile is a file of an earlier run.
type earlierFile struct {
	path string
	size int64
	ends *bundle.Ends // nil if it cannot be read, or is damaged
}

// folders returns the paths of the places for files.
func (n *node) folders(out string) []string {
	if out != "" {
		return []string{out}
	}
	return n.paths()
}

// readFolder lists the finished files in a folder. It removes what killed runs and deleted files have left there.
func readFolder(path string) (*folder, error) {
	outfile.RemoveAbandoned(path, bundle.IsPrestartName)
	f := &folder{path: path, free: unlimited}
	f.fileSystem, f.blockSize = outfile.FileSystemOf(path)
	if free, known := outfile.FreeSpace(path); known {
		f.free = free
	}
	entries, err := os.ReadDir(path)
	for _, e := range entries {
		if name, isList := bundle.FileOfLostList(e.Name()); isList {
			if _, err := os.Lstat(filepath.Join(path, name)); os.IsNotExist(err) {
				_ = outfile.Remove(filepath.Join(path, e.Name())) // nothing reads it any more
			}
		}
		if bundle.IsPrestartName(e.Name()) && e.Type().IsRegular() {
			f.earlier = append(f.earlier, readEarlier(filepath.Join(path, e.Name())))
		}
	}
	return f, segment.PlainCause(err)
}

func readEarlier(path string) earlierFile {
	file := earlierFile{path: path}
	if info, err := os.Stat(path); err == nil {
		file.size = info.Size()
	}
	if r, err := os.Open(path); err == nil {
		defer r.Close()
		file.ends = bundle.ReadPrestartIndex(io.NewSectionReader(r, 0, file.size))
	}
	return file
}
