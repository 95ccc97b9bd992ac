package prestart

import (
	"errors"
	"math"
	"sync"
)

const (
	// freeShare is the inverse of the part of the free space that the files may take.
	freeShare = 20
	// defaultBytes is the default of --max-size. It does not limit the first class of risk, nor clones, and earlier
	// files do not count against it.
	defaultBytes = 2 << 30
	unlimited    = math.MaxInt64 / 4
)

var (
	errNoRoom      = errors.New("the size limit was reached")
	errOverDefault = errors.New("the default of --max-size was reached")
)

// room is what the new files of a run may still take. They leave half of each limit to later starts.
type room struct {
	mu           sync.Mutex
	given        int64 // of --max-size
	byFileSystem map[uint64]int64
	// byDefault is what remains of the default for copies, and cloned is what it has not been charged for.
	byDefault, cloned int64
}

func newRoom(folders []*folder, maxBytes *int64) *room {
	r := &room{given: unlimited, byDefault: defaultBytes / 2, byFileSystem: map[uint64]int64{}}
	used := map[uint64]int64{}
	var total int64
	for _, f := range folders {
		for _, e := range f.earlier {
			used[f.fileSystem] += e.size
			total += e.size
		}
	}
	for _, f := range folders {
		bytes := ((f.free+used[f.fileSystem])/freeShare - used[f.fileSystem]) / 2
		if other, seen := r.byFileSystem[f.fileSystem]; !seen || bytes < other {
			r.byFileSystem[f.fileSystem] = bytes
		}
	}
	if maxBytes != nil {
		r.given = (*maxBytes - total) / 2
		r.byDefault = unlimited
	}
	return r
}

// left returns what a pass may add to a file system.
func (r *room) left(fileSystem uint64, p pass, clones bool) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return max(min(r.given, r.byFileSystem[fileSystem], r.leftByDefault(p, clones)), 0)
}

func (r *room) leftByDefault(p pass, clones bool) int64 {
	switch {
	case p.asMuchAsFits:
		return r.byDefault - r.cloned
	case clones || p.risk == writtenAlone:
		return unlimited
	}
	return r.byDefault
}

// take takes space in a file, which counts the same whether it is copied or cloned.
func (r *room) take(fileSystem uint64, bytes int64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if bytes > min(r.given, r.byFileSystem[fileSystem]) {
		return errNoRoom
	}
	r.given -= bytes
	r.byFileSystem[fileSystem] -= bytes
	return nil
}

// charge counts bytes against the default limit. A negative number gives them back.
func (r *room) charge(p pass, bytes int64, cloned bool) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case bytes > max(r.leftByDefault(p, cloned), 0):
		return errOverDefault
	case p.risk == writtenAlone:
	case cloned:
		r.cloned += bytes
	default:
		r.byDefault -= bytes
	}
	return nil
}
