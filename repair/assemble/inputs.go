package assemble

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"kafsck/format/manifest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// hashJob is an input to hash.
type hashJob struct {
	input int // index of Plan.Inputs
	root  *Target
	file  manifest.File
}

// listInputs lists all files of the repaired roots, and only the Inputs of the other roots. It hashes the end of each
// file that the actions use.
func (b *Planner) listInputs(begin, progress func(bytes int64)) error {
	var used plan.Footprint
	p := b.Plan
	for i := range p.Actions {
		used.Add(&p.Actions[i])
	}
	var jobs []hashJob
	var total int64
	for _, t := range b.Roots {
		if t.Index < 0 || t.Spec.New {
			continue
		}
		if t.Spec.Bundle {
			p.Inputs = append(p.Inputs, b.hashMembers(t)...)
			continue
		}
		if t.Spec.Fetched {
			p.Inputs = append(p.Inputs, b.fetchedInputs(t)...)
			continue
		}
		dir, prefix, bad := t.Dir.Root, "", t.unreadable()
		if t.Partition != nil {
			dir, prefix = t.Partition.Root, DirName(t.Partition)+"/"
		}
		files := manifest.Files(t.Dir.FS, dir, func(name string, err error) {
			b.Check(fmt.Errorf("%s: %w", path.Join(t.Dir.Path, name), err))
		})
		if t.repaired {
			p.Inputs = slices.Grow(p.Inputs, len(files))
		}
		for _, f := range files {
			name := f.Path
			if dir != "." {
				name = strings.TrimPrefix(name, dir+"/")
			}
			switch name = prefix + name; {
			case !t.repaired && !t.Inputs[name], logdir.IsRepairFile(name):
				continue
			case f.Odd != "" && slices.ContainsFunc(p.Left, func(l plan.Left) bool { return l.File == name }):
				continue
			case f.Odd != "":
				p.Left = append(p.Left, plan.Left{Code: "not-copied", Root: new(t.Index), File: name, Why: "it is " + f.Odd + ", which is not copied", Next: "check it by hand"})
				continue
			case t.Inputs[name] || used.Uses(t.Index, name):
				jobs, total = append(jobs, hashJob{len(p.Inputs), t, f}), total+min(f.Size, plan.TailBytes)
			}
			p.Inputs = append(p.Inputs, plan.PlanInput{Root: t.Index, File: name, Size: f.Size, SHA256: plan.NotHashed, Unreadable: bad[name]})
		}
	}
	if begin != nil {
		begin(total)
	}
	for _, j := range jobs {
		if !b.Check(j.hash(&p.Inputs[j.input])) {
			break
		}
		if progress != nil {
			progress(min(j.file.Size, plan.TailBytes))
		}
	}
	return b.Err()
}

// hash records the values that will later show whether the input has changed.
func (j hashJob) hash(in *plan.PlanInput) error {
	tail, err := j.readTail(in)
	if j.root.Spec.Collected {
		// A bundle stores only text files verbatim, and even there it masks the lines that Kafka does not need.
		if segmentFile := path.Base(in.File)[0] == '0'; err != nil || segmentFile || bytes.ContainsRune(tail, '*') || in.File == "bootstrap.checkpoint" {
			in.ModifiedUs = j.file.ModTime.UnixMicro()
			return nil
		}
	}
	switch sum := sha256.Sum256(tail); {
	case err != nil:
		return fmt.Errorf("%s: %w", path.Join(j.root.Dir.Path, in.File), err)
	case in.Size > plan.TailBytes:
		in.TailSHA256 = hex.EncodeToString(sum[:])
	default:
		in.SHA256 = hex.EncodeToString(sum[:])
	}
	return nil
}

func (j hashJob) readTail(in *plan.PlanInput) ([]byte, error) {
	file := &j.file
	f, err := rofs.ZeroFilled(j.root.Dir.FS, func(_ string, bad rofs.Range) bool { return in.ReadsAsZeros(bad) }).Open(file.Path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	tail := make([]byte, min(file.Size, plan.TailBytes))
	_, err = io.ReadFull(io.NewSectionReader(f, file.Size-int64(len(tail)), int64(len(tail))), tail)
	if info, statErr := f.Stat(); statErr == nil && (info.Size() != file.Size || !info.ModTime().Equal(file.ModTime)) {
		return nil, manifest.ErrChanging
	}
	return tail, err
}
