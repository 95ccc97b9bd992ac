// Package readfile reads the files of a partition, and makes sure that each error names the file and position.
package readfile

import (
	"errors"

	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/segment"
)

// With opens a file, calls use, and closes the file. The error is a *segment.ReadError.
func With(file *logdir.File, use func(rofs.File) error) error {
	r, err := file.Open()
	if err != nil {
		return file.OpenError(err)
	}
	defer r.Close() // the file is read-only, so a failed close loses nothing
	return WithPath(use(r), file.Path)
}

// WithPath returns err as a *segment.ReadError that has a path. It returns nil for nil.
func WithPath(err error, path string) error {
	if err == nil {
		return nil
	}
	if re, ok := errors.AsType[*segment.ReadError](err); ok {
		if re.Path == "" {
			re.Path = path
		}
		return re
	}
	return &segment.ReadError{Path: path, Op: "read", Err: err}
}

// Shift converts the position in a read error from a section of a file to the entire file. The section
// starts at the position from.
func Shift(err error, from int64) error {
	if re, ok := errors.AsType[*segment.ReadError](err); ok {
		re.Pos += from
	}
	return err
}
