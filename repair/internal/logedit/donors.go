package logedit

import (
	"math"
	"slices"

	"kafsck/internal/base/spans"
	"kafsck/internal/logs/splice"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/epochfile"
)

// dropBadEpochBatches drops batches whose wrong epoch exceeds all others, unless a donor replaces them. Their
// records are intact, but recovery adopts the epoch and discards later entries (LogSegment.recover), and a
// follower of 4.3.1 never fetches past it. Headers are never patched.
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

// findPatch looks for a hole's batches in the other replicas. The end of a log is left to its leader.
func (s *editor) findPatch(h *hole) {
	switch {
	case h.kind == suspectEpoch:
		t := *s.target
		t.Trust = splice.Never // a recovery may have written the wrong epoch into the checkpoint
		for _, d := range s.donors {
			if p := t.Within(&h.Hole, d, splice.Compatible); p.Batches > 0 && p.CRCSum == h.sum {
				h.patch, h.same = p, true
				break
			}
		}
	case h.Next == nil || h.From >= h.To || !h.lost && s.preallocated(h):
	case h.kind == missingMarker:
		h.patch = s.target.Marker(&h.Hole, s.donors...)
	case s.target.Compacted && !h.unproven && !h.Next.Legacy && len(h.Undecodable) == 0:
		s.patchCompacted(h)
	default:
		h.patch = s.target.Fill(&h.Hole, s.donors...)
	}
}

// patchCompacted takes exactly the batches that the damaged headers name, else those of the replica that
// has most. Replicas are cleaned at different times, so the neighbours may differ; it is enough that the
// logs do not fork. A fork inside the hole is invisible, so the epochs must rule one out.
func (s *editor) patchCompacted(h *hole) {
	accepted := splice.Twin | splice.NextEpoch
	if s.target.Epochs.Has(h.Next.Epoch) {
		accepted |= splice.Checkpoint
	}
	for _, o := range s.Others {
		if h.same || !s.Partition.Ruling.Judged && len(s.Partition.Errors) > 0 || s.forks(o, h.Next.Next()) || o.Log.LogEndOffset < h.To || o.Log.LogStartOffset > max(h.From, s.log.LogStartOffset) {
			continue
		}
		if h.kind == missingOffsets && epochfile.IsDamaged(o.Log) && !s.filesShowMissing(h.From, h.To) {
			continue // its values may be the latest only because it cannot read their tombstones
		}
		p := s.target.Within(&h.Hole, o.Log, accepted)
		if h.same = h.Described() && p.CRCSum == h.sum && p.Bytes == h.Bytes; h.same || p.Bytes > h.patch.Bytes {
			// If it lacks an earlier value, it cleaned that away for a tombstone that neither log has now.
			h.patch, h.fewer = p, !h.same && (p.Bytes < h.Bytes || spans.Overlaps(LostValues(s.Partition, o), math.MinInt64, h.From))
		}
	}
}

// donorNames names the brokers that a hole's patch comes from.
func (s *editor) donorNames(h *hole) string {
	var names []string
	for _, r := range h.patch.Runs {
		if name := s.copyOf[r.Donor].Broker.Name; !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return assemble.Brokers(names)
}
