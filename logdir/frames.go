package logdir

import (
	"errors"
	"iter"

	"kafsck/segment"
)

// Frames opens a .log or a metadata snapshot, yields its frames as [segment.Walk] does, and closes it. An error is a
// *segment.ReadError that names the file.
func (f *File) Frames(opt segment.ScanOptions) iter.Seq2[*segment.Frame, error] {
	return func(yield func(*segment.Frame, error) bool) {
		r, err := f.Open()
		if err != nil {
			yield(nil, &segment.ReadError{Path: f.Path, Op: "open", Err: err})
			return
		}
		defer r.Close() // the file is read-only, so a failed close loses nothing
		for frame, err := range segment.Walk(r, f.Size, opt) {
			if failed, ok := errors.AsType[*segment.ReadError](err); ok && failed.Path == "" {
				failed.Path = f.Path
			}
			if !yield(frame, err) {
				return
			}
		}
	}
}
