package apply

import (
	"archive/zip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kafsck/internal/outfile"
	"kafsck/repair/plan"
)

// A patch is a zip file with two members. patchPlan is a plan for the directories of one node. patchData has the
// bytes that the node lacks, and is the only input of the plan's last root.
const patchPlan, patchData = "plan.json", "data"

// Patched is what WritePatches wrote.
type Patched struct {
	Files   []PatchFile
	NotDone []NotDone // the actions that are in no patch
}

// PatchFile is a patch that was written.
type PatchFile struct {
	plan.Patch
	Path     string
	Actions  int
	NewBytes int64
}

// WritePatches writes a patch for each node that has an action to carry out, into the new directory opt.Out. It reads
// only the bytes that go into them. Each result is verified where its patch is applied.
func WritePatches(ctx context.Context, p *plan.Plan, opt Options) (*Patched, error) {
	l, err := newLayout(p)
	if err != nil {
		return nil, err
	}
	if len(l.todo) == 0 {
		return nil, nothingToDo(l)
	}
	x := &run{opt: opt, l: l, inPlace: true}
	defer x.closeRoots()
	if err := MayCreate(opt.Out, opt.KeepOut); err != nil {
		return nil, err
	}
	if err := x.openDonors(ctx); err != nil {
		return nil, err
	}
	dir, err := outfile.NewDir(opt.Out)
	if err != nil {
		return nil, err
	}
	defer dir.Discard()
	carried, written := editable(p), &Patched{NotDone: l.left}
	carried.Actions = slices.DeleteFunc(carried.Actions, func(a plan.Action) bool { return !a.Carried() })
	for _, patch := range carried.Patches() {
		part, pieces := partOf(carried, patch)
		r, w := io.Pipe()
		go func() { w.CloseWithError(x.writePatch(ctx, w, part, pieces)) }()
		if err := errors.Join(dir.WriteFile(patch.Name, r, time.Time{}), r.Close()); err != nil {
			return nil, err
		}
		written.Files = append(written.Files, PatchFile{patch, filepath.Join(opt.Out, patch.Name), len(part.Actions), lengthOf(pieces)})
	}
	return written, dir.Commit()
}

// openDonors opens and checks the roots whose bytes go to another node.
func (x *run) openDonors(ctx context.Context) error {
	for _, a := range x.l.todo {
		to := x.l.roots[a.Root]
		if to.New && to.Place == "" {
			return refused("this plan creates a new directory, so it cannot become a patch; use --out; nothing was written")
		}
		for _, e := range a.Edits {
			for _, piece := range e.Pieces {
				from := x.l.roots[piece.Root]
				if from == to || from.BesideOnNode(&to.Root) || from.fsys != nil {
					continue
				}
				if from.Collected {
					return nonsense("action %s takes bytes from %s of another node, which is not on this machine", a.ID, piece.File)
				}
				if err := x.openRoot(from); err != nil {
					return err
				}
				if err := x.listed(from); err != nil {
					return err
				}
			}
		}
	}
	if err := x.checkHashes(ctx); err != nil {
		return err
	}
	return x.verifyPieces(ctx)
}

// partOf returns the plan of one patch, and the pieces that its data consist of.
func partOf(p *plan.Plan, patch plan.Patch) (part *plan.Plan, data []plan.Piece) {
	part = new(*p)
	part.Patch, part.Unused, part.Cost, part.Closed = &patch, nil, nil, nil
	part.Roots, part.Inputs, part.Actions, part.Left, part.Promises = nil, []plan.PlanInput{}, nil, []plan.Left{}, []plan.Promise{}
	renumbered := func(root int) int { return slices.Index(patch.Roots, root) }
	var used plan.Footprint
	var ids []string
	var size int64
	for _, a := range p.Actions {
		a.Root = renumbered(a.Root)
		if a.Root < 0 {
			continue
		}
		a.Edits = slices.Clone(a.Edits)
		for i, e := range a.Edits {
			a.Edits[i].Pieces = nil
			for _, piece := range e.Pieces {
				pieces, moved := &a.Edits[i].Pieces, piece
				moved.Root = renumbered(piece.Root)
				if moved.Root < 0 {
					moved = plan.Piece{Root: len(patch.Roots), File: patchData, Position: size, Length: piece.Length}
					data, size = append(data, piece), size+piece.Length
				}
				if n := len(*pieces); n > 0 && moved.Root == len(patch.Roots) && (*pieces)[n-1].Root == moved.Root {
					(*pieces)[n-1].Length += moved.Length
				} else {
					*pieces = append(*pieces, moved)
				}
			}
		}
		used.Add(&a)
		part.Actions, ids = append(part.Actions, a), append(ids, a.ID)
	}
	complete := map[int]bool{}
	for i, root := range patch.Roots {
		r := p.Roots[root]
		r.Source = !slices.ContainsFunc(part.Actions, func(a plan.Action) bool { return a.Root == i })
		part.Roots, complete[i] = append(part.Roots, r), dependsOnAllPartitions(part, i)
	}
	for _, in := range p.Inputs {
		in.Root = renumbered(in.Root)
		if in.Root < 0 {
			continue
		}
		isOfNeededPartition := strings.Contains(in.File, "/") && complete[in.Root]
		if used.Uses(in.Root, in.File) || used.Touches(in.Root, in.File) || isOfNeededPartition {
			part.Inputs = append(part.Inputs, in)
		}
	}
	for _, c := range p.Closed {
		c.Root = renumbered(c.Root)
		if c.Root >= 0 && (used.Touches(c.Root, c.Before) || complete[c.Root]) {
			part.Closed = append(part.Closed, c)
		}
	}
	for _, promise := range p.Promises {
		promise.Root = renumbered(promise.Root)
		if promise.Root >= 0 {
			part.Promises = append(part.Promises, promise)
		}
	}
	for _, left := range p.Left {
		if left.Root != nil {
			left.Root = new(renumbered(*left.Root))
		}
		if left.Root == nil || *left.Root >= 0 {
			part.Left = append(part.Left, left)
		}
	}
	if p.Adopted != nil {
		part.Adopted = new(*p.Adopted)
		part.Adopted.Actions = ids
	}
	if p.Rebuilt != nil {
		part.Rebuilt = new(*p.Rebuilt)
		part.Rebuilt.Actions = ids
	}
	if p.Quorum != nil {
		part.Quorum = new(*p.Quorum)
		part.Quorum.Actions = ids
	}
	return part, data
}

// dependsOnAllPartitions reports whether a plan writes something that must list every partition of a root. Such a plan
// is wrong if it was made from a copy that lacks some.
func dependsOnAllPartitions(p *plan.Plan, root int) bool {
	return p.Rebuilt != nil || slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
		return a.Root == root && slices.ContainsFunc(a.Edits, func(e plan.Edit) bool { return e.Op == plan.Write && slices.Contains(offsetFiles, e.File) })
	})
}

func lengthOf(pieces []plan.Piece) (length int64) {
	for _, p := range pieces {
		length += p.Length
	}
	return length
}

// writePatch writes the data first, because the plan has their hash. They are not compressed, so that they can be read
// at any position.
func (x *run) writePatch(ctx context.Context, w io.Writer, part *plan.Plan, pieces []plan.Piece) error {
	z, hash := zip.NewWriter(w), sha256.New()
	data, err := z.CreateHeader(&zip.FileHeader{Name: patchData, Method: zip.Store})
	if err != nil {
		return err
	}
	if err := x.readPieces(ctx, io.MultiWriter(data, hash), pieces, nil); err != nil {
		return err
	}
	part.Inputs = append(part.Inputs, plan.PlanInput{Root: len(part.Roots), File: patchData, Size: lengthOf(pieces), SHA256: hex.EncodeToString(hash.Sum(nil))})
	part.Roots = append(part.Roots, plan.Root{Name: part.Patch.Name, Path: part.Patch.Name, Source: true, File: true})
	part.Cost = Estimate(part)
	member, err := z.Create(patchPlan)
	if err == nil {
		err = part.EncodeTo(member)
	}
	return errors.Join(err, z.Close())
}
