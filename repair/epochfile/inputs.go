package epochfile

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"kafsck/format/checkpoint"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/segment"
)

// ErrChanging says that an input was modified during planning, so there is no plan.
var ErrChanging = errors.New("changed while it was read")

// Changed reports whether an error means that an input was modified or removed, rather than a disk failure.
func Changed(err error) bool {
	if errors.Is(err, plan.ErrChanged) || errors.Is(err, ErrChanging) {
		return true
	}
	// A .log that vanished, or is shorter than it was.
	read, ok := errors.AsType[*segment.ReadError](err)
	return ok && (errors.Is(read.Err, fs.ErrNotExist) || errors.Is(read.Err, io.ErrUnexpectedEOF))
}

// addInputs adds the files from which a copy's facts were read to the plan's inputs.
func (p *EpochPlan) addInputs(f *facts, opt EpochOptions) error {
	dir := f.log.Partition
	if opt.ownFilesOnly && dir.Collected != nil {
		return nil // Build only needs the check for changes, and a bundle does not change
	}
	old := Input{Path: f.oldFile().Path, Size: -1, Partition: dir}
	if dir.EpochsFile != nil {
		in, content, err := hashInput(dir, dir.EpochsFile)
		if err != nil {
			return err
		}
		// The plan was made from the lines that discovery parsed, so they must not have changed.
		if again := checkpoint.ParseEpochs(content); !slices.Equal(again.Entries, dir.Epochs.Entries) {
			return fmt.Errorf("%s: %w", in.Path, ErrChanging)
		}
		old = in
	}
	p.Inputs = append(p.Inputs, old)
	if starts := dir.LogDir.LogStarts; starts != nil && !opt.ownFilesOnly {
		in, _, err := hashInput(dir, starts.File)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(p.Inputs, func(x Input) bool { return x.File == in.File }) {
			p.Inputs = append(p.Inputs, in)
		}
	}
	for _, s := range f.log.Segments {
		p.Inputs = append(p.Inputs, Input{Path: s.Log.Path, Size: s.Log.Size, ModTime: s.Log.ModTime, Partition: dir, File: s.Log})
	}
	return nil
}

func hashInput(dir *logdir.Partition, f *logdir.File) (Input, []byte, error) {
	b, err := f.ReadAll(plan.MaxTextFile)
	if errors.Is(err, fs.ErrNotExist) { // discovery read it
		return Input{}, nil, fmt.Errorf("%s: %w: it is gone", f.Path, ErrChanging)
	}
	if err != nil {
		return Input{}, nil, fmt.Errorf("%s: %w", f.Path, err)
	}
	sum := sha256.Sum256(b)
	return Input{Path: f.Path, Size: int64(len(b)), SHA256: hex.EncodeToString(sum[:]), ModTime: f.ModTime, Partition: dir, File: f}, bytes.Clone(b), nil
}

// Verify rereads the inputs. It returns plan.ErrChanged if one differs or a segment was added or removed; any other
// error is a failed read.
func (p *EpochPlan) Verify() error {
	var seen []*logdir.Partition
	for in := range lists.Pointers(p.Inputs) {
		if err := in.verify(); err != nil {
			return err
		}
		if slices.Contains(seen, in.Partition) {
			continue
		}
		seen = append(seen, in.Partition)
		if err := verifySegments(in.Partition); err != nil {
			return err
		}
	}
	return nil
}

// verifySegments compares the segment names, including .swap and .cleaned, with those that discovery saw.
func verifySegments(p *logdir.Partition) error {
	entries, err := p.LogDir.FS.ReadDir(p.Root)
	if err != nil {
		return fmt.Errorf("%s: %w", p.Dir, err)
	}
	var was, is []string
	for f := range p.AllFiles() {
		if strings.Contains(f.Name, ".log") {
			was = append(was, f.Name)
		}
	}
	for _, e := range entries {
		if strings.Contains(e.Name(), ".log") {
			is = append(is, e.Name())
		}
	}
	slices.Sort(was)
	slices.Sort(is)
	if !slices.Equal(was, is) {
		return fmt.Errorf("%s: %w: segments were added or removed", p.Dir, plan.ErrChanged)
	}
	return nil
}

// verify rereads the input and returns an error if it has changed since the plan was made.
func (in *Input) verify() error {
	if in.File == nil {
		switch _, err := in.Partition.LogDir.FS.Lstat(path.Join(in.Partition.Root, path.Base(in.Path))); {
		case err == nil:
			return fmt.Errorf("%s: %w: it did not exist", in.Path, plan.ErrChanged)
		case !errors.Is(err, fs.ErrNotExist):
			return fmt.Errorf("%s: %w", in.Path, err)
		}
		return nil
	}
	if in.SHA256 != "" {
		now, _, err := hashInput(in.Partition, in.File)
		if errors.Is(err, ErrChanging) {
			return fmt.Errorf("%s: %w: it is gone", in.Path, plan.ErrChanged)
		}
		if err != nil {
			return err
		}
		if now.SHA256 != in.SHA256 {
			return fmt.Errorf("%s: %w", in.Path, plan.ErrChanged)
		}
		return nil
	}
	h, err := in.File.Open()
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w: it is gone", in.Path, plan.ErrChanged)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", in.Path, err)
	}
	defer h.Close()
	info, err := h.Stat()
	if err != nil {
		return fmt.Errorf("%s: %w", in.Path, err)
	}
	if info.Size() != in.Size || !info.ModTime().Equal(in.ModTime) {
		return fmt.Errorf("%s: %w: it now has %d bytes, modified %s; before, it had %d bytes, modified %s", in.Path, plan.ErrChanged, info.Size(), info.ModTime(), in.Size, in.ModTime)
	}
	return nil
}
