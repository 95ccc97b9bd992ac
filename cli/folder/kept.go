package folder

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"kafsck/cli/console"
	"kafsck/internal/lists"
	"kafsck/verdict"
)

// keptList is the content of rangesFile.
type keptList struct {
	// Bundles has the size of each bundle in bytes.
	Bundles map[string]int64 `json:"bundles"`
	Records verdict.Saved    `json:"records"`
}

// readKept returns the records in a folder of kept bundles. A start relies on them, so it checks that the bundles are
// still there and complete.
func readKept(dir string) (verdict.Saved, error) {
	var list keptList
	if err := readDocument(filepath.Join(dir, rangesFile), &list); err != nil {
		return nil, err
	}
	for _, name := range lists.SortedKeys(list.Bundles) {
		path := filepath.Join(dir, name)
		if info, err := os.Stat(path); err != nil || info.Size() != list.Bundles[name] {
			return nil, damagedKept(path)
		}
	}
	return list.Records, nil
}

// keptFile counts the bytes of a bundle for keptList.
type keptFile struct {
	io.WriteCloser
	name  string
	sizes map[string]int64
}

func (f keptFile) Write(p []byte) (int, error) {
	f.sizes[f.name] += int64(len(p))
	return f.WriteCloser.Write(p)
}

// HasKept reports whether bundles of the outside paths have been written.
func (r *Round) HasKept() bool { return len(r.kept) > 0 }

// Keep adds a folder of bundles to the round. write gets a function that creates a file there, and records are what
// the bundles have.
func (r *Round) Keep(records verdict.Saved, write func(create func(name string) (io.WriteCloser, error)) error) error {
	path := r.Dir + ".kept"
	if n := len(r.kept); n > 0 {
		path += fmt.Sprint("-", n+1)
	}
	dir, err := console.CreateDir(path, nil)
	if err != nil {
		return err
	}
	defer dir.Discard()
	list := keptList{Bundles: map[string]int64{}, Records: records}
	create := func(name string) (io.WriteCloser, error) {
		file, err := dir.Create(name)
		return keptFile{file, name, list.Bundles}, err
	}
	if err := write(create); err != nil {
		return err
	}
	if err := commit(dir, rangesFile, list); err != nil {
		return err
	}
	r.kept = append(r.kept, path)
	r.Kept.Merge(records)
	r.scanDir(path, nil)
	return nil
}

func damagedKept(path string) error {
	return fmt.Errorf("%s is missing or incomplete, so no start is known to be safe. Copy the incident's folder again. "+
		"If the original directories are unchanged, you can move %s out of it instead, and keep the records again", path, filepath.Dir(path))
}
