package repairrun

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/cli/input"
	"kafsck/logdir"
	"kafsck/repair/apply"
	"kafsck/repair/epochfile"
	"kafsck/report/page"
)

// EpochTargets selects the partition directories below PATH, and maps them to names below the
// output directory.
type EpochTargets struct {
	Root string // PATH without symbolic links, "" for a tree that is not on disk
}

// Holds reports whether a partition directory lies below PATH.
func (t *EpochTargets) Holds(p *logdir.Partition) bool {
	_, ok := t.below(p)
	return ok
}

func (t *EpochTargets) below(p *logdir.Partition) (string, bool) {
	if p.HostPath == "" {
		return p.Dir, true
	}
	rel, err := filepath.Rel(t.Root, p.HostPath)
	if err != nil || rel == ".." || strings.HasPrefix(rel, ".."+string(filepath.Separator)) {
		return "", false
	}
	if rel == "." {
		rel = filepath.Base(p.HostPath)
	}
	return filepath.ToSlash(rel), true
}

// Selected names the partitions that have a directory below PATH and that the
// flags select.
func (t *EpochTargets) Selected(c *logdir.Case, in *input.Options) input.Patterns {
	var names input.Patterns
	for p := range c.AllPartitions() {
		if !in.Selects(p.Topic, p.Partition) || !t.Holds(p) || p.State == logdir.Delete {
			continue
		}
		if !slices.Contains(names, p.Name()) {
			names = append(names, p.Name())
		}
	}
	return names
}

// Writable splits files into those that can be written and those that cannot, because their names are not UTF-8.
func (t *EpochTargets) Writable(files []page.RepairedFile) (kept []page.RepairedFile, unwritable []logdir.PathError) {
	for _, f := range files {
		name, _ := t.below(f.Plan.Inputs[0].Partition)
		if fs.ValidPath(name) {
			kept = append(kept, f)
			continue
		}
		unwritable = append(unwritable, logdir.PathError{Path: f.Plan.Dir, Err: errors.New("its name is not UTF-8, so no file was written for it; give it as a PATH under another name")})
	}
	return kept, unwritable
}

// Write writes the leader-epoch-checkpoint files below out, and records the name of each in files.
func (t *EpochTargets) Write(out string, onlyChanged bool, keepOut []string, files []page.RepairedFile) error {
	var list []apply.File
	for i := range files {
		p := files[i].Plan
		if !p.Changed && onlyChanged {
			continue
		}
		dir, ok := t.below(p.Inputs[0].Partition)
		if !ok {
			panic(fmt.Sprintf("repair: %s is not a target", p.Dir))
		}
		files[i].Written = dir + "/leader-epoch-checkpoint"
		list = append(list, apply.File{Name: files[i].Written, Dir: p.Dir, Live: p.Live, Entries: p.Cache(), VerifyInputs: p.Verify,
			Neighbour: newestLog(p.Inputs[0].Partition)})
	}
	if len(list) == 0 {
		return nil
	}
	return apply.Epochs(out, keepOut, list)
}

// ParentDirs returns the log directories that contain the partitions. No output may be written
// there, because an unknown directory in a log directory stops the broker.
func ParentDirs(c *logdir.Case) []string {
	var out []string
	for p := range c.AllPartitions() {
		if dir := filepath.Dir(p.HostPath); p.HostPath != "" && !slices.Contains(out, dir) {
			out = append(out, dir)
		}
	}
	return out
}

// RunningBrokerNotes returns a note for each other log directory that the plan reads while a
// running broker may still write to it.
func RunningBrokerNotes(p *epochfile.EpochPlan) []string {
	var out []string
	own := p.Inputs[0].Partition.LogDir
	for _, in := range p.Inputs {
		if d := in.Partition.LogDir; d != own && d.Live {
			note := fmt.Sprintf("a running broker has locked %s, which is used as a source of epochs, so its files may still change", d.Path)
			if !slices.Contains(out, note) {
				out = append(out, note)
			}
		}
	}
	return out
}

// IsUnrelatedLink reports whether path is an unfollowed link whose name means nothing to a broker.
func IsUnrelatedLink(c *logdir.Case, path string) bool {
	is := func(f *logdir.File) bool {
		return f.Path == path && f.Link && (f.Kind == logdir.KindOther || f.Kind == logdir.KindTemporary)
	}
	for _, b := range c.Brokers {
		for _, d := range b.Dirs {
			if slices.ContainsFunc(d.Unknown, func(f *logdir.File) bool {
				_, err := logdir.ParseDirName(f.Name)
				return err != nil && is(f)
			}) {
				return true
			}
			for _, p := range d.Partitions {
				if slices.ContainsFunc(p.Unknown, is) {
					return true
				}
			}
		}
	}
	return false
}

// IsUnselected reports whether a path lies in a partition directory that the flags do not select.
// Failed reads in such a directory do not matter.
func IsUnselected(c *logdir.Case, in *input.Options, path string) bool {
	for p := range c.AllPartitions() {
		if !in.Selects(p.Topic, p.Partition) && (path == p.Dir || strings.HasPrefix(path, p.Dir+"/")) {
			return true
		}
	}
	return false
}

// newestLog returns the last segment of a partition's directory, or else the directory itself.
func newestLog(p *logdir.Partition) *logdir.File {
	if len(p.Segments) == 0 {
		return p.Self
	}
	return cmp.Or(p.Segments[len(p.Segments)-1].Log, p.Self)
}
