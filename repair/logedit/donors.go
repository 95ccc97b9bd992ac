package logedit

import (
	"slices"

	"kafsck/diff/splice"
	"kafsck/incident/cleaning"
	"kafsck/incident/model"
	"kafsck/internal/lists"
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

// patchCompacted fills a hole of a compacted log.
func (s *editor) patchCompacted(h *hole) {
	donors := s.Others
	if h.kind == missingOffsets && !s.filesShowMissing(h.From, h.To) { // the unreadable bytes of a damaged donor may hold tombstones for these values
		donors = lists.Without(donors, func(o *model.Copy) bool { return epochfile.IsDamaged(o.Log) })
	}
	p := cleaning.FindPatch(s.Partition, s.Copy, s.target, h.Hole, s.lacksMore(h), donors)
	h.patch, h.same, h.fewer = p.Patch, p.IsSame, p.HasFewer
}

// donorNames names the brokers that a hole's patch comes from.
func (s *editor) donorNames(h *hole) string {
	var names []string
	for _, r := range h.patch.Runs {
		names = lists.AppendNew(names, s.copyOf[r.Donor].Broker.Name)
	}
	return assemble.Brokers(names)
}
