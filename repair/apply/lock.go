package apply

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"kafsck/logdir"
)

// lockName is the file on which a broker holds a lock of its log directory. Since 3.8 a clean stop removes it.
const lockName = ".lock"

// hasLockMark reports whether a lock file holds the text that earlier kafsck releases wrote into it. It compares only
// the size, because opening and closing the file would release the lock.
func hasLockMark(name string) bool {
	info, err := os.Lstat(name)
	return err == nil && info.Size() == int64(len("kafsck repair in place\n"))
}

// gate keeps Kafka out of the log directories while they change. The lock on .lock protects them while this process
// lives. The stand-in for meta.properties and the folder logdir.UnfinishedRepair protect them until the repair is
// finished or undone.
type gate struct {
	sys      system
	journals []*journal // the journals of roots that are, or lie in, a log directory
	locks    map[string]func()
}

func (j *journal) lockPath() string { return filepath.Join(j.logDir(), lockName) }
func (j *journal) markerPath() string {
	return filepath.Join(j.logDir(), logdir.UnfinishedRepair+j.Plan)
}

// isShut reports whether some part of the gate is in place.
func (j *journal) isShut() bool {
	marked, _ := exists(j.markerPath())
	begun, _ := exists(j.standInPath())
	return marked || begun || j.metaIsAside()
}

// newGate takes the locks whose files exist. It changes nothing. The caller must release it, even after an error.
func newGate(sys system, list []*journal) (*gate, error) {
	g := &gate{sys: sys, locks: map[string]func(){}}
	for _, j := range list {
		info, err := os.Lstat(j.lockPath())
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return g, err
		}
		if info != nil {
			marked, _ := exists(j.markerPath())
			interruptedUnmarked := j.leavesNoMarker && j.State != stateDone && info.Size() == 0
			interrupted := marked || interruptedUnmarked
			j.ownsLock = hasLockMark(j.lockPath()) || (interrupted && !j.HadLock)
			if err := g.lock(j); err != nil {
				return g, err
			}
		}
		isLogDir, _ := exists(j.metaPath())
		isLonePartition := j.Partition && !isLogDir && info == nil
		if !isLonePartition || j.isShut() {
			g.journals = append(g.journals, j)
		}
	}
	return g, nil
}

func (g *gate) lock(j *journal) error {
	if g.locks[j.lockPath()] != nil {
		return nil
	}
	release, err := lockFile(j.lockPath())
	if err == nil {
		g.locks[j.lockPath()] = release
	}
	return err
}

// shut places the stand-in, the marker folder, and then .lock if it is missing. While the marker exists, a .lock that the
// journal does not list therefore belongs to the repair.
func (g *gate) shut() error {
	for _, j := range g.journals {
		if err := j.placeStandIn(g.sys); err != nil {
			return err
		}
		if err := makeInherited(g.sys, j.markerPath()); err != nil {
			return err
		}
		if err := g.sys.SyncDir(j.logDir()); err != nil {
			return err
		}
		if g.locks[j.lockPath()] != nil {
			continue
		}
		if err := createEmpty(g.sys, j.lockPath()); err != nil {
			return err
		}
		j.ownsLock = true
		if err := errors.Join(inherit(g.sys, j.lockPath(), false), g.lock(j)); err != nil {
			return err
		}
	}
	return nil
}

// open lets brokers in again.
func (g *gate) open() error {
	for _, j := range g.journals {
		if j.ownsLock {
			if err := removeIfPresent(g.sys, j.lockPath()); err != nil {
				return err
			}
		}
		if err := removeIfPresent(g.sys, j.markerPath()); err != nil {
			return err
		}
		if err := j.restoreMeta(g.sys); err != nil {
			return err
		}
		if err := g.sys.SyncDir(j.logDir()); err != nil {
			return err
		}
	}
	return nil
}

func (g *gate) release() {
	for _, release := range g.locks {
		release()
	}
}

// direction describes the transition of the roots to the repaired state or back to the original one.
type direction struct {
	during, after state
	reserves      []string // the reserve files to remove first
	step          func(*journal, system) error
}

var (
	forward  = direction{stateMove, stateDone, []string{forwardReserve}, (*journal).forward}
	backward = direction{stateUndo, stateGone, []string{forwardReserve, undoReserve}, (*journal).backward}
	// unbegun only opens the gate of a repair that has moved nothing.
	unbegun = direction{after: stateReady}
)

// follow carries out the journals from wherever an earlier run stopped, unless check fails. began reports whether
// anything may have changed.
func (d direction) follow(sys system, list []*journal, check func() error) (began bool, err error) {
	g, err := newGate(sys, list)
	defer g.release()
	if err == nil {
		err = check()
	}
	if err != nil {
		return false, err
	}
	open := slices.DeleteFunc(slices.Clone(list), func(j *journal) bool { return j.State == d.after })
	each := func(f func(*journal) error) {
		for i := 0; i < len(open) && err == nil; i++ {
			err = f(open[i])
		}
	}
	for _, name := range d.reserves {
		each(func(j *journal) error { return removeIfPresent(sys, j.dir.file(name)) })
	}
	if err != nil {
		return false, err
	}
	if len(open) > 0 { // first, so that a node that starts in between finds a directory that needs no further step
		err = g.shut()
	}
	each(func(j *journal) error { return j.enter(sys, d.during) })
	each(func(j *journal) error { return d.step(j, sys) })
	each(func(j *journal) error { return j.enter(sys, d.after) })
	if err == nil {
		err = g.open()
	}
	return true, err
}
