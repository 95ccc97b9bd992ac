package incident

import (
	"math"
	"slices"

	"kafsck/incident/logstart"
	"kafsck/incident/missed"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// DeletionSigns says which lost records of a partition a client may have deleted, although no file proves that.
type DeletionSigns struct {
	deletions []logstart.PossibleDeletion
	// expiredMs is the time before which a tombstone may have expired.
	expiredMs int64
	// unsure are the lost offsets whose tombstones a cleaner can have removed before the loss.
	unsure []replica.Span
	// cleanedEpoch is the latest leader epoch in which a replica was cleaned, or -1.
	cleanedEpoch int32
	// expiredEpoch is the latest leader epoch that is old enough for a tombstone to have expired.
	expiredEpoch int32
}

// DeletionSignsOf returns those of a partition. It reads no file.
func DeletionSignsOf(p *model.Partition) *DeletionSigns {
	s := &DeletionSigns{deletions: logstart.PossibleDeletions(p), expiredMs: missed.ExpiredBeforeMs(p), cleanedEpoch: -1}
	s.expiredEpoch = epochLedAt(p, s.expiredMs)
	var outdated []model.CopyRef
	for c := range p.ReadableCopies {
		if missed.MayHaveFetchedGap(p, c) {
			outdated = append(outdated, c.Ref())
		}
	}
	for l := range model.Pieces(p.Losses) {
		isUnsure := l.Cause == model.CauseRecordLoss || lists.ContainsAny(l.Copies, outdated)
		if isUnsure && l.From != nil && l.To != nil {
			s.unsure = append(s.unsure, replica.Span{From: *l.From, To: *l.To})
		}
	}
	s.unsure = spans.Merge(s.unsure)
	for _, c := range p.ReadableLive() { // a stopped cluster has no leader
		if cleaned := c.Log.GapsBelow(); cleaned > 0 && p.Compacted() {
			s.cleanedEpoch = max(s.cleanedEpoch, c.EpochAt(cleaned-1))
		}
	}
	return s
}

// epochLedAt returns the latest leader epoch in which a broker may have written before a time. A snapshot does not show when
// its epoch began, and later epochs than those of the metadata can be of any time.
func epochLedAt(p *model.Partition, ms int64) int32 {
	if len(p.Changes) == 0 || p.Stale {
		return math.MaxInt32
	}
	latest := int32(-1)
	for c := range lists.Pointers(p.Changes) {
		isUndated := c.FromSnapshot || c.Uncertain
		if isUndated || (c.Leader >= 0 && c.TimeMs < ms) {
			latest = c.LeaderEpoch
		}
	}
	return latest
}

// ByRequest reports whether a deletion of records may have included a record.
func (s *DeletionSigns) ByRequest(offset int64, leaderEpoch int32) bool {
	return slices.ContainsFunc(s.deletions, func(d logstart.PossibleDeletion) bool { return d.Covers(offset, leaderEpoch) })
}

// ByTombstone reports whether a value may have had a tombstone that the cleaner has since removed.
func (s *DeletionSigns) ByTombstone(offset int64, leaderEpoch int32, timestampMs int64) bool {
	isCleanedSince := leaderEpoch < min(s.cleanedEpoch, s.expiredEpoch) || spans.OverlapsSorted(s.unsure, offset, offset+1)
	return isCleanedSince && timestampMs < s.expiredMs
}
