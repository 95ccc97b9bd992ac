package apply

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// forward moves the originals aside, makes that durable, moves the new files in, and splices segments.
func (j *journal) forward(sys system) error {
	for _, dir := range j.Removed {
		if err := j.saveAttributes(sys, dir); err != nil {
			return err
		}
	}
	for i := range j.Moves {
		m := &j.Moves[i]
		if !m.Old {
			continue
		}
		at, old := j.inRoot(m.File), j.dir.path(oldFolder, m.File)
		if moved, err := exists(old); err != nil {
			return err
		} else if moved {
			continue
		}
		if err := makeParents(sys, old); err != nil { // a run with a version 1 journal did not create the parent folders
			return err
		}
		if err := sys.Rename(at, old); err != nil {
			return err
		}
	}
	if err := j.syncFolders(sys); err != nil {
		return err
	}
	for _, dir := range slices.Backward(j.Removed) { // deepest first: they are sorted
		if err := removeIfPresent(sys, j.inRoot(dir)); err != nil {
			return err
		}
	}
	for _, dir := range j.Made {
		if err := makeInherited(sys, j.inRoot(dir)); err != nil {
			return err
		}
	}
	for i := range j.Moves {
		m := &j.Moves[i]
		if !m.New {
			continue
		}
		at, fresh := j.inRoot(m.File), j.waiting(m.File)
		if waits, err := exists(fresh); err != nil {
			return err
		} else if !waits {
			continue
		}
		if taken, err := exists(at); err != nil {
			return err
		} else if taken {
			return refused("%s has reappeared after it was moved away, so another process is writing to this directory", at)
		}
		if err := sys.Rename(fresh, at); err != nil {
			return err
		}
	}
	for _, s := range j.Splices {
		if err := overwrite(sys, j.inRoot(s.File), j.waiting(s.File), s.At, s.newSize()); err != nil {
			return err
		}
	}
	return j.syncFolders(sys)
}

// saveAttributes records the mode and owner of a folder that is removed.
func (j *journal) saveAttributes(sys system, dir string) error {
	info, err := os.Lstat(j.inRoot(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if at := j.savedAttributes(dir); j.dir.flat() {
		err = createEmpty(sys, at)
	} else {
		err = makeParents(sys, filepath.Join(at, "x"))
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return sys.CopyAttributes(j.savedAttributes(dir), info)
}

// savedAttributes returns the path in the backup that has the mode and owner of a removed folder.
func (j *journal) savedAttributes(dir string) string {
	if j.dir.flat() {
		return j.dir.path(dirsFolder, dir)
	}
	return j.dir.path(oldFolder, dir)
}

// syncFolders makes the names of all moves durable.
func (j *journal) syncFolders(sys system) error {
	seen := map[string]bool{}
	for i := range j.Moves {
		for _, p := range []string{filepath.Join(j.Root, "x"), j.inRoot(j.Moves[i].File), j.dir.path(oldFolder, j.Moves[i].File), j.waiting(j.Moves[i].File)} {
			dir := filepath.Dir(p)
			if seen[dir] {
				continue
			}
			seen[dir] = true
			if there, err := exists(dir); err != nil {
				return err
			} else if !there {
				continue
			}
			if err := sys.SyncDir(dir); err != nil {
				return err
			}
		}
	}
	return nil
}

// backward puts the originals back.
func (j *journal) backward(sys system) error {
	for _, s := range j.Splices {
		if err := overwrite(sys, j.inRoot(s.File), j.dir.path(cutFolder, s.savedName(s.File)), s.At, s.OldSize); err != nil {
			return err
		}
	}
	for i := range j.Moves {
		m := &j.Moves[i]
		if !m.New {
			continue
		}
		at, fresh := j.inRoot(m.File), j.waiting(m.File)
		waits, err := exists(fresh)
		if err != nil {
			return err
		}
		if waits {
			continue
		}
		if err := sys.Rename(at, fresh); err != nil {
			return err
		}
	}
	if err := j.syncFolders(sys); err != nil {
		return err
	}
	for _, dir := range slices.Backward(j.Made) {
		if err := removeIfPresent(sys, j.inRoot(dir)); err != nil {
			return err
		}
	}
	for _, dir := range j.Removed {
		at := j.inRoot(dir)
		if err := makeParents(sys, filepath.Join(at, "x")); err != nil {
			return err
		}
		if info, err := os.Lstat(j.savedAttributes(dir)); err == nil {
			if err := sys.CopyAttributes(at, info); err != nil {
				return err
			}
		}
	}
	for i := range j.Moves {
		m := &j.Moves[i]
		at, old := j.inRoot(m.File), j.dir.path(oldFolder, m.File)
		aside, err := exists(old)
		if err != nil {
			return err
		}
		if !aside {
			continue
		}
		if taken, err := exists(at); err != nil {
			return err
		} else if taken {
			return refused("%s already exists, so another process is writing to this directory", at)
		}
		if err := sys.Rename(old, at); err != nil {
			return err
		}
	}
	return j.syncFolders(sys)
}
