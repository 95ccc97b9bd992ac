package apply

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"kafsck/repair/plan"
)

// stays reports whether a repair in place leaves the file as it is.
func (x *run) stays(t *target) bool { return x.inPlace && t.edit == nil }

// isCopied reports whether all bytes of a file come from inputs.
func (t *target) isCopied() bool { return t.from != "" || t.edit.Op == plan.Compose }

// pieces returns the bytes of the inputs that a copied file consists of.
func (t *target) pieces() []plan.Piece {
	if t.from != "" {
		return []plan.Piece{{Root: t.root.index, File: t.from, Length: t.size}}
	}
	return t.edit.Pieces
}

// copyOf returns the input of which a file is an unchanged and complete copy, or nil.
func (l *layout) copyOf(t *target) *plan.PlanInput {
	isStamped := t.edit != nil && t.edit.Stamp != nil
	if !t.isCopied() || len(t.pieces()) != 1 || isStamped {
		return nil
	}
	p := t.pieces()[0]
	if in := l.roots[p.Root].inputs[p.File]; p.Length == in.Size {
		return in
	}
	return nil
}

// copyAll makes the files whose bytes come from inputs, and those of lost+found, on all cores.
func (x *run) copyAll(ctx context.Context) error {
	var tasks []func() error
	add := func(at string, size int64, task func() error) error {
		tasks, x.total = append(tasks, task), x.total+size
		return makeParents(x.sys, at)
	}
	for _, t := range x.l.files {
		if x.stays(t) || !t.isCopied() {
			continue
		}
		if err := add(x.staged(t), t.size, func() error { return x.copyTarget(ctx, t) }); err != nil {
			return err
		}
	}
	for _, d := range x.l.drops {
		if x.inPlace {
			break // the originals themselves are kept
		}
		at := filepath.Join(x.stage, lostFound, filepath.FromSlash(d.kept()))
		err := add(at, d.to-d.from, func() (err error) {
			if d.whole && x.clone(d.root, d.file, at) == nil {
				d.sum, err = sumOf(ctx, at)
				return err
			}
			d.sum, _, err = x.writePieces(ctx, at, []plan.Piece{{Root: d.root.index, File: d.file, Position: d.from, Length: d.to - d.from}}, nil, d.root.infos[d.file])
			return err
		})
		if err != nil {
			return err
		}
	}
	x.progress(0)
	return parallel(tasks)
}

// copyTarget makes one file of the result, in the cheapest way that is safe.
func (x *run) copyTarget(ctx context.Context, t *target) error {
	if x.inPlace {
		if done, err := x.stageSplice(ctx, t); done || err != nil {
			return err
		}
	}
	in, at := x.l.copyOf(t), x.staged(t)
	var counter *int
	var err error
	if in != nil {
		if counter, err = x.share(ctx, t, in); err != nil {
			return err
		}
	}
	switch files := &x.done.Files; {
	case counter == nil:
		var stamp *plan.Stamp
		counter = &files.Composed
		if in != nil {
			counter = &files.Copied
		} else {
			stamp = t.edit.Stamp
		}
		t.sum, _, err = x.writePieces(ctx, at, t.pieces(), stamp, x.asOf(t))
	case x.inPlace && counter == &files.Linked: // the file is only renamed
	case counter != &files.Resumed:
		t.sum, err = sumOf(ctx, at)
		x.progress(t.size)
	}
	if err != nil {
		return err
	}
	hasBothHashes := in != nil && t.sum != "" && in.SHA256 != plan.NotHashed
	if hasBothHashes && t.sum != in.SHA256 {
		return changed(x.l.roots[in.Root], in.File, "its SHA-256 differs")
	}
	x.count(counter)
	return nil
}

// share copies an input without writing its bytes. It returns the counter for the method used, or nil if the bytes must
// be written.
func (x *run) share(ctx context.Context, t *target, in *plan.PlanInput) (counter *int, err error) {
	from, at, files := x.l.roots[in.Root], x.staged(t), &x.done.Files
	if complete, err := x.resume(ctx, t, in); complete || err != nil {
		return &files.Resumed, err
	}
	if !from.isDirectory() || in.Unreadable != nil {
		return nil, nil
	}
	movesByLink := x.inPlace && x.l.onlyMoves(t) && !endangersCopy(t, from.hostOf(in.File))
	sharesByLink := x.opt.Link && linkable(from, in.File) && (t.edit == nil || x.l.closed(t))
	if movesByLink || sharesByLink {
		if err := x.sys.Link(from.hostOf(in.File), at); !crossDevice(err) {
			return &files.Linked, err
		}
	}
	if err := x.clone(from, in.File, at); !errors.Is(err, errNoClone) {
		return &files.Cloned, err
	}
	return nil, nil
}

// onlyMoves reports whether a file is merely renamed within its root, so that a hard link can replace the copy. A small
// file is still copied, so that its hash is checked and an undo does not depend on its modification time.
func (l *layout) onlyMoves(t *target) bool {
	in := l.copyOf(t)
	return in != nil && in.Root == t.root.index && in.Size > block && l.target(t.root, in.File) == nil
}

// endangersCopy reports whether adopting the file source by a rename could let the broker change a saved copy of the
// old topic. cp -al makes such a copy with hard links, and a broker truncates even closed segments in place
// (LocalLog.truncateTo).
func endangersCopy(t *target, source string) bool {
	if t.action.Kind != plan.Adopt {
		return false // other repairs may move all logs of a broker, which has no room to copy them
	}
	info, err := os.Lstat(source) // not the listed info, which may count a link that an interrupted run had left
	if err != nil {
		return true
	}
	_, ok := mayOverwrite(info)
	return !ok
}

// resume reports whether an interrupted run left a complete copy of an input. It removes a copy that is incomplete or
// different.
func (x *run) resume(ctx context.Context, t *target, in *plan.PlanInput) (complete bool, err error) {
	at := x.staged(t)
	if there, err := exists(at); err != nil || !there {
		return false, err
	}
	t.sum, err = x.sumOfInput(ctx, in, 0)
	if err != nil {
		return false, err
	}
	if wrong, err := differs(ctx, at, in.Size, t.sum, time.Time{}); wrong == "" || err != nil {
		return err == nil, err
	}
	return false, x.sys.Remove(at)
}

// clone makes a copy that shares the blocks of an input. The error is errNoClone if the file system cannot.
func (x *run) clone(r *root, file, to string) error {
	if x.noClone.Load() || !r.isDirectory() {
		return errNoClone
	}
	if in := r.inputs[file]; in.Size == 0 || in.Unreadable != nil {
		return errNoClone
	}
	err := x.sys.Clone(r.hostOf(file), to)
	if errors.Is(err, errNoClone) {
		x.noClone.Store(true)
	}
	if err != nil {
		return err
	}
	return x.sys.CopyAttributes(to, r.infos[file])
}

// closed reports whether a .log of the result is not the last one of its folder, so that a broker never
// writes to it.
func (l *layout) closed(t *target) bool {
	i, _ := l.search(t.root, t.file)
	for _, o := range l.files[i+1:] {
		if o.root != t.root || parent(o.file) != parent(t.file) {
			return false
		}
		if strings.HasSuffix(o.file, ".log") {
			return true
		}
	}
	return false
}

// linkable reports whether a file may be hard-linked. Only a .log other than the last of its folder may be, because a
// broker appends to the last segment, writes its index files at startup, and rewrites all other files.
func linkable(r *root, file string) bool {
	if !strings.HasSuffix(file, ".log") {
		return false
	}
	for name := range r.inputs {
		if strings.HasSuffix(name, ".log") && parent(name) == parent(file) && name > file {
			return true
		}
	}
	return false
}

// crossDevice reports whether a hard link failed because none can be made there.
func crossDevice(err error) bool {
	return errors.Is(err, syscall.EXDEV) || errors.Is(err, syscall.EPERM) || errors.Is(err, errors.ErrUnsupported)
}
