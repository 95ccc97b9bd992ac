package apply

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"kafsck/epoch"
	"kafsck/format/checkpoint"
	"kafsck/internal/outfile"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// Refused is the error for an operation that was refused for safety. Nothing was written.
type Refused struct {
	Reason string
	// IsByCluster is set if Options.MayRefetch has refused.
	IsByCluster bool
}

func (r *Refused) Error() string { return r.Reason }

func refused(format string, args ...any) error { return &Refused{Reason: fmt.Sprintf(format, args...)} }

// File is one leader-epoch-checkpoint to write.
type File struct {
	Name    string // slash path below OUT
	Dir     string // shown path of the partition directory that it was derived from
	Live    bool   // a running process holds the lock of that log directory
	Entries epoch.Cache
	// VerifyInputs returns plan.ErrChanged if a file has changed since the entries were derived from it.
	VerifyInputs func() error
	// Neighbour, if not nil, gives the file its mode and owner, so that the broker can read a copy of it.
	Neighbour *logdir.File
}

// dir is the part of outfile.Dir that Epochs uses. Tests substitute one that fails.
type dir interface {
	WriteFile(name string, r io.Reader, modTime time.Time) error
	Commit() error
	Discard()
}

// Epochs writes the files below the directory out, which must not exist, and
// verifies them. keepOut lists the host paths of the inputs, below which nothing may be written.
//
// The error is a *Refused, or a failed read or write.
func Epochs(out string, keepOut []string, files []File) error {
	if err := MayCreate(out, keepOut); err != nil {
		return err
	}
	return write(out, files, func() (dir, error) { return outfile.NewDir(out) })
}

// MayCreate checks that Epochs could create the directory out. It returns a *Refused if out exists or lies inside an
// input.
func MayCreate(out string, keepOut []string) error {
	if _, err := os.Lstat(out); err == nil {
		return refused("%s exists; nothing was written", out)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, in := range append([]string{""}, keepOut...) { // "" checks that the parent exists even if there are no inputs
		inside, err := outfile.Inside(out, in)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return fmt.Errorf("%s: its parent folder does not exist; create %s first", out, filepath.Dir(filepath.Clean(out)))
		case err != nil:
			return fmt.Errorf("%s: parent folder: %w", out, err)
		case inside && in != "":
			return refused("%s is inside the input %s; choose a path outside it; nothing was written", out, in)
		}
	}
	return nil
}

func write(out string, files []File, open func() (dir, error)) error {
	for _, f := range files {
		if f.Live {
			return refused("a running broker has locked the log directory of %s; stop the broker, or work on a copy; nothing was written", f.Dir)
		}
	}
	d, err := open()
	if err != nil {
		if errors.Is(err, outfile.ErrExists) {
			return refused("%s exists; nothing was written", out)
		}
		return err
	}
	defer d.Discard()
	for _, f := range files {
		if err := d.WriteFile(f.Name, bytes.NewReader(checkpoint.FormatEpochs(f.Entries)), time.Time{}); err != nil {
			return err
		}
	}
	// Check as late as possible, because the output must match the current state of the inputs.
	for _, f := range files {
		if err := f.VerifyInputs(); err != nil {
			if errors.Is(err, plan.ErrChanged) {
				return refused("%v; nothing was written", err)
			}
			return err
		}
	}
	if err := d.Commit(); err != nil {
		if errors.Is(err, outfile.ErrExists) {
			return refused("%s exists; nothing was written", out)
		}
		return err
	}
	for _, f := range files {
		at := filepath.Join(out, filepath.FromSlash(f.Name))
		if err := verify(at, f.Entries); err != nil {
			return err
		}
		if f.Neighbour != nil {
			makeLike(at, f.Neighbour)
		}
	}
	return nil
}

// makeLike gives a file the mode and owner of another, as far as this user and the file system can.
func makeLike(path string, model *logdir.File) {
	_ = os.Chmod(path, model.Mode&0o666|0o600)
	if o := model.Owner; o.Known && os.Lchown(path, int(o.UID), int(o.GID)) != nil {
		_ = os.Lchown(path, -1, int(o.GID))
	}
}

// verify reads a written file back and compares it with its entries.
func verify(path string, entries epoch.Cache) error {
	b, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	parsed := checkpoint.ParseEpochs(b)
	switch {
	case !bytes.Equal(b, checkpoint.FormatEpochs(entries)):
		return fmt.Errorf("%s: the file read back differs from what was written", path)
	case parsed.Malformed != nil:
		return fmt.Errorf("%s: %v", path, parsed.Malformed)
	case !slices.Equal(epoch.Load(parsed.Entries), entries):
		return fmt.Errorf("%s: Kafka would drop some of these entries when it loads the file", path)
	}
	return nil
}
