package apply

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/format/bundle"
	"kafsck/internal/rofs"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// openRoots opens the directories that the plan depends on. It refuses if a broker runs on one, or if a file has
// changed since the plan was made.
func (x *run) openRoots(ctx context.Context) error {
	for _, r := range x.l.roots {
		if !x.needed(r) || r.New {
			continue
		}
		if err := x.openRoot(r); err != nil {
			return err
		}
		if err := x.listed(r); err != nil {
			return err
		}
	}
	if err := x.checkHashes(ctx); err != nil {
		return err
	}
	for _, r := range x.l.roots {
		if err := x.sameIdentity(r); err != nil {
			return err
		}
	}
	return nil
}

func (x *run) openRoot(r *root) error {
	if r.fsys != nil {
		return nil // the data of a patch, or the batches of a leader
	}
	host, err := realPath(r.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return absent(r)
	}
	if err != nil {
		return err
	}
	if r.File {
		host, r.base = filepath.Dir(host), filepath.Base(host)
	}
	open := x.open
	r.host = host
	if r.Bundle {
		open = openBundle
	}
	r.fsys, err = open(host)
	if err != nil {
		return err
	}
	if !r.Bundle {
		r.fsys = rofs.ZeroFilled(r.fsys, r.readsAsZeros)
	}
	x.closers = append(x.closers, r.fsys)
	if r.File || r.Bundle {
		return nil
	}
	return refuseLive(r)
}

// realPath returns the absolute path without symbolic links.
func realPath(name string) (string, error) {
	abs, err := filepath.Abs(name)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(abs)
}

func absent(r *root) error {
	return refused("%s does not exist. If you moved it, update its path under \"roots\" in the plan; nothing was written", r.Path)
}

// checkHashes compares the inputs with the hashes in the plan. A file that will be copied in full is checked during the
// copy instead.
func (x *run) checkHashes(ctx context.Context) error {
	copied := map[*plan.PlanInput]bool{}
	for _, t := range x.l.files {
		if !x.inPlace && x.opt.Out != "" {
			copied[x.l.copyOf(t)] = true
		}
	}
	var tasks []func() error
	for i := range x.l.plan.Inputs {
		in := &x.l.plan.Inputs[i]
		r, want, from := x.l.roots[in.Root], in.SHA256, int64(0)
		if in.TailSHA256 != "" {
			want, from = in.TailSHA256, in.Size-plan.TailBytes
		}
		isHashedByCopy := from == 0 && copied[in]
		if r.fsys == nil || want == plan.NotHashed || isHashedByCopy {
			continue
		}
		tasks = append(tasks, func() error {
			got, err := x.sumOfInput(ctx, in, from)
			switch {
			case err != nil || got == want:
				return err
			case r.File && x.opt.patchData != nil:
				return refused("%s is not an intact patch: its data are damaged. Copy it again; nothing was changed", r.Path)
			}
			return changed(r, in.File, "its SHA-256 differs")
		})
	}
	return parallel(tasks)
}

// needed reports whether the inputs of a root must be unchanged. A root that is neither written nor copied from cannot
// affect the result, so it is needed only if the plan marks it as a source.
func (x *run) needed(r *root) bool { return r.used || (r.Source && len(r.inputs) > 0) }

// Locked wraps the *Refused for a log directory on which a broker is running.
type Locked struct{ error }

func (l Locked) Unwrap() error { return l.error }

// refuseLive refuses if a broker holds the lock of the log directory.
func refuseLive(r *root) error {
	dir, err := rofs.Dir(logDirOf(r.host, r.Partition))
	if err != nil {
		return err
	}
	defer rofs.Close(dir)
	if _, held := (&logdir.LogDir{FS: dir, Root: "."}).LockHolder(); held {
		return Locked{refused("a running broker has locked the log directory of %s; stop the broker, or work on a copy; nothing was written", r.Path)}
	}
	return nil
}

// listed compares the file names, sizes and times in a root with the plan, and with those that an earlier call saw.
func (x *run) listed(r *root) error {
	before := r.infos
	r.infos, r.folders, r.others = map[string]fs.FileInfo{}, nil, map[string]bool{}
	w := &walk{x, r, maxUnlisted, dependsOnAllPartitions(x.l.plan, r.index), map[string]fs.DirEntry{}}
	if r.written {
		if err := w.folder(".", r.prefix()); err != nil {
			return err
		}
		slices.Sort(r.folders)
	}
	for _, name := range r.names {
		in := r.inputs[name]
		info, err := w.lstat(name)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return changed(r, name, "it is gone")
		case err != nil && isLink(r.hostOf(path.Dir(name))):
			return refused("%s is a symbolic link, and a repair does not follow it. Put the directory itself there; nothing was written", path.Join(r.Path, path.Dir(name)))
		case err != nil:
			return err
		case !info.Mode().IsRegular():
			return changed(r, name, "it is not a regular file")
		case info.Size() != in.Size:
			return changed(r, name, fmt.Sprintf("it has %d bytes instead of %d", info.Size(), in.Size))
		case in.ModifiedUs != 0 && info.ModTime().UnixMicro() != in.ModifiedUs, before != nil && !info.ModTime().Equal(before[name].ModTime()):
			return changed(r, name, "it has another modification time")
		}
		r.infos[name] = info
	}
	return nil
}

// prefix returns the plan's name for the root itself, which is the directory name for a partition directory and "."
// otherwise.
func (r *root) prefix() string {
	if !r.Partition || len(r.names) == 0 {
		return "."
	}
	dir, _, _ := strings.Cut(r.names[0], "/")
	return dir
}

// maxUnlisted bounds the folders without any input, because a root can be edited to a path as wide as "/".
const maxUnlisted = 1000

// walk looks for files that the plan does not list, and notes the folders. A broker knows a partition by its folder, so
// empty ones count too.
type walk struct {
	*run
	root     *root
	unlisted int                    // how many more folders without inputs are accepted
	complete bool                   // even a patch must list every partition
	files    map[string]fs.DirEntry // the inputs that it has come across
}

// lstat describes an input. The listing of its folder has already asked the system for that.
func (w *walk) lstat(name string) (fs.FileInfo, error) {
	if e := w.files[name]; e != nil {
		return e.Info()
	}
	return w.root.fsys.Lstat(w.root.inside(name))
}

// folder walks dir, whose name in the plan is name.
func (w *walk) folder(dir, name string) (err error) {
	r := w.root
	r.infos[name], err = r.fsys.Lstat(dir)
	if err != nil {
		return err
	}
	if name != "." {
		r.folders = append(r.folders, name)
	}
	entries, err := r.fsys.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		child := path.Join(name, e.Name())
		listed := w.l.anyAt(r, child)
		isAtTopOfPatch := name == "." && w.l.plan.Patch != nil
		switch {
		case listed && !e.IsDir():
			w.files[child] = e
		case logdir.IsRepairFile(child):
		case w.inPlace && !e.IsDir() && bundle.IsPrestartFile(child): // the ends of the logs are kept between the plan and its run
		case !listed && isAtTopOfPatch && w.isBesidePatch(e):
			r.others[child] = true
		case e.IsDir():
			if !listed {
				w.unlisted--
			}
			if w.unlisted < 0 {
				return changed(r, child, "it is new, and has too many subfolders to check")
			}
			if err := w.folder(path.Join(dir, e.Name()), child); err != nil {
				return err
			}
		case w.isInPlaceOfCheckpoint(child):
		case !e.Type().IsRegular():
			return refused("%s is a symbolic link or a special file, which a repair cannot copy. Copy the directory so that it has only regular files (cp -aL follows links), "+
				"and plan again; nothing was written", path.Join(r.Path, dir, e.Name()))
		case child != lockName || !hasLockMark(r.hostOf(child)):
			return changed(r, child, "it is new"+words.If(w.l.plan.Patch != nil, ", or the copy lacked it", ""))
		}
	}
	return nil
}

// changed returns the refusal for an input that has changed since the plan was made.
func changed(r *root, name, how string) error {
	return refused("%s has changed since the plan was made: %s. Make a new plan; nothing was written", path.Join(filepath.ToSlash(r.Path), r.inside(name)), how)
}

// stillListed compares the file listings with the plan again at the end of the run.
func (x *run) stillListed() error {
	for _, r := range x.l.roots {
		if x.needed(r) && !r.New {
			if err := x.listed(r); err != nil {
				return err
			}
		}
	}
	return nil
}

func (x *run) open(host string) (rofs.FS, error) {
	if x.opt.open != nil {
		return x.opt.open(host)
	}
	return rofs.Dir(host)
}

// hostOf returns the path of an input on this machine.
func (r *root) hostOf(file string) string {
	return filepath.Join(r.host, filepath.FromSlash(r.inside(file)))
}

func exists(path string) (bool, error) {
	_, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// isBesidePatch reports whether an unlisted entry of the log directory is irrelevant to the patch, whatever it
// contains.
func (w *walk) isBesidePatch(e fs.DirEntry) bool {
	switch {
	case w.l.used.Touches(w.root.index, e.Name()):
		return false
	case e.Name() == cleanMarker: // the planner removes or empties it if a log changes
		return !slices.ContainsFunc(w.l.logs(w.root), (*logOf).changed)
	}
	return !e.IsDir() || !w.complete
}

func isLink(path string) bool {
	_, err := os.Readlink(path)
	return err == nil
}
