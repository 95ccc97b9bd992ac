package apply

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// A run locks the directories that it writes, from before its first check until it ends:
//
//	into a new directory   the stage .OUT.kafsck-ID
//	in place, undo         the log directory of each root
//
// The operating system releases the locks however the process ends, so that another run can continue.

// errNoLocks is returned by holdFolder if the file system cannot lock folders.
var errNoLocks = errors.New("this file system cannot lock folders")

// holdDirs locks the folders against other runs. If it cannot lock all of them, it locks none.
func holdDirs(dirs []string) (release func(), err error) {
	var held []func()
	release = func() {
		for _, f := range held {
			f()
		}
	}
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(dirs))) {
		one, busy, err := holdFolder(dir)
		switch {
		case busy:
			err = refused("another kafsck is working in %s; wait for it or stop it; nothing was changed", dir)
		case errors.Is(err, errNoLocks):
			err = refused("%v, which a repair in place requires. Repair into a new directory with --out instead; nothing was changed", err)
		case errors.Is(err, fs.ErrNotExist):
			err = refused("%s does not exist; nothing was changed", dir)
		}
		if err != nil {
			release()
			return nil, err
		}
		held = append(held, one)
	}
	return release, nil
}

// logDirOf returns the folder to lock for a root. For a partition directory, that is the enclosing log directory, which
// may be a root of another plan.
func logDirOf(root string, partition bool) string {
	if partition {
		return filepath.Dir(root)
	}
	return root
}

// holdStage creates the staging folder, or reuses that of an interrupted run, and locks it against other runs. found
// reports whether an interrupted run has left files in it.
func (x *run) holdStage(out string, keepOut []string) (release func(), found bool, err error) {
	for range 100 { // retry if another run started or ended between two checks
		if err := MayCreate(out, keepOut); err != nil {
			return nil, false, err
		}
		there, err := exists(x.stage)
		if err != nil {
			return nil, false, err
		}
		if !there {
			if x.opt.Resume {
				if err := x.nothingElse(out); err != nil {
					return nil, false, err
				}
			}
			if err := x.sys.Mkdir(x.stage); errors.Is(err, fs.ErrExist) {
				continue
			} else if err != nil {
				return nil, false, err
			}
		}
		release, busy, err := holdFolder(x.stage)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			continue
		case busy:
			return nil, false, refused("another kafsck is working in %s; wait for it or stop it; nothing was written", x.stage)
		case errors.Is(err, errNoLocks):
			if there && x.opt.Resume {
				x.note("%v; make sure that no other kafsck uses the same --out", err)
			}
			release = func() {}
		case err != nil:
			return nil, false, err
		}
		// Only the content shows an interrupted run. An empty folder may come from another run that has not locked it
		// yet, and refusing it would stop both.
		entries, err := os.ReadDir(x.stage)
		if err != nil {
			release()
			return nil, false, err
		}
		found := len(entries) > 0
		if found && !x.opt.Resume {
			release()
			return nil, false, refused("an interrupted run left %s. Continue it with --resume, or remove it first; nothing was written", x.stage)
		}
		// Another run may have renamed its staging folder to OUT just before a new one was created.
		if ended, err := exists(out); err == nil && ended && !found {
			err := x.sys.Remove(x.stage)
			release()
			return nil, false, errors.Join(refused("%s exists; nothing was written", x.opt.Out), err)
		}
		return release, found, nil
	}
	return nil, false, fmt.Errorf("%s keeps changing, because another kafsck uses the same --out", x.stage)
}
