package plan

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"kafsck/internal/lists"
)

// ClosedSegments summarizes the inputs of a partition directory that no action uses and whose names sort before a given
// segment. A broker has thousands of such files, and the cost of a repair must not grow with their number.
type ClosedSegments struct {
	Root   int    `json:"root"`
	Before string `json:"before"` // "t-0/00000000000000000300"
	SHA256 string `json:"sha256"` // see Describe
}

// Dir returns the partition directory.
func (c ClosedSegments) Dir() string { return path.Dir(c.Before) }

// Describe sets SHA256 to the hash of the names, sizes and recorded times of inputs, and returns the result.
func (c ClosedSegments) Describe(inputs []PlanInput) ClosedSegments {
	hash := sha256.New()
	for _, in := range slices.SortedFunc(slices.Values(inputs), func(a, b PlanInput) int { return strings.Compare(a.File, b.File) }) {
		fmt.Fprintf(hash, "%q %d %d\n", in.File, in.Size, in.ModifiedUs)
	}
	c.SHA256 = hex.EncodeToString(hash.Sum(nil))
	return c
}

// FoldClosedSegments moves inputs into Plan.Closed. It does so only in roots that are known from a bundle, because
// programs rely on the complete list in a plan that was made from directories.
func (p *Plan) FoldClosedSegments() {
	before, folded := p.firstListedSegments(), map[FileKey][]PlanInput{}
	var dirs []FileKey
	p.Inputs = slices.DeleteFunc(p.Inputs, func(in PlanInput) bool {
		dir := At(in.Root, path.Dir(in.File))
		if in.File >= before[dir] {
			return false
		}
		if lists.AppendAt(folded, dir, in); len(folded[dir]) == 1 {
			dirs = append(dirs, dir)
		}
		return true
	})
	p.Inputs = slices.Clone(p.Inputs) // without the spare capacity
	for _, dir := range dirs {
		p.Closed = append(p.Closed, ClosedSegments{Root: dir.root, Before: before[dir]}.Describe(folded[dir]))
	}
}

// firstListedSegments returns, for each directory that can be folded, the first segment that must stay listed. That is
// the active segment, or an earlier one that the plan needs.
func (p *Plan) firstListedSegments() map[FileKey]string {
	var used Footprint
	removed := map[FileKey]bool{}
	for action := range lists.Pointers(p.Actions) {
		used.Add(action)
		for _, e := range action.Edits {
			removed[At(action.Root, e.File)] = e.Op == Remove
		}
	}
	stem := func(file string) string {
		name, _, _ := strings.Cut(path.Base(file), ".")
		return path.Dir(file) + "/" + name
	}
	first, known := map[FileKey]string{}, slices.Collect(maps.Keys(used.files))
	for _, in := range p.Inputs {
		r, dir := &p.Roots[in.Root], At(in.Root, path.Dir(in.File))
		if r.Collected && !r.Source && !r.Partition && strings.Count(in.File, "/") == 1 && path.Ext(in.File) == ".log" && !removed[dir] {
			first[dir] = max(first[dir], stem(in.File))
		}
		if in.Unreadable != nil || in.ModifiedUs != 0 {
			known = append(known, At(in.Root, in.File))
		}
	}
	for _, f := range known {
		if dir := At(f.root, path.Dir(f.file)); first[dir] != "" {
			first[dir] = min(first[dir], stem(f.file))
		}
	}
	return first
}
