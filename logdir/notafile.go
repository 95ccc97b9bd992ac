package logdir

import (
	"errors"
	"io/fs"
	"os"
	"slices"
)

// errInPlaceOfCheckpoint matches the failed read of a directory or a dangling link that has the name of a checkpoint.
var errInPlaceOfCheckpoint = errors.New("it is in the place of a checkpoint")

// inPlaceOfCheckpoint keeps the text of the error.
type inPlaceOfCheckpoint struct{ error }

func (e inPlaceOfCheckpoint) Unwrap() []error { return []error{e.error, errInPlaceOfCheckpoint} }

// IsInPlaceOfCheckpoint reports whether a directory or a dangling link has the name of a checkpoint. The receiver may be nil.
func (f *File) IsInPlaceOfCheckpoint() bool {
	return f != nil && errors.Is(f.Err, errInPlaceOfCheckpoint)
}

func isCheckpointName(name string) bool {
	ofLogDir := []Kind{KindHighWatermarks, KindRecoveryPoints, KindLogStarts, KindCleanerOffsets}
	return parseFileName(name).kind == KindEpochs || slices.Contains(ofLogDir, parseLogDirFile(name).kind)
}

// linkError is the error of an entry whose link cannot or must not be followed.
func (f *folder) linkError(e *entry) error {
	cause := e.err
	if !isCheckpointName(e.name) {
		return notFollowed(cause)
	}
	if leavesTree(cause) && f.in.host != "" { // the tree does not look outside itself, even for a target that is not there
		if _, err := os.Stat(f.in.hostPath(f.nameOf(e.name))); errors.Is(err, fs.ErrNotExist) {
			cause = err
		}
	}
	if errors.Is(cause, fs.ErrNotExist) {
		return inPlaceOfCheckpoint{notFollowed(cause)}
	}
	return notFollowed(cause)
}
