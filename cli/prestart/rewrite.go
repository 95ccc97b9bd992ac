package prestart

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"kafsck/format/bundle"
	"kafsck/internal/outfile"
	"kafsck/logdir"
)

// rewriteShare is the inverse of the part of the free space that the new file may take while the old one exists.
const rewriteShare = 4

// rewrite replaces a file by one with only some of its bytes, which the extents of logs name. The old file is never
// written to, so that a kill leaves one of the two under its name.
func rewrite(ctx context.Context, path string, f *logdir.PrestartFile, logs []*bundle.LogEnd) error {
	if free, known := outfile.FreeSpace(filepath.Dir(path)); known && bytesOf(logs) > free/rewriteShare {
		return errors.New("there is too little free space")
	}
	old, err := os.Open(path)
	if err != nil {
		return err
	}
	defer old.Close()
	if !hasExtents(old, f.Ends.Logs) { // the nightly run and a start have overlapped
		return errors.New("another run has changed it")
	}
	out, err := createBeside(path, f.Owner)
	if err != nil {
		return err
	}
	defer out.Discard()
	w := &rewriter{old: old, out: bufio.NewWriterSize(out, bufferBytes), ends: *f.Ends}
	w.ends.Logs = nil
	w.write(bundle.PrestartHeader(f.Bundle.Writer, f.Bundle.StartedMs))
	for _, l := range logs {
		if err := w.copyLog(ctx, *l); err != nil {
			return err
		}
	}
	w.write(bundle.PrestartIndex(&w.ends, w.size))
	if err := cmp.Or(w.out.Flush(), ctx.Err()); err != nil {
		return err
	}
	if !hasExtents(out.File, w.ends.Logs) {
		return errors.New("the new file could not be read back")
	}
	return out.Replace(path)
}

// createBeside returns an unfinished file that the next run removes if this one is killed. Its name is random, so that
// no other run can put another unfinished file in its place.
func createBeside(path string, owner logdir.Owner) (*outfile.Resumable, error) {
	return createFor(path+"."+rand.Text()[:8]+bundle.Extension, owner)
}

// hasExtents reports whether a file's index is intact, and has the batches of some logs at the same places.
func hasExtents(file *os.File, logs []*bundle.LogEnd) bool {
	info, err := file.Stat()
	if err != nil {
		return false
	}
	ends := bundle.ReadPrestartIndex(io.NewSectionReader(file, 0, info.Size()))
	return ends != nil && slices.EqualFunc(ends.Logs, logs, func(a, b *bundle.LogEnd) bool { return reflect.DeepEqual(a.Segments, b.Segments) })
}

// rewriter writes a new file in sequence.
type rewriter struct {
	old  io.ReaderAt
	out  *bufio.Writer
	size int64
	ends bundle.Ends
}

func (w *rewriter) write(data []byte) {
	w.out.Write(data) // Flush reports an error
	w.size += int64(len(data))
}

func (w *rewriter) copyLog(ctx context.Context, l bundle.LogEnd) error {
	segments := l.Segments
	l.Segments = nil
	l.Lost = nil // the list beside the file has it
	for _, s := range segments {
		piece := bundle.EndSegment{Base: s.Base, Size: s.Size, ModifiedUs: s.ModifiedUs}
		w.write(bundle.NewLabel(w.ends, l, piece).At(w.size))
		piece.Extents = []bundle.Extent{{At: w.size, Size: s.Size}}
		for _, x := range s.Extents {
			_, err := io.CopyN(w.out, io.NewSectionReader(w.old, x.At, x.Size), x.Size)
			if err := cmp.Or(err, ctx.Err()); err != nil {
				return err
			}
		}
		w.size += s.Size
		l.Segments = append(l.Segments, piece)
	}
	w.ends.Logs = append(w.ends.Logs, &l)
	return nil
}
