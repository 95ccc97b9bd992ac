package apply

import (
	"archive/zip"
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/format/checkpoint"
	"kafsck/format/textfile"
	"kafsck/internal/rofs"
	"kafsck/repair/plan"
)

// Patch is an open patch file.
type Patch struct {
	Plan *plan.Plan
	file *os.File
	data patchFS
}

// MaxPlanBytes bounds what is read of a plan.
const MaxPlanBytes = 1 << 30

// ReadPlan decodes a plan, also one that an editor has saved in another encoding. It refuses a file that is too large, or
// that does not begin like one, without loading it.
func ReadPlan(file io.Reader, info fs.FileInfo) (*plan.Plan, error) {
	var head []byte
	decoded, err := textfile.NewUncheckedReader(file)
	r := bufio.NewReader(io.LimitReader(decoded, MaxPlanBytes+1))
	if err == nil {
		head, err = r.Peek(block)
	}
	tooLarge := refused("it is larger than a plan can be, which is 1 GiB")
	switch {
	case errors.As(err, new(*fs.PathError)):
		return nil, err
	case len(head) == 0 && err == io.EOF:
		return nil, refused("it is empty, as after a failed transfer. Copy it again")
	case !bytes.HasPrefix(bytes.TrimSpace(head), []byte("{")):
		return nil, refused("it is neither a plan nor a patch. Give a patch as kafsck wrote it: not compressed, and not through a pipe")
	case err != nil && err != io.EOF:
		return nil, err
	case info.Size() > MaxPlanBytes:
		return nil, tooLarge
	}
	text, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	if len(text) > MaxPlanBytes {
		return nil, tooLarge
	}
	return plan.Decode(text)
}

// OpenPatch opens a file that WritePatches wrote. It returns nil, and no error, if the file is no zip file.
func OpenPatch(name string) (*Patch, error) {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
		return nil, err // a plan may come from a pipe
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	magic := make([]byte, 2)
	if readFull(f, magic, 0) != nil || string(magic) != "PK" {
		return nil, f.Close()
	}
	p, err := ReadPatch(f, name)
	if err != nil {
		f.Close()
	}
	return p, err
}

// ReadPatch is OpenPatch for an open file, which may have no path. name is for messages.
func ReadPatch(f *os.File, name string) (*Patch, error) {
	p := &Patch{file: f}
	if err := p.read(); err != nil {
		return nil, refused("%s is not an intact patch: %v. Copy it again, or write it again with kafsck repair apply PLAN --patches DIR; nothing was changed", name, err)
	}
	p.Plan.Roots[len(p.Plan.Roots)-1].Path = name
	return p, nil
}

func (p *Patch) read() error {
	info, err := p.file.Stat()
	if err != nil {
		return err
	}
	z, err := zip.NewReader(p.file, info.Size())
	if err != nil {
		return err
	}
	hasBothMembers := len(z.File) == 2 && z.File[0].Name == patchData && z.File[1].Name == patchPlan
	if !hasBothMembers || z.File[0].Method != zip.Store {
		return fmt.Errorf("its members are not %s and %s", patchData, patchPlan)
	}
	start, err := z.File[0].DataOffset()
	if err != nil {
		return err
	}
	size := int64(min(z.File[0].UncompressedSize64, uint64(info.Size())))
	p.data = patchFS{io.NewSectionReader(p.file, start, size), resized{info, size}}
	member, err := z.File[1].Open()
	if err != nil {
		return err
	}
	defer member.Close()
	p.Plan, err = ReadPlan(member, z.File[1].FileInfo())
	if err != nil {
		return err
	}
	firstFile := slices.IndexFunc(p.Plan.Roots, func(r plan.Root) bool { return r.File || r.Bundle })
	endsWithItsData := firstFile >= 0 && firstFile == len(p.Plan.Roots)-1
	if p.Plan.Patch == nil || !endsWithItsData {
		return errors.New("its plan is not that of a patch")
	}
	return nil
}

// Close closes the file.
func (p *Patch) Close() error { return p.file.Close() }

// patchFS is the root that has the data of a patch as its only file.
type patchFS struct {
	io.ReaderAt
	info fs.FileInfo
}

func (p patchFS) Open(string) (rofs.File, error)        { return p, nil }
func (p patchFS) ReadDir(string) ([]fs.DirEntry, error) { return nil, nil }
func (p patchFS) Lstat(string) (fs.FileInfo, error)     { return p.info, nil }
func (p patchFS) Stat() (fs.FileInfo, error)            { return p.info, nil }
func (p patchFS) Close() error                          { return nil }

// Apply is Run in place, on the log directories of the patch's node, in any order.
func (p *Patch) Apply(ctx context.Context, logDirs []string, opt Options) (*Done, error) {
	unused, err := p.bind(logDirs)
	if err != nil {
		return nil, err
	}
	opt.unlisted, err = p.unlistedInputs()
	if err != nil {
		return nil, err
	}
	opt.InPlace, opt.patchData = true, p.data
	done, err := Run(ctx, p.Plan, opt)
	if err == nil && len(unused) > 0 {
		done.Notes, done.Plan.Unused = append(done.Notes, "the patch changes nothing in "+strings.Join(unused, ", ")), unused
	}
	return done, err
}

// match is a directory that may be a root. A higher score is better evidence.
type match struct {
	root  *plan.Root
	dir   string
	score []int
}

// bind points the roots at the given directories, and returns those that no root needs.
func (p *Patch) bind(logDirs []string) (unused []string, err error) {
	var matches []match
	open := map[*plan.Root]bool{}
	for i := range p.Plan.Roots {
		r := &p.Plan.Roots[i]
		r.Collected = false
		if r.File || r.Earlier { // an earlier copy keeps the path at which it was collected
			continue
		}
		open[r] = true
		for _, dir := range logDirs {
			score, err := p.score(i, dir)
			if err != nil {
				return nil, err
			}
			if score != nil {
				matches = append(matches, match{r, dir, score})
			}
		}
	}
	slices.SortStableFunc(matches, func(a, b match) int { return slices.Compare(b.score, a.score) })
	unused = slices.Compact(slices.Sorted(slices.Values(logDirs)))
	for _, m := range matches {
		isTaken := !m.root.Partition && !slices.Contains(unused, m.dir) // several partitions can share a log directory
		if !open[m.root] || isTaken {
			continue
		}
		switch r := m.root; {
		case r.New:
			r.Place = m.dir
		case r.Partition:
			r.Path = filepath.Join(append([]string{m.dir}, p.folders(slices.Index(p.Plan.Roots, *r))...)...)
		default:
			r.Path = m.dir
		}
		delete(open, m.root)
		unused = slices.DeleteFunc(unused, func(dir string) bool { return dir == m.dir })
	}
	for i := range p.Plan.Roots {
		if r := &p.Plan.Roots[i]; open[r] {
			return nil, refused("none of the directories is the one that the plan calls %s (directory.id %s). Give all log directories of this node; nothing was changed", r.Path, cmp.Or(r.DirectoryID, "unknown"))
		}
	}
	return unused, nil
}

// score weighs the evidence that a directory is a root. It returns nil for another directory of the same node, and
// refuses one of another node.
func (p *Patch) score(root int, dir string) ([]int, error) {
	r := &p.Plan.Roots[root]
	host, err := realPath(dir)
	if errors.Is(err, fs.ErrNotExist) {
		if r.New {
			return []int{0}, nil
		}
		return nil, refused("%s does not exist; nothing was changed", dir)
	} else if err != nil {
		return nil, err
	}
	for _, b := range backupsAround(host) { // an interrupted run may have moved meta.properties
		j, err := readJournal(b)
		isOfThisRoot := err == nil && j.Plan == p.Plan.ID && j.logDir() == host && j.Name == r.Name
		if isOfThisRoot {
			return []int{2}, nil
		}
	}
	text, _ := os.ReadFile(filepath.Join(host, "meta.properties")) // the patch may be about to replace it
	switch m := checkpoint.ParseMetaProperties(text); {
	case m.Malformed != nil:
	case m.HasNodeID && r.Broker != nil && m.NodeID != *r.Broker:
		return nil, refused("%s is for node %d, but %s belongs to node %d; nothing was changed", p.Plan.Patch.Name, *r.Broker, dir, m.NodeID)
	case m.ClusterID != "" && r.ClusterID != "" && m.ClusterID != r.ClusterID:
		return nil, refused("%s is for cluster %s, but %s belongs to cluster %s; nothing was changed", p.Plan.Patch.Name, r.ClusterID, dir, m.ClusterID)
	case m.DirectoryID == "" || r.DirectoryID == "":
	case m.DirectoryID == r.DirectoryID:
		return []int{1}, nil
	default:
		return nil, nil
	}
	score := []int{0, 0, 0}
	for _, folder := range p.folders(root) {
		if there, _ := exists(filepath.Join(host, folder)); there {
			score[1]++
		}
	}
	if filepath.Base(host) == filepath.Base(r.Path) {
		score[2]++
	}
	return score, nil
}

// folders returns the folders directly below a root that have inputs.
func (p *Patch) folders(root int) (list []string) {
	for _, in := range p.Plan.Inputs {
		if folder, _, nested := strings.Cut(in.File, "/"); nested && in.Root == root {
			list = append(list, folder)
		}
	}
	return slices.Compact(list)
}
