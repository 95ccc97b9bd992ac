package apply

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"kafsck/repair/plan"
)

// asOf returns the mode, owner and time for a file of the result. The owner may always write a file that the repair
// makes, because Kafka opens segments and indexes for writing.
func (x *run) asOf(t *target) fs.FileInfo {
	if t.from != "" {
		return t.root.infos[t.from]
	}
	model := x.modelOf(t)
	if model == nil {
		return nil
	}
	return inherited{model, model.Mode() | 0o600}
}

// modelOf returns the file whose attributes a written file takes: the one that it replaces, or else the newest one in
// its folder or a parent. Without any, it inherits from the root.
func (x *run) modelOf(t *target) fs.FileInfo {
	if info := t.root.infos[t.file]; info != nil && !info.IsDir() {
		return info
	}
	if t.root.New {
		return x.asNew(t)
	}
	for dir := parent(t.file); ; dir = parent(dir) {
		// The newest file in the folder shows which mode and owner the broker gives new files.
		if info := x.newestIn(t.root, dir); info != nil {
			return info
		}
		if dir == "." {
			return inheritedFrom(t.root.infos["."], false)
		}
	}
}

// asNew is modelOf for a file of a new root. It returns the newest input from which the file is composed, or else from
// which the logs beside it are.
func (x *run) asNew(t *target) fs.FileInfo {
	var best fs.FileInfo
	of := func(e *plan.Edit) {
		for _, p := range e.Pieces {
			if info := x.l.roots[p.Root].infos[p.File]; info != nil && (best == nil || info.ModTime().After(best.ModTime())) {
				best = info
			}
		}
	}
	if t.edit.Op == plan.Compose && len(t.edit.Pieces) > 0 {
		of(t.edit)
		return best
	}
	key := fmt.Sprint(t.root.index, "/", parent(t.file))
	x.mu.Lock()
	defer x.mu.Unlock()
	if info, ok := x.asNewIn[key]; ok {
		return info
	}
	for _, o := range x.l.files {
		if o.root != t.root || o.edit.Op != plan.Compose {
			continue
		}
		if parent(o.file) == parent(t.file) || parent(t.file) == "." {
			of(o.edit)
		}
	}
	if x.asNewIn == nil {
		x.asNewIn = map[string]fs.FileInfo{}
	}
	x.asNewIn[key] = best
	return best
}

// setUpNewFolders gives the folders of a result that no input has the owner and mode of their neighbours. They would
// otherwise be as private as the output directory, and a broker could not use them once they are moved out of it.
func (x *run) setUpNewFolders() error {
	stage, err := os.Stat(x.stage)
	if err != nil {
		return err
	}
	models := map[string]fs.FileInfo{}
	for _, t := range x.l.files {
		for dir := parent(t.file); t.root.infos[dir] == nil; dir = parent(dir) {
			if at := filepath.Join(x.stage, filepath.FromSlash(t.root.Name), filepath.FromSlash(dir)); at != x.stage && models[at] == nil {
				models[at] = x.modelOfFolder(t, dir)
			}
			if dir == "." {
				break
			}
		}
	}
	for _, at := range slices.Sorted(maps.Keys(models)) {
		as := inherited{stage, fs.ModeDir | 0o755} // the mode that Kafka's folders usually have
		if model := inheritedFrom(models[at], true); model != nil {
			as = inherited{model, model.Mode() | 0o700}
		}
		if err := x.sys.CopyAttributes(at, as); err != nil {
			return err
		}
	}
	return nil
}

// modelOfFolder returns the folder whose attributes a new folder above a file takes, or nil if that file shows none. It
// is the root, or in a new root the counterpart among the inputs from which the file is composed.
func (x *run) modelOfFolder(t *target, dir string) fs.FileInfo {
	if !t.root.New {
		return t.root.infos[t.root.prefix()]
	}
	if len(t.edit.Pieces) == 0 {
		return nil
	}
	piece := t.edit.Pieces[0]
	from := x.l.roots[piece.Root]
	if from.File {
		return nil
	}
	if dir != "." {
		dir = from.inside(parent(piece.File))
	}
	info, err := from.fsys.Lstat(dir)
	if err != nil {
		return nil
	}
	return info
}

// newestIn caches newest, because it is called on the log directory for every file of a new partition directory.
func (x *run) newestIn(r *root, dir string) fs.FileInfo {
	x.mu.Lock()
	defer x.mu.Unlock()
	info, known := r.newest[dir]
	if !known {
		info = newest(r, dir)
		r.newest[dir] = info
	}
	return info
}

// newest is the file of a folder that was written last. It passes over Kafka's read-only snapshots, and over what root
// has left in another user's folder.
func newest(r *root, dir string) fs.FileInfo {
	var best fs.FileInfo
	names := r.names
	if dir != "." {
		names = r.inputsBelow(dir)
	}
	for _, name := range names {
		info := r.infos[name]
		if parent(name) != dir || info == nil {
			continue
		}
		typical := info.Mode()&0o200 != 0 && (!belongsToRoot(info) || belongsToRoot(r.infos[dir]))
		if typical && (best == nil || info.ModTime().After(best.ModTime())) {
			best = info
		}
	}
	return best
}

// inherited describes a new file or folder with the attributes of its parent folder.
type inherited struct {
	fs.FileInfo
	mode fs.FileMode
}

func (i inherited) Mode() fs.FileMode { return i.mode }
func (i inherited) IsDir() bool       { return i.mode.IsDir() }

// inheritedFrom returns the owner and mode for a new file or folder inside around. It returns nil if around is nil.
func inheritedFrom(around fs.FileInfo, isDir bool) fs.FileInfo {
	if around == nil {
		return nil
	}
	mode := around.Mode()
	if mode&fs.ModeSticky != 0 { // a folder for all users, such as /tmp
		mode &^= fs.ModeSticky | 0o022
	}
	if !isDir {
		mode &= 0o666
	}
	return inherited{around, mode}
}

// makeInherited makes a folder, unless it exists, and gives it the owner and mode of the folder around it.
func makeInherited(sys system, dir string) error {
	if err := sys.Mkdir(dir); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return inherit(sys, dir, true)
}

func inherit(sys system, path string, isDir bool) error {
	around, err := os.Stat(filepath.Dir(path))
	if err != nil {
		return err
	}
	return sys.CopyAttributes(path, inheritedFrom(around, isDir))
}

// protect gives the folder of a backup the owner of its log directory, and only the permissions that this directory and
// the folders of all originals grant.
func (x *run) protect(r *root, j *journal) error {
	info, err := os.Stat(j.logDir())
	if err != nil || r.backup.flat() {
		return err
	}
	mode := info.Mode()
	for _, d := range x.l.drops {
		if folder := d.root.infos[parent(d.file)]; d.root == r && folder != nil {
			mode &= folder.Mode() | ^fs.FileMode(0o077)
		}
	}
	return x.setAccess(string(r.backup), j.logDir(), inherited{info, mode})
}

func (x *run) setAccess(path, place string, as fs.FileInfo) error {
	return errors.Join(x.sys.CopyAccess(path, place, as.IsDir()), x.sys.CopyAttributes(path, as))
}
