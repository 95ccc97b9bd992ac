package apply

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"

	"kafsck/internal/rofs"
	"kafsck/repair/plan"
)

// splice replaces Old bytes at a position of a segment by New ones. It either reaches the end of the file, or keeps
// the file's size. The backup has only these bytes, in both versions, so a splice can be repeated or reverted from
// wherever it was interrupted.
type splice struct {
	At  int64 `json:"at"`
	Old int64 `json:"old"`
	New int64 `json:"new"`

	oldSum    string
	oldStored int64 // how many of the old bytes occupy disk space
}

// spliceOf returns the splice that turns the original of a .log into t, with the pieces of its new bytes. It returns
// nil if there is no original.
func spliceOf(t *target) (*splice, []plan.Piece) {
	in := t.root.inputs[t.file]
	recomposesSegment := in != nil && t.edit.Op == plan.Compose && path.Ext(t.file) == ".log"
	if !recomposesSegment || t.edit.Stamp != nil {
		return nil, nil
	}
	pieces, from, to := t.edit.Pieces, int64(0), t.size
	liesAt := func(p plan.Piece, position int64) bool {
		return p.Root == in.Root && p.File == in.File && p.Position == position
	}
	for len(pieces) > 0 && liesAt(pieces[0], from) {
		from, pieces = from+pieces[0].Length, pieces[1:]
	}
	for n := len(pieces) - 1; n >= 0 && t.size == in.Size && liesAt(pieces[n], to-pieces[n].Length); n-- {
		to, pieces = pieces[n].Position, pieces[:n]
	}
	return &splice{At: from, Old: in.Size - from - (t.size - to), New: to - from}, pieces
}

// maySplice reports whether the original may be written, as far as that is known yet. A new file avoids bad sectors.
func (t *target) maySplice() bool {
	ok := true
	if info := t.root.infos[t.file]; info != nil {
		_, ok = mayOverwrite(info)
	}
	return ok && t.root.inputs[t.file].Unreadable == nil
}

// stageSplice saves the bytes that a splice removes and adds. It does nothing and returns false if the file should be
// replaced instead, either because that needs less space or because the original must not or cannot be written.
func (x *run) stageSplice(ctx context.Context, t *target) (bool, error) {
	s, pieces := spliceOf(t)
	if s == nil || !t.maySplice() {
		return false, nil
	}
	info := t.root.infos[t.file]
	if allocated, _ := mayOverwrite(info); min(s.Old, max(allocated-s.At, 0))+s.New >= t.size {
		return false, nil
	}
	saved := t.root.backup.path(cutFolder, s.savedName(t.file))
	var err error
	s.oldSum, s.oldStored, err = x.writePieces(ctx, saved, []plan.Piece{{Root: t.root.index, File: t.file, Position: s.At, Length: s.Old}}, nil, info)
	if failed, ok := errors.AsType[*fs.PathError](err); ok && failed.Op == "read" {
		return false, x.sys.Remove(saved) // a bad sector: a new file avoids it, and the original is kept as it is
	}
	if err == nil {
		t.sum, _, err = x.writePieces(ctx, x.staged(t), pieces, nil, info)
	}
	t.splice = s
	x.count(&x.done.Files.Composed)
	return true, err
}

// savedName is the name of the old bytes in the backup.
func (s *splice) savedName(file string) string { return rangeName(file, s.At, s.At+s.Old) }

// overwrite puts the content of the file source at a position of a segment, which then has the given size. The segment
// gets the time of source, which is that of the original.
func overwrite(sys system, segment, source string, at, size int64) error {
	src, err := os.Open(source)
	if err != nil {
		return err
	}
	defer src.Close()
	info, err := src.Stat()
	if err != nil {
		return err
	}
	f, err := sys.OpenExisting(segment)
	if err != nil {
		return err
	}
	if at+info.Size() < size {
		_, err = io.Copy(io.NewOffsetWriter(f, at), src)
	} else if err = f.Truncate(at); err == nil {
		w := &sparseWriter{file: f, at: at}
		if _, err = io.Copy(w, src); err == nil {
			err = w.finish()
		}
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err := sys.CopyAttributes(segment, info); err != nil {
		return err
	}
	return sys.SyncFile(segment)
}

// splicedFile is a segment as a splice will leave it.
type splicedFile struct {
	original, added rofs.File
	target          *target
}

func (f splicedFile) ReadAt(p []byte, at int64) (n int, err error) {
	s, size := f.target.splice, f.target.size
	for n < len(p) {
		source, position, end := f.original, at, size
		switch {
		case at >= size:
			return n, io.EOF
		case at < s.At:
			end = s.At
		case at < s.At+s.New:
			source, position, end = f.added, at-s.At, s.At+s.New
		}
		part := p[n:][:min(int64(len(p)-n), end-at)]
		if err := readFull(source, part, position); err != nil {
			return n, err
		}
		n, at = n+len(part), at+int64(len(part))
	}
	return n, nil
}

func (f splicedFile) Stat() (fs.FileInfo, error) { return f.target.splicedInfo(), nil }
func (f splicedFile) Close() error               { return errors.Join(f.original.Close(), f.added.Close()) }

func (t *target) splicedInfo() fs.FileInfo { return resized{t.root.infos[t.file], t.size} }

type resized struct {
	fs.FileInfo
	size int64
}

func (r resized) Size() int64 { return r.size }
