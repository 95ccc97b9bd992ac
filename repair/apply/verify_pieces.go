package apply

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"strings"

	"kafsck/repair"
	"kafsck/segment"
)

// composed are the checks of the files that were put together.
func (x *run) composed(ctx context.Context) (tasks []func() error) {
	for _, t := range x.l.files {
		if t.edit != nil && t.edit.Op == repair.Compose {
			tasks = append(tasks, func() error { return x.verifyComposed(ctx, t) })
		}
	}
	return tasks
}

// verifyComposed reads a composed file back: its pieces are the bytes of their sources, and
// where it is a log they begin and end where its batches do.
func (x *run) verifyComposed(ctx context.Context, t *target) error {
	f, err := openStaged(x.staged(t))
	if err != nil {
		return err
	}
	defer f.Close()
	hash := sha256.New()
	known := t.sum != "" // from the bytes as they were copied
	a, b := make([]byte, chunk), make([]byte, chunk)
	at := int64(0)
	bounds, stamper := map[int64]bool{}, newStamper(t.edit)
	if strings.HasSuffix(t.file, ".log") {
		if err := x.wholePieces(ctx, t); err != nil {
			return err
		}
	}
	for _, p := range t.edit.Pieces {
		bounds[at] = true
		r := x.l.roots[p.Root]
		src, err := r.fsys.Open(r.inside(p.File))
		if err != nil {
			return err
		}
		for done := int64(0); done < p.Length; {
			n := min(p.Length-done, chunk)
			err := readFull(f, a[:n], at)
			if err == nil {
				err = readFull(src, b[:n], p.Position+done)
			}
			if err == nil && stamper != nil {
				err = stamper.stamp(src, b[:n], p.Position+done)
			}
			if err == nil {
				err = ctx.Err()
			}
			if err != nil {
				src.Close()
				return err
			}
			if !bytes.Equal(a[:n], b[:n]) {
				src.Close()
				return x.fail(t.name(), "bytes %d to %d differ from the source, %s", at, at+n, p.File)
			}
			if !known {
				hash.Write(a[:n])
			}
			at += n
			done += n
		}
		src.Close()
	}
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if info.Size() != at {
		return x.fail(t.name(), "%d bytes instead of %d", info.Size(), at)
	}
	if t.size = at; !known {
		t.sum = hex.EncodeToString(hash.Sum(nil))
	}
	delete(bounds, 0)
	if !strings.HasSuffix(t.file, ".log") || len(bounds) == 0 {
		return nil // whether the last batch is whole, the check of the result tells
	}
	n := 0
	for f, err := range segment.Walk(f, at, segment.ScanOptions{}) {
		if err != nil {
			return err
		}
		if n++; n%1024 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		delete(bounds, f.Pos)
	}
	for pos := range bounds {
		return x.fail(t.name(), "a copied byte range begins at position %d, in the middle of a batch", pos)
	}
	return nil
}

// wholePieces fails for a piece that begins or ends inside a batch of the file that it is taken from: what
// lies in a record's value may look like a batch, and is none. Of a source that is one file of any kind
// (a disk image) there are no such bounds.
func (x *run) wholePieces(ctx context.Context, t *target) error {
	bounds := map[*repair.PlanInput]map[int64]bool{}
	for _, p := range t.edit.Pieces {
		r := x.l.roots[p.Root]
		in := r.inputs[p.File]
		if r.File || in == nil || p.Position == 0 && p.Length == in.Size {
			continue
		}
		if bounds[in] == nil {
			bounds[in] = map[int64]bool{}
		}
		bounds[in][p.Position], bounds[in][p.Position+p.Length] = true, true
	}
	for in, open := range bounds {
		last := int64(0)
		for at := range open {
			last = max(last, at)
		}
		err := x.walkInput(ctx, x.l.roots[in.Root], in, 0, func(f *segment.Frame) error {
			if f.Kind == segment.Embedded {
				return nil
			}
			delete(open, f.Pos)
			delete(open, f.End())
			if f.End() >= last {
				return io.EOF
			}
			return nil
		})
		if err != nil {
			return err
		}
		for pos := range open {
			return x.fail(t.name(), "a byte range copied from %s begins or ends at position %d, in the middle of a batch", in.File, pos)
		}
	}
	return nil
}
