package assemble

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"maps"
	"slices"

	"kafsck/incident"
	"kafsck/internal/files/bundle"
	"kafsck/internal/logs/placement"
	"kafsck/logdir"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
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

// BatchPiece names the bytes of one batch of a copy, which may be in a bundle.
func (b *Planner) BatchPiece(c *incident.Copy, block *replica.Block) plan.Piece {
	if !c.Log.FromBundle() {
		return b.Piece(c, placement.ExtentOf(block))
	}
	in, ref, position, err := c.Log.Locate(block)
	if !b.Check(err) {
		return plan.Piece{}
	}
	if b.bundles[in] == nil {
		spec := plan.Root{Name: b.UniqueName("bundle"), Path: in.Path, Broker: &c.Broker.ID, Bundle: true}
		b.bundles[in] = b.AddRoot(spec, new(logdir.LogDir)) // it has none of the files of a log directory
		b.bundles[in].members = map[string]*Member{}
	}
	t, name := b.bundles[in], ref.String()
	if t.members[name] == nil {
		t.members[name] = &Member{in, ref}
	}
	return plan.Piece{Root: t.Index, File: name, Position: position, Length: block.Length}
}

// hashMembers returns the inputs of a root that is a bundle.
func (b *Planner) hashMembers(t *Target) (inputs []plan.PlanInput) {
	for _, name := range slices.Sorted(maps.Keys(t.Inputs)) {
		m := t.members[name]
		data, err := m.bundle.Read(m.ref)
		b.Check(err)
		sum := sha256.Sum256(data)
		inputs = append(inputs, plan.PlanInput{Root: t.Index, File: name, Size: int64(len(data)), SHA256: hex.EncodeToString(sum[:])})
	}
	return inputs
}
