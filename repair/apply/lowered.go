package apply

import (
	"path"
	"slices"
	"time"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/repair/plan"
)

// LoweredWatermarks returns the logs from which a repair has removed the proof that they had been longer, although no other
// replica was seen to have those records. Only the backup still shows that loss. File is the path of the backup.
func (f *Finished) LoweredWatermarks() (ends []*bundle.LogEnd) {
	p := f.done.Plan
	for a := range lists.Pointers(p.Actions) {
		isHere := 0 <= a.Root && a.Root < len(p.Roots) && p.Roots[a.Root].Name == f.journal.Name
		if !isHere || !slices.Contains(f.done.Carried, a.ID) {
			continue
		}
		if end := endAfter(p, a); end != nil {
			end.File = string(f.backup)
			end.CheckpointUs = proofTime(f.journal, a).UnixMicro()
			ends = append(ends, end)
		}
	}
	return ends
}

// proofTime returns when the broker wrote the high watermarks that an action has lowered, or else the newest file that it
// has replaced in the partition's directory.
func proofTime(j *journal, a *plan.Action) (newest time.Time) {
	for _, m := range lists.Filter(j.Moves, func(m move) bool { return m.Old }) {
		switch {
		case a.Committed != nil && m.File == plan.HighWatermarks:
			return m.OldModTime
		case path.Dir(m.File) == a.Dir && m.OldModTime.After(newest):
			newest = m.OldModTime
		}
	}
	return newest
}

// endAfter describes the log that an action has left short, or returns nil.
func endAfter(p *plan.Plan, a *plan.Action) *bundle.LogEnd {
	promise, _ := lists.Find(p.Promises, func(x plan.Promise) bool { return x.Root == a.Root && x.Dir == a.Dir })
	end := &bundle.LogEnd{Partition: a.Partition, Last: bundle.LastBatch{Epoch: -1}, Repaired: true}
	removed, isAtEnd := lists.Find(a.Effects, func(e plan.Effect) bool { return e.Kind == plan.ProofRemoved && e.From == promise.LogEndOffset })
	switch c := a.Committed; {
	case c != nil && len(c.HeldBy)+len(c.Uncompared)+len(c.Others) == 0:
		end.Last.End, end.HighWatermark = c.From, &c.To
	case isAtEnd:
		end.Last.End, end.HighWatermark = removed.From, &removed.To
		end.Unproved = true
	default:
		return nil
	}
	for _, entry := range promise.Epochs {
		end.LatestEpoch = new(int32(entry[0]))
		if entry[1] < end.Last.End {
			end.Last.Epoch = *end.LatestEpoch
		}
	}
	return end
}
