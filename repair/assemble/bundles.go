package assemble

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"math"

	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/replica/block"
	"kafsck/replica/placement"
)

// Member is a member of a bundle that holds whole batches.
type Member struct {
	bundle *bundle.Bundle
	ref    bundle.Ref
}

func (m *Member) open() (io.ReaderAt, error) {
	data, err := m.bundle.Read(m.ref)
	return bytes.NewReader(data), err
}

// BatchPiece returns the piece for one batch of a copy, which may be in a bundle.
func (b *Planner) BatchPiece(c *model.Copy, block *block.Block) plan.Piece {
	if !c.Log.FromBundle() {
		return b.Piece(c, placement.ExtentOf(block))
	}
	in, ref, position, err := c.Log.Locate(block)
	if !b.Check(err) {
		return plan.Piece{}
	}
	return b.memberPiece(in, ref, c.Broker.ID, position, block.Length)
}

// Take returns the pieces for a copy's intact batches at offsets [from, to), for use on another node. The bytes come
// from the records in the copy's bundle. If those must still be collected, Take notes that and returns nothing.
func (b *Planner) Take(c *model.Copy, from, to int64) (pieces []plan.Piece) {
	if b.Lacks(c.Log, from, to, bundle.Records) {
		return nil
	}
	for block := range b.Blocks(c.Log, from, to) {
		if block.Flaws == 0 {
			pieces = AppendPiece(pieces, b.BatchPiece(c, &block))
		}
	}
	return pieces
}

// MetadataFile returns the bytes of a metadata log file as pieces, for use on another node. A node's first bundle masks
// the credentials in the file, so the bytes come from a second bundle that was collected with its records. If there is
// none, MetadataFile notes that and returns nothing.
func (b *Planner) MetadataFile(dir *logdir.Partition, f *logdir.File) (pieces []plan.Piece) {
	if f.Size <= 0 {
		return nil
	}
	if dir.Collected == nil {
		return []plan.Piece{{Root: b.ByDir[dir.Dir].Index, File: FilePath(dir, f.Name), Length: f.Size}}
	}
	for _, l := range dir.Collected.Supplements() {
		stored, found := lists.Find(l.Files, func(o bundle.File) bool {
			return o.Name == f.Name && o.Size == f.Size && o.ModifiedUs == f.ModTime.UnixMicro()
		})
		if !found || int64(len(stored.Chunks)) != (f.Size-1)/bundle.ChunkSize+1 {
			continue
		}
		for n, ref := range stored.Chunks {
			pieces = append(pieces, b.memberPiece(l.LogDir.Bundle, ref, dir.LogDir.Broker.ID, 0, min(bundle.ChunkSize, f.Size-int64(n)*bundle.ChunkSize)))
		}
		return pieces
	}
	b.missing = append(b.missing, &bundle.Missing{Range: bundle.Range{Partition: DirName(dir), To: math.MaxInt64, Detail: bundle.Records}, In: dir.Collected})
	return nil
}

func (b *Planner) memberPiece(in *bundle.Bundle, ref bundle.Ref, broker int32, position, length int64) plan.Piece {
	if b.bundles[in] == nil {
		spec := plan.Root{Name: b.UniqueName("bundle"), Path: in.Path, Broker: &broker, Bundle: true}
		b.bundles[in] = b.AddRoot(spec, new(logdir.LogDir)) // a bundle root has none of a log directory's files
		b.bundles[in].members = map[string]*Member{}
	}
	t, name := b.bundles[in], ref.String()
	if t.members[name] == nil {
		t.members[name] = &Member{in, ref}
	}
	return plan.Piece{Root: t.Index, File: name, Position: position, Length: length}
}

// hashMembers returns the inputs of a root that is a bundle.
func (b *Planner) hashMembers(t *Target) (inputs []plan.PlanInput) {
	for _, name := range lists.SortedKeys(t.Inputs) {
		m := t.members[name]
		data, err := m.bundle.Read(m.ref)
		b.Check(err)
		sum := sha256.Sum256(data)
		inputs = append(inputs, plan.PlanInput{Root: t.Index, File: name, Size: int64(len(data)), SHA256: hex.EncodeToString(sum[:])})
	}
	return inputs
}

// RunPieces returns the pieces for a run of adjacent batches that one block describes. In a bundle, the run may span
// several members.
func (b *Planner) RunPieces(c *model.Copy, run *block.Block) []plan.Piece {
	if c.Log.FromBundle() {
		return b.Take(c, run.Base, run.Next())
	}
	return []plan.Piece{b.Piece(c, placement.ExtentOf(run))}
}
