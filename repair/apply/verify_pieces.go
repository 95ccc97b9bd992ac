package apply

import (
	"context"
	"encoding/binary"
	"io"
	"maps"
	"slices"
	"strings"

	"kafsck/batch"
	"kafsck/repair/plan"
	"kafsck/segment"
)

// verifyPieces fails for a piece of a .log that begins or ends inside a batch of its source, because the value of a
// record may look like a batch. A source that is one file of any kind, such as a disk image, has no batches of its own.
// Its pieces must only consist of complete batches.
func (x *run) verifyPieces(ctx context.Context) error {
	var tasks []func() error
	bounds := map[*plan.PlanInput]map[int64]*target{}
	for _, t := range x.l.files {
		if t.edit == nil || t.edit.Op != plan.Compose || !strings.HasSuffix(t.file, ".log") {
			continue
		}
		for i, p := range t.edit.Pieces {
			r := x.l.roots[p.Root]
			if r.fsys == nil {
				continue // it is checked on the node that applies the patch
			}
			in, positions := r.inputs[p.File], []int64{p.Position, p.Position + p.Length}
			if i == len(t.edit.Pieces)-1 {
				positions = positions[:1] // the check of the result finds a torn end
			}
			if r.File {
				tasks = append(tasks, func() error {
					return x.verifyBounds(ctx, in, p.Position, map[int64]*target{positions[len(positions)-1]: t})
				})
				continue
			}
			if bounds[in] == nil {
				wanted := map[int64]*target{}
				bounds[in], tasks = wanted, append(tasks, func() error { return x.verifyBounds(ctx, in, 0, wanted) })
			}
			for _, at := range positions {
				if at < in.Size {
					bounds[in][at] = t
				}
			}
		}
	}
	return parallel(tasks)
}

// verifyBounds fails unless every wanted position is a frame boundary of the input. It starts reading at the frame at
// position from.
func (x *run) verifyBounds(ctx context.Context, in *plan.PlanInput, from int64, wanted map[int64]*target) error {
	delete(wanted, from)
	if len(wanted) == 0 {
		return nil
	}
	f, err := x.l.roots[in.Root].open(in.File)
	if err != nil {
		return err
	}
	defer f.Close()
	positions := slices.Sorted(maps.Keys(wanted))
	for reached := from; len(positions) > 0 && lengthsLead(f, reached, positions[0]); {
		delete(wanted, positions[0])
		reached, positions = positions[0], positions[1:]
	}
	if len(positions) == 0 {
		return nil
	}
	// The walk begins where the planner's did, because the offsets before the damage decide which batches in it are real.
	err = walkFrames(ctx, f, from, in.Size, func(f *segment.Frame) error {
		if f.Kind == segment.Embedded {
			return nil
		}
		delete(wanted, f.Pos)
		delete(wanted, f.End())
		if f.End() >= positions[len(positions)-1] {
			return io.EOF
		}
		return nil
	})
	if err != nil || len(wanted) == 0 {
		return err
	}
	at := slices.Min(slices.Collect(maps.Keys(wanted)))
	return x.fail(wanted[at].name(), "a byte range copied from %s begins or ends at position %d, in the middle of a batch", in.File, at)
}

// lengthsLead reports whether following the length fields from the batch at from arrives exactly at to. It skips the
// content of large batches.
func lengthsLead(r io.ReaderAt, from, to int64) bool {
	var window []byte
	buffer, ahead := make([]byte, min(chunk, max(to-from, 0))), int64(batch.LogOverhead)
	for from < to {
		if len(window) < batch.LogOverhead {
			window = buffer[:min(ahead, to-from)]
			if len(window) < batch.LogOverhead || readFull(r, window, from) != nil {
				return false
			}
		}
		size := batch.LogOverhead + int64(binary.BigEndian.Uint32(window[lengthAt:]))
		if size == batch.LogOverhead {
			return false // zeros
		}
		ahead = batch.LogOverhead
		if size < block {
			ahead = chunk
		}
		from, window = from+size, window[min(size, int64(len(window))):]
	}
	return from == to
}
