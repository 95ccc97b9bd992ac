package logseek

import (
	"cmp"
	"context"
	"errors"
	"io"

	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/segment"
)

// File is an open file whose reads fail once its context has ended.
type File struct {
	Size int64
	// OnRead, if set, receives the length of each read.
	OnRead func(n int64)

	file rofs.File
	ctx  context.Context
	path string
}

// open opens a file with the size that discovery found.
func open(ctx context.Context, f *logdir.File) (*File, error) {
	r, err := f.Open()
	if err != nil {
		return nil, f.OpenError(err)
	}
	return &File{Size: f.Size, file: r, ctx: ctx, path: f.Path}, nil
}

// Open opens a file with its current size, which a running broker may have changed since discovery.
func Open(ctx context.Context, f *logdir.File) (*File, error) {
	if f.Err != nil {
		return nil, f.OpenError(f.Err)
	}
	r, err := open(ctx, f)
	if err != nil {
		return nil, err
	}
	info, err := r.file.Stat()
	if err != nil {
		r.Close()
		return nil, f.OpenError(err)
	}
	r.Size = info.Size()
	return r, nil
}

// ReadAt implements io.ReaderAt.
func (f *File) ReadAt(p []byte, pos int64) (int, error) {
	if err := f.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := f.file.ReadAt(p, pos)
	if f.OnRead != nil {
		f.OnRead(int64(n))
	}
	return n, err
}

// Bytes reads exactly n bytes at pos. The caller bounds n.
func (f *File) Bytes(pos, n int64) ([]byte, error) {
	b := make([]byte, n)
	if got, err := f.ReadAt(b, pos); got < len(b) {
		return nil, f.Wrap(&segment.ReadError{Op: "read", Pos: pos, Len: n, Err: err})
	}
	return b, nil
}

// Close closes the file. Nothing was written, so a failure loses nothing.
func (f *File) Close() { _ = f.file.Close() }

// Wrap adds the file's path to a read error. After a cancellation it returns the context's error.
func (f *File) Wrap(err error) error {
	if err == nil {
		return nil
	}
	re, ok := errors.AsType[*segment.ReadError](err)
	if !ok {
		re = &segment.ReadError{Op: "read", Err: err}
	}
	re.Path = f.path
	return cmp.Or[error](f.ctx.Err(), re)
}

// FrameAt reads the frame that begins at pos.
func (f *File) FrameAt(pos int64) (Frame, error) {
	for raw, err := range segment.Walk(f, f.Size, segment.ScanOptions{From: pos, BufferSize: 4 << 10}) {
		if err != nil {
			return Frame{}, f.Wrap(err)
		}
		return FrameOf(raw), nil
	}
	return Frame{}, f.Wrap(&segment.ReadError{Op: "read", Pos: pos, Len: 1, Err: io.ErrUnexpectedEOF})
}

// canStartAt reports whether pos is the start of the file or of an undamaged batch.
func (f *File) canStartAt(pos int64) bool {
	if pos <= 0 || pos >= f.Size {
		return pos == 0
	}
	fr, err := f.FrameAt(pos)
	return err == nil && fr.Pos == pos && fr.InLog() && fr.Damage == nil
}
