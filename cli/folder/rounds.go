package folder

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"kafsck/format/bundle"
	"kafsck/format/incidentdir"
	"kafsck/internal/lists"
	"kafsck/internal/outfile"
	"kafsck/verdict"
)

const (
	roundPrefix = incidentdir.RoundPrefix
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
	// Digest identifies the content of the inputs; see digestOf. The first release wrote none.
	Digest string `json:"digest,omitempty"`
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
	// usesKept is set if those bundles have to stand in for the Outside paths although these exist.
	usesKept bool

	// Verify sets the other fields. recorded is the newest inventory, or nil, and seen is what the round has now.
	recorded *inventory
	seen     inventory
	// damaged are the files that cannot be read or fail their own checksum. leftOut are the supplements that no longer count.
	damaged, leftOut []string
	// isOlder is set if a round with a lower number is from a later moment.
	isOlder bool
}

func (f *Folder) readRounds() error {
	for _, dir := range f.Files(roundPrefix + "*") {
		number, err := strconv.Atoi(strings.TrimPrefix(filepath.Base(dir), roundPrefix))
		if err != nil || dir != f.roundDir(number) {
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
			f.lastRound = number
		}
	}
	return nil
}

// Number returns the N of evidence-N.
func (r *Round) Number() int { return r.number }

// Latest returns the round of the newest moment, or nil if there is none.
func (f *Folder) Latest() *Round {
	for i := len(f.Rounds) - 1; i >= 0; i-- {
		if !f.Rounds[i].isOlder {
			return &f.Rounds[i]
		}
	}
	return nil
}

// NextRound returns the folder for newer evidence.
func (f *Folder) NextRound() string { return f.roundDir(f.lastRound + 1) }

func (f *Folder) roundDir(number int) string {
	return filepath.Join(f.Path, fmt.Sprint(roundPrefix, number))
}

// addRound adds a round with copies of the bundles.
func (f *Folder) addRound(source Source, bundles []string) error {
	dir, err := outfile.NewDir(f.NextRound())
	if err != nil {
		return err
	}
	defer dir.Discard()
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

// IsOutside reports whether the round has paths outside the folder that can be read here.
func (r *Round) IsOutside() bool {
	host, _ := os.Hostname()
	return r.Host == host && !r.usesKept && slices.ContainsFunc(r.Outside, exists)
}

// Paths returns the inputs of the round as they are now. On another machine, the kept bundles replace the paths outside
// the folder.
func (r *Round) Paths() (paths []string) {
	if !r.IsOutside() {
		kept := slices.Concat(slices.Collect(maps.Values(r.keptBundles()))...)
		slices.Sort(kept)
		return r.with(kept...)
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
		return slices.Concat(paths, r.usable(r.Dir))
	}
	return paths
}

// Earlier returns the paths of each evidence that the closing check has to account for, oldest first.
func (f *Folder) Earlier() (list [][]string) {
	for i := range f.Rounds {
		r := &f.Rounds[i]
		for _, kept := range r.kept {
			if len(incidentdir.Files(kept, "*"+bundle.Extension)) == 0 { // the inputs were bundles in an archive
				list = append(list, r.Paths())
			} else {
				list = append(list, r.with(kept))
			}
		}
		if len(r.kept) == 0 && (i == 0 || r != f.Latest()) {
			list = append(list, r.Paths())
		}
	}
	return list
}

// usable returns paths that cover a directory of the round, without the files that are left out.
func (r *Round) usable(path string) (paths []string) {
	if slices.Contains(r.leftOut, path) || filepath.Base(path) == sourceFile {
		return nil
	}
	if !slices.ContainsFunc(r.leftOut, func(file string) bool { return strings.HasPrefix(file, path+string(filepath.Separator)) }) {
		return []string{path}
	}
	for _, child := range incidentdir.Files(path, "[^.]*") {
		paths = append(paths, r.usable(child)...)
	}
	return paths
}

// roundOfEarlier returns the number of the round that an entry of Earlier belongs to.
func (f *Folder) roundOfEarlier(paths []string) int {
	for i := range f.Rounds {
		r := &f.Rounds[i]
		if slices.Contains(r.kept, paths[0]) || slices.Equal(paths, r.Paths()) {
			return r.number
		}
	}
	return f.lastRound
}
