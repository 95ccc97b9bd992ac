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
	for _, m := range j.Moves {
		if !m.Old {
			continue
		}
		if err := moveOut(sys, j.inRoot(m.File), j.original(m.File)); err != nil {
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
	for _, m := range j.Moves {
		if !m.New {
			continue
		}
		if err := moveIn(sys, j.waiting(m.File), j.inRoot(m.File)); err != nil {
			return err
		}
	}
	for _, s := range j.Splices {
		if err := overwrite(sys, j.inRoot(s.File), j.waiting(s.File), s.At, s.newSize()); err != nil {
			return err
		}
	}
	if err := j.syncFolders(sys); err != nil {
		return err
	}
	return j.offload(sys)
}

// moveOut moves a file into the backup, unless it is there already.
func moveOut(sys system, at, saved string) error {
	if moved, err := exists(saved); err != nil || moved {
		return err
	}
	if err := makeParents(sys, saved); err != nil { // a run with a version 1 journal did not create the parent folders
		return err
	}
	return sys.Rename(at, saved)
}

// moveIn moves a file out of the backup, if it is still there.
func moveIn(sys system, saved, at string) error {
	if waits, err := exists(saved); err != nil || !waits {
		return err
	}
	if taken, err := exists(at); err != nil {
		return err
	} else if taken {
		return refused("%s has reappeared after it was moved away, so another process is writing to this directory", at)
	}
	return sys.Rename(saved, at)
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
	for _, m := range j.Moves {
		for _, p := range []string{filepath.Join(j.Root, "x"), j.inRoot(m.File), j.dir.path(oldFolder, m.File), j.waiting(m.File)} {
			dir := filepath.Dir(p)
			if seen[dir] {
				continue
			}
			seen[dir] = true
			if err := sys.SyncDir(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}

// backward puts the originals back.
func (j *journal) backward(sys system) error {
	if err := j.reload(sys); err != nil {
		return err
	}
	for _, s := range j.Splices {
		if err := overwrite(sys, j.inRoot(s.File), j.dir.path(cutFolder, s.savedName(s.File)), s.At, s.OldSize); err != nil {
			return err
		}
	}
	for _, m := range j.Moves {
		if !m.New {
			continue
		}
		if err := moveOut(sys, j.inRoot(m.File), j.waiting(m.File)); err != nil {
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
	for _, m := range j.Moves {
		if err := moveIn(sys, j.dir.path(oldFolder, m.File), j.inRoot(m.File)); err != nil {
			return err
		}
	}
	return j.syncFolders(sys)
}
