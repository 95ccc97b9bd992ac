package logedit

import (
	"math"
	"slices"

	"kafsck/diff/splice"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/repair/assemble"
	"kafsck/repair/epochfile"
)

// dropBadEpochBatches drops the batches whose wrong epoch is above all others, unless a donor replaces them. Their
// records are intact, but a recovery would adopt that epoch (LogSegment.recover), and a follower of Kafka 4.3.1 never
// fetches past it. The header is not corrected, because a repair copies batches only unchanged.
func (s *editor) dropBadEpochBatches() {
	for _, h := range slices.Backward(s.holes) {
		if h.kind != suspectEpoch || h.filled() || h.epoch <= s.LatestEpoch {
			continue
		}
		h.kind, h.lost = excessiveEpoch, true
		if s.last != nil && s.last.Next() == h.To {
			s.last = h.Prev
		}
	}
}

// findPatch looks for the batches of a hole in the other replicas. It does not fill the end of a log, because no later
// batch can confirm the donor there, and a follower fetches its end anyway.
func (s *editor) findPatch(h *hole) {
	target := s.target
	switch {
	case h.kind == suspectEpoch:
		t := *target
		t.Trust = splice.Never // a recovery may have written the wrong epoch into the checkpoint
		for _, d := range s.donors {
			if p := t.Within(&h.Hole, d, splice.Compatible); p.Batches > 0 && p.CRCSum == h.sum {
				h.patch, h.same = p, true
				break
			}
		}
	case h.Next == nil || h.From >= h.To || !h.lost && s.preallocated(h):
	case h.kind == missingMarker:
		h.patch = target.Marker(&h.Hole, s.donors...)
	case target.Compacted && !h.unproven && !h.Next.Legacy && len(h.Undecodable) == 0:
		s.patchCompacted(h)
	default:
		h.patch = target.Fill(&h.Hole, s.donors...)
	}
}

// patchCompacted fills a hole of a compacted log. It prefers a donor with exactly the batches that the damaged headers
// describe, and otherwise takes the donor with the most bytes there. Replicas are cleaned at different times, so the
// batches around the hole may differ. Only the epochs can therefore show that the donor has not diverged.
func (s *editor) patchCompacted(h *hole) {
	accepted := splice.Twin | splice.NextEpoch
	if s.target.Epochs.Has(h.Next.Epoch) {
		accepted |= splice.Checkpoint
	}
	wanted := h.Hole
	if s.lacksMore(h) { // otherwise only the batches of the damaged headers would be taken
		wanted.Bytes = 0
	}
	for _, o := range s.Others {
		if h.same || !s.Partition.Ruling.Judged && len(s.Partition.Errors) > 0 || s.forks(o, h.Next.Next()) || o.Log.LogEndOffset < h.To || o.Log.LogStartOffset > max(h.From, s.log.LogStartOffset) {
			continue
		}
		if h.kind == missingOffsets && epochfile.IsDamaged(o.Log) && !s.filesShowMissing(h.From, h.To) {
			continue // the unreadable bytes of a damaged donor may hold tombstones for these values
		}
		p := s.target.Within(&wanted, o.Log, accepted)
		if s.bringsBackMissed(p) {
			continue
		}
		if h.same = wanted.Described() && p.CRCSum == h.sum && p.Bytes == h.Bytes; h.same || p.Bytes > h.patch.Bytes {
			// A donor that lacks an earlier value has applied a tombstone, which may have been in this hole.
			h.patch, h.fewer = p, !h.same && (p.Bytes < h.Bytes || spans.Overlaps(LostValues(s.Partition, o), math.MinInt64, h.From))
		}
	}
}

// donorNames names the brokers that a hole's patch comes from.
func (s *editor) donorNames(h *hole) string {
	var names []string
	for _, r := range h.patch.Runs {
		names = lists.AppendNew(names, s.copyOf[r.Donor].Broker.Name)
	}
	return assemble.Brokers(names)
}
