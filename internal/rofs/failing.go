package rofs

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"kafsck/internal/lists"
	"kafsck/internal/spans"
)

// MaxBadSectors is how many bad sectors a run tries. Each can take a disk many seconds of retries, which
// make the damage worse.
const MaxBadSectors = 32

// ErrFailingDisk is the error of every read from a file with bad sectors once a run has met more than
// MaxBadSectors.
var ErrFailingDisk = errors.New("too many sectors cannot be read")

// BadFile is a file on disk in which a run has met bad sectors.
type BadFile struct {
	Path string // of the operating system
	BadSectors
}

// badDisks remembers bad sectors. All trees share it, because a run opens a directory more than once.
type badDisks struct {
	sectors atomic.Int32 // lets a run without any skip the lock
	mu      sync.Mutex
	files   map[string][]Range // by path; a stored slice is never changed
	stop    func(cause error)
}

var disks badDisks

// WatchDisks begins a run, and forgets the bad sectors of earlier ones. stop is called when going on would do harm:
// with ErrFailingDisk, or with syscall.EMFILE, after which intact files would be taken for unreadable.
func WatchDisks(stop func(cause error)) {
	disks.mu.Lock()
	defer disks.mu.Unlock()
	disks.sectors.Store(0)
	disks.files, disks.stop = nil, stop
}

var diskFault atomic.Pointer[func(path string, pos, length int64) error]

// FaultOnDisk calls f before every attempt to read a file on disk, until undo is called. If f returns an error,
// the attempt fails with it. Unlike rofstest.Fault it acts below the handling of bad sectors, and in every tree.
func FaultOnDisk(f func(path string, pos, length int64) error) (undo func()) {
	diskFault.Store(&f)
	return func() {
		diskFault.Store(nil)
		WatchDisks(nil)
	}
}

// BadFiles lists the files in which the run has met bad sectors, sorted by path.
func BadFiles() (list []BadFile) {
	disks.mu.Lock()
	defer disks.mu.Unlock()
	for _, path := range lists.SortedKeys(disks.files) {
		list = append(list, BadFile{path, BadSectors{disks.files[path]}})
	}
	return list
}

// lookUp returns the known bad ranges of a file.
func (d *badDisks) lookUp(o *osFile) ([]Range, error) {
	if d.sectors.Load() == 0 {
		return nil, nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	bad := d.files[o.path()]
	if bad != nil && d.sectors.Load() > MaxBadSectors {
		return nil, ErrFailingDisk
	}
	return bad, nil
}

// markBad records the sector at a position. It returns false if the file has no bytes there.
func (d *badDisks) markBad(o *osFile, pos int64) bool {
	info, err := o.f.Stat()
	if err != nil || pos >= info.Size() {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	known, sector := d.files[o.path()], Range{pos, min(pos+sectorBytes, info.Size())}
	if spans.Contains(known, sector.From, sector.To) {
		return true
	}
	if d.files == nil {
		d.files = map[string][]Range{}
	}
	d.files[o.path()] = spans.Insert(slices.Clone(known), sector)
	if d.sectors.Add(1) > MaxBadSectors && d.stop != nil {
		d.stop(ErrFailingDisk)
	}
	return true
}

// checkOpen stops the run if an operation failed for lack of file descriptors.
func (d *badDisks) checkOpen(err error) {
	if !errors.Is(err, syscall.EMFILE) {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.stop != nil {
		d.stop(syscall.EMFILE)
	}
}
