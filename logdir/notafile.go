package logdir

import (
	"errors"
	"io/fs"
	"slices"
)

// ErrInPlaceOfCheckpoint matches the failed read of a directory or a dangling link that has the name of a checkpoint.
var ErrInPlaceOfCheckpoint = errors.New("it is in the place of a checkpoint")

// inPlaceOfCheckpoint keeps the text of the error.
type inPlaceOfCheckpoint struct{ error }

func (e inPlaceOfCheckpoint) Unwrap() []error { return []error{e.error, ErrInPlaceOfCheckpoint} }

// IsInPlaceOfCheckpoint reports whether a directory or a dangling link has the name of a checkpoint. The receiver may be nil.
func (f *File) IsInPlaceOfCheckpoint() bool {
	return f != nil && errors.Is(f.Err, ErrInPlaceOfCheckpoint)
}

func isCheckpointName(name string) bool {
	ofLogDir := []Kind{KindHighWatermarks, KindRecoveryPoints, KindLogStarts, KindCleanerOffsets}
	return parseFileName(name).kind == KindEpochs || slices.Contains(ofLogDir, parseLogDirFile(name).kind)
}

// linkError is the error of an entry whose link cannot or must not be followed.
func (e *entry) linkError() error {
	err := notFollowed(e.err)
	if errors.Is(e.err, fs.ErrNotExist) && isCheckpointName(e.name) {
		return inPlaceOfCheckpoint{err}
	}
	return err
}
