package folder

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"kafsck/cli/internal/console"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/lists"
	"kafsck/internal/files/outfile"
)

const (
	roundPrefix = "evidence-"
	sourceFile  = "source.json"
	rangesFile  = "ranges.json"
)

// Source says where the inputs of a round came from. A round that the operator has filled has none.
type Source struct {
	// Outside are the absolute paths of the inputs that stay where they are, on the machine Host.
	Outside []string `json:"outside,omitempty"`
	Host    string   `json:"host"`
	// Bundles are the names and sizes of the bundles that were copied into the round.
	Bundles []string `json:"bundles,omitempty"`
	Moment  Moment   `json:"moment"`
}

// Round is the evidence of one moment.
type Round struct {
	Source
	Dir    string
	number int
	// filled is set if Dir has inputs of its own.
	filled bool
	// kept are the folders with bundles of the Outside paths, oldest first. Kept are the records that they have.
	kept []string
	Kept verdict.Saved
}

func (f *Folder) readRounds() error {
	for _, dir := range f.Files(roundPrefix + "*") {
		number, err := strconv.Atoi(strings.TrimPrefix(filepath.Base(dir), roundPrefix))
		if err != nil {
			continue
		}
		r := Round{Dir: dir, number: number, kept: f.Files(filepath.Base(dir) + ".kept*"), Kept: verdict.Saved{}}
		entries, err := os.ReadDir(dir)
		for _, e := range entries {
			if e.Name() == sourceFile {
				err = readDocument(filepath.Join(dir, sourceFile), &r.Source)
			} else if !strings.HasPrefix(e.Name(), ".") {
				r.filled = true
			}
		}
		if err != nil {
			return err
		}
		for _, kept := range r.kept {
			records, err := readKept(kept)
			if err != nil {
				return err
			}
			r.Kept.Merge(records)
		}
		if r.filled || len(r.Outside) > 0 {
			f.Rounds = append(f.Rounds, r)
		}
	}
	return nil
}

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
			return nil, fmt.Errorf("%s is missing or incomplete. Copy the incident's folder again. If no broker has started yet, you can remove %s instead, and keep the records again", path, dir)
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

// Latest returns the newest round.
func (f *Folder) Latest() *Round { return lists.LastOrNil(f.Rounds) }

// NextRound returns the folder for newer evidence.
func (f *Folder) NextRound() string {
	number := 1
	if len(f.Rounds) > 0 {
		number = f.Latest().number + 1
	}
	return filepath.Join(f.Path, fmt.Sprint(roundPrefix, number))
}

// AddRound adds a round with copies of the bundles, unless one has the same source already.
func (f *Folder) AddRound(source Source, bundles []string) error {
	source.Host, _ = os.Hostname()
	for _, path := range bundles {
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		source.Bundles = append(source.Bundles, fmt.Sprint(filepath.Base(path), " ", info.Size()))
	}
	if slices.ContainsFunc(f.Rounds, func(r Round) bool { return r.isFrom(&source) }) {
		return nil
	}
	dir, err := outfile.NewDir(f.NextRound())
	if err != nil {
		return err
	}
	defer dir.Discard()
	dir.Private = true
	taken := map[string]int{}
	for _, path := range bundles {
		name := filepath.Base(path)
		taken[name]++
		if taken[name] > 1 {
			name = fmt.Sprint(taken[name], "-", name)
		}
		if err := copyInto(dir, name, path); err != nil {
			return err
		}
	}
	if err := commit(dir, sourceFile, source); err != nil {
		return err
	}
	f.Rounds = nil
	return f.readRounds()
}

// isFrom reports whether a round has the same inputs. Directories outside the folder may have changed since.
func (r *Round) isFrom(s *Source) bool {
	samePlace := r.Host == s.Host && slices.Equal(r.Outside, s.Outside) && slices.Equal(r.Bundles, s.Bundles)
	return samePlace && (len(s.Outside) > 0 || r.Moment == s.Moment)
}

// IsOutside reports whether the round has paths outside the folder that can be read here.
func (r *Round) IsOutside() bool {
	host, _ := os.Hostname()
	return r.Host == host && slices.ContainsFunc(r.Outside, exists)
}

// Paths returns the inputs of the round as they are now. On another machine, the kept bundles replace the paths outside
// the folder.
func (r *Round) Paths() (paths []string) {
	if !r.IsOutside() {
		return r.with(r.kept[max(len(r.kept)-1, 0):]...)
	}
	for _, path := range lists.Without(r.Outside, func(path string) bool { return !exists(path) }) { // a disk may have died
		if here, _ := os.Getwd(); strings.HasPrefix(path, here+string(filepath.Separator)) {
			path = path[len(here)+1:]
		}
		paths = append(paths, path)
	}
	return r.with(paths...)
}

func (r *Round) with(paths ...string) []string {
	if r.filled {
		return append(slices.Clip(paths), r.Dir)
	}
	return paths
}

// Earlier returns the paths of each evidence that the closing check has to account for, oldest first.
func (f *Folder) Earlier() (list [][]string) {
	for i := range f.Rounds {
		r := &f.Rounds[i]
		for _, kept := range r.kept {
			list = append(list, r.with(kept))
		}
		if len(r.kept) == 0 && (i == 0 || r != f.Latest()) {
			list = append(list, r.Paths())
		}
	}
	return list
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
	dir.Private = true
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
	return nil
}
