package predict

import (
	"cmp"
	"context"
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/incident/model"
)

// maxBroken bounds the broken transactions that are listed.
const maxBroken = 1000

// findBrokenTransactions finds the transactions that the candidate would leave open although another copy
// has their end.
func (w *leaderPrediction) findBrokenTransactions(ctx context.Context, out *model.Candidacy) error {
	c := out.Copy
	found := map[[2]int64]bool{}
	open := map[int64]int64{} // first offset by producer id, at the candidate's end
	asked := false
	for _, h := range w.ReadableLive() {
		if h == c {
			continue
		}
		cut, err := w.forkOffset(c, h)
		if err != nil {
			return err
		}
		if any, err := markersFrom(h, cut); err != nil {
			return err
		} else if !any {
			continue
		}
		if !asked {
			asked = true
			mine, err := c.Log.TransactionsAcross(ctx, c.Log.LogEndOffset)
			if err != nil {
				return err
			}
			for _, t := range mine {
				open[t.ProducerID] = t.First
			}
		}
		if len(open) == 0 {
			return nil
		}
		ended, err := h.Log.TransactionsAcross(ctx, cut)
		if err != nil {
			return err
		}
		for _, t := range ended {
			key := [2]int64{t.ProducerID, t.First}
			if first, ok := open[t.ProducerID]; t.Marker < 0 || !ok || first != t.First || found[key] {
				continue
			}
			found[key] = true
			out.BrokenCount++
			if len(out.Broken) < maxBroken {
				out.Broken = append(out.Broken, model.BrokenTransaction{ProducerID: t.ProducerID, ProducerEpoch: t.ProducerEpoch, First: t.First, Marker: t.Marker, State: t.State, HeldBy: h.Broker})
			}
		}
	}
	slices.SortFunc(out.Broken, func(a, b model.BrokenTransaction) int {
		return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.ProducerID, b.ProducerID))
	})
	return nil
}

// forkOffset returns the first offset at which h has records that c lacks.
func (w *leaderPrediction) forkOffset(c, h *model.Copy) (int64, error) {
	if _, err := w.remainingDifferences(c, h, math.MaxInt64); err != nil {
		return 0, err
	}
	at := c.Log.LogEndOffset
	for _, key := range [][2]*model.Copy{{c, h}, {h, c}} {
		for _, d := range w.pairs[key] {
			if d.Kind == diff.EpochFork || d.Kind == diff.ContentFork {
				at = min(at, d.From)
			}
		}
	}
	return at, nil
}

// markersFrom reports whether a log has control batches of producers at or above an
// offset.
func markersFrom(c *model.Copy, from int64) (bool, error) {
	if from >= c.Log.LogEndOffset {
		return false, nil
	}
	for b, err := range c.Blocks(from, math.MaxInt64) {
		if err != nil {
			return false, err
		}
		if b.Control() && b.ProducerID >= 0 {
			return true, nil
		}
	}
	return false, nil
}
