package apply

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// placeNewRoots lets a repair in place create directories. Each new root becomes an empty directory at its Place,
// and is then repaired like any other root. The returned function removes the directories that are still empty.
func (x *run) placeNewRoots() (removeUnused func(), err error) {
	var made []string
	removeUnused = func() {
		for _, dir := range made {
			if entries, err := os.ReadDir(dir); err == nil && len(entries) == 0 {
				_ = x.sys.Remove(dir) // an empty directory that stays does no harm, and the next run uses it
			}
		}
	}
	for _, r := range x.l.roots {
		if !r.New {
			continue
		}
		if r.Place == "" {
			return removeUnused, refused("this plan creates a new directory, so it cannot be applied in place; use --out; nothing was written")
		}
		r.Path, r.New = r.Place, false
		switch err := x.sys.Mkdir(filepath.FromSlash(r.Place)); {
		case err == nil:
			made = append(made, filepath.FromSlash(r.Place))
		case errors.Is(err, fs.ErrNotExist):
			return removeUnused, refused("%s cannot be created, because its folder does not exist. Update its \"place\" under \"roots\" in the plan; nothing was written", r.Place)
		case !errors.Is(err, fs.ErrExist): // an interrupted run may have created it; anything foreign in it is refused later
			return removeUnused, err
		}
	}
	return removeUnused, nil
}
