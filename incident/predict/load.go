package predict

import (
	"context"
	"slices"

	"kafsck/broker"
	"kafsck/epoch"
	"kafsck/format/checkpoint"
	"kafsck/incident/model"
)

// loadedCopy is a replica after its broker's start. asIs uses the leader epochs on disk. offline, if not empty, says
// why the broker cannot load the replica with them.
type loadedCopy struct {
	copy    *model.Copy
	asIs    broker.State
	offline string
	// repaired uses the epochs that a repair would write. same is set if they make no difference.
	repaired broker.State
	same     bool
	// repairs is set if only the epoch checkpoint keeps the replica offline, so that a repair brings it back.
	repairs bool
}

// start loads a replica as its broker would, and plans the repair of its epochs.
func (w *leaderPrediction) start(ctx context.Context, c *model.Copy) (s loadedCopy, err error) {
	s = loadedCopy{copy: c, same: true}
	if s.asIs, s.offline, err = model.AfterStart(ctx, c, w.version); err != nil {
		return s, err
	}
	s.repaired = s.asIs
	if w.opt.Regenerate == nil || s.asIs.Legacy {
		return s, nil
	}
	quick := c.Log.Lineage.Rebuild().TruncateFromEnd(s.asIs.LogEnd).TruncateFromStart(s.asIs.LogStart)
	if s.offline == "" && slices.Equal(quick, s.asIs.Epochs.TruncateFromStart(s.asIs.LogStart)) {
		return s, nil
	}
	cache, err := w.opt.Regenerate(ctx, w.Partition, c)
	if err != nil {
		return s, err
	}
	if f := c.Log.Partition.Epochs; s.offline != "" && f != nil && f.Malformed != nil {
		dir := *c.Log.Partition
		dir.Epochs = &checkpoint.EpochFile{Entries: cache}
		repaired, offline, err := model.AfterStartOf(ctx, c, &dir, w.version)
		if err != nil {
			return s, err
		}
		if offline == "" {
			s.repaired, s.repairs = repaired, true
		}
	}
	s.repaired.Epochs = epoch.Load(cache).TruncateFromEnd(s.repaired.LogEnd)
	s.same = s.offline == "" && slices.Equal(s.repaired.Epochs, s.asIs.Epochs)
	return s, nil
}
