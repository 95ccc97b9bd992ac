package cleaning

import (
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/diff/splice"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// Patch is what another replica has for a hole of a compacted log.
type Patch struct {
	splice.Patch
	// IsSame is set if it has exactly the original batches, and HasFewer if it may lack records.
	IsSame, HasFewer bool
}

// FindPatch fills a hole of a compacted log. It prefers a donor with exactly the batches that the damaged headers describe, and
// otherwise takes the donor with the most bytes there. Replicas are cleaned at different times, so the batches around the hole may
// differ. Only the epochs can therefore show that the donor has not diverged. lacksMore is set if the hole lacks batches beside
// those whose damaged bytes it has.
func FindPatch(p *model.Partition, c *model.Copy, target *splice.Target, h splice.Hole, lacksMore bool, donors []*model.Copy) (best Patch) {
	if !p.Ruling.Judged && len(p.Errors) > 0 {
		return best
	}
	accepted := splice.Twin | splice.NextEpoch
	if target.Epochs.Has(h.Next.Epoch) {
		accepted |= splice.Checkpoint
	}
	wanted := h
	if lacksMore { // otherwise only the batches of the damaged headers would be taken
		wanted.Bytes = 0
	}
	var sum uint32
	for _, b := range h.Headers {
		sum += b.CRC
	}
	for _, o := range donors {
		coversHole := o.Log.LogEndOffset >= h.To && o.Log.LogStartOffset <= max(h.From, c.Log.LogStartOffset)
		if best.IsSame || !coversHole || forks(p, c, o, h.Next.Next()) {
			continue
		}
		x := Patch{Patch: target.Within(&wanted, o.Log, accepted)}
		if bringsBackMissed(p, x.Patch) {
			continue
		}
		x.IsSame = wanted.Described() && x.CRCSum == sum && x.Bytes == h.Bytes
		// A donor that lacks an earlier value has applied a tombstone, which may have been in this hole.
		x.HasFewer = !x.IsSame && (x.Bytes < h.Bytes || spans.Overlaps(LostValues(p, o), math.MinInt64, h.From))
		if x.IsSame || x.Bytes > best.Bytes {
			best = x
		}
	}
	return best
}

// LostValues returns the offsets at which another replica has the latest value of a key and c does not.
func LostValues(p *model.Partition, c *model.Copy) (out []replica.Span) {
	for d := range lists.Pointers(p.Divergences) {
		if d.Kind == diff.RecordLoss && (d.Bad == 0 && d.A == c || d.Bad == 1 && d.B == c) {
			out = append(out, replica.Span{From: d.From, To: d.To})
		}
	}
	return out
}

// forks reports whether two replicas diverge below an offset, from each other or from the leader.
func forks(p *model.Partition, c, o *model.Copy, below int64) bool {
	return slices.ContainsFunc(p.Divergences, func(d model.Divergence) bool {
		isFork := d.Kind == diff.EpochFork || d.Kind == diff.ContentFork || d.Kind == diff.SameEpochConflict
		isBetweenThem := (d.A == c || d.B == c) && (d.A == o || d.B == o)
		isFromLeader := d.Ruled && (d.B == c || d.B == o)
		return isFork && d.From < below && (isBetweenThem || isFromLeader)
	})
}

// bringsBackMissed reports whether a patch has records that their replica keeps only because it has missed a tombstone or
// a marker.
func bringsBackMissed(p *model.Partition, patch splice.Patch) bool {
	missed := p.MissedRanges()
	return slices.ContainsFunc(patch.Runs, func(run splice.Run) bool { return spans.OverlapsSorted(missed, run.Base, run.Next()) })
}
