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
	// minuteBytes limits the copies of the last minutes after a clean stop.
	minuteBytes = 256 << 20
	unlimited   = math.MaxInt64 / 4
)

var (
	errNoRoom      = errors.New("the size limit was reached")
	errOverDefault = errors.New("the default of --max-size was reached")
	errOverMinute  = errors.New("the size limit after a clean stop was reached")
)

// room is what the new files of a run may still take. They leave half of each limit to later starts.
type room struct {
	mu           sync.Mutex
	given        int64 // of --max-size
	byFileSystem map[uint64]int64
	// byDefault is what remains of the default for copies, and cloned is what it has not been charged for.
	byDefault, cloned int64
	// forMinutes is what remains of minuteBytes.
	forMinutes int64
	// earlier has the size of the earlier files on each file system, and allEarlier their sum.
	earlier    map[uint64]int64
	allEarlier int64
}

func newRoom(folders []*folder, maxBytes *int64) *room {
	r := &room{given: unlimited, byDefault: defaultBytes / 2, forMinutes: minuteBytes, byFileSystem: map[uint64]int64{}}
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
	r.earlier = used
	r.allEarlier = total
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
	return max(min(r.space(fileSystem, p), r.leftByDefault(p, clones)), 0)
}

// space returns what the free space and --max-size allow a pass. Healthy restarts together stop at half of each, so that
// files which nobody removes leave room for an incident.
func (r *room) space(fileSystem uint64, p pass) int64 {
	if p.lastMinute {
		return min(r.given-r.allEarlier/2, r.byFileSystem[fileSystem]-r.earlier[fileSystem]/2)
	}
	return min(r.given, r.byFileSystem[fileSystem])
}

// isLimitedByFreeSpace reports whether a larger --max-size would give no more room.
func (r *room) isLimitedByFreeSpace(fileSystem uint64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.byFileSystem[fileSystem] <= r.given
}

func (r *room) leftByDefault(p pass, clones bool) int64 {
	switch {
	case p.asMuchAsFits:
		return r.byDefault - r.cloned
	case clones || p.risk == writtenAlone:
		return unlimited
	case p.lastMinute:
		return min(r.byDefault, r.forMinutes)
	}
	return r.byDefault
}

// take takes space in a file, which counts the same whether it is copied or cloned.
func (r *room) take(fileSystem uint64, p pass, bytes int64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if bytes > r.space(fileSystem, p) {
		return errNoRoom
	}
	r.given -= bytes
	r.byFileSystem[fileSystem] -= bytes
	return nil
}

// release gives back the space of an earlier file. A run may take half of it.
func (r *room) release(fileSystem uint64, bytes int64) {
	r.given += bytes / 2
	r.byFileSystem[fileSystem] += bytes / 2
}

// charge counts bytes against the default limit. A negative number gives them back.
func (r *room) charge(p pass, bytes int64, cloned bool) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	isOver := bytes > max(r.leftByDefault(p, cloned), 0)
	switch {
	case isOver && p.lastMinute:
		return errOverMinute
	case isOver:
		return errOverDefault
	case p.risk == writtenAlone:
	case cloned:
		r.cloned += bytes
	case p.lastMinute:
		r.forMinutes -= bytes
		r.byDefault -= bytes
	default:
		r.byDefault -= bytes
	}
	return nil
}
