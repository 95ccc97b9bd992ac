package incident

import (
	"slices"

	"kafsck/incident/missed"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// DeletionSigns says which lost records of a partition a client may have deleted, although no file proves that.
type DeletionSigns struct {
	deletions []model.PossibleDeletion
	// expiredMs is the time before which a tombstone may have expired.
	expiredMs int64
	// unsure are the lost offsets whose tombstones a cleaner can have removed before the loss.
	unsure []replica.Span
	// cleanedEpoch is the latest leader epoch in which a replica was cleaned, or -1.
	cleanedEpoch int32
}

// DeletionSignsOf returns those of a partition. It reads no file.
func DeletionSignsOf(p *model.Partition) *DeletionSigns {
	s := &DeletionSigns{deletions: p.PossibleDeletions(), expiredMs: missed.ExpiredBeforeMs(p), cleanedEpoch: -1}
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
		if cleaned := cleanedBelow(c.Log); cleaned > 0 && p.Compacted() {
			s.cleanedEpoch = max(s.cleanedEpoch, c.EpochAt(cleaned-1))
		}
	}
	return s
}

// cleanedBelow returns the offset that a cleaner is known to have reached. A replica that has fetched a cleaned log has its
// gaps, but no line in its own checkpoint.
func cleanedBelow(l *replica.Log) int64 {
	offset, _ := l.Partition.LogDir.CleanerOffsets.Line(l.Partition)
	for _, gap := range lists.Filter(l.Anomalies.Kept, replica.IsGap) {
		offset = max(offset, gap.To)
	}
	return max(offset, l.ThinnedBelow)
}

// ByRequest reports whether a deletion of records may have included a record.
func (s *DeletionSigns) ByRequest(offset int64, leaderEpoch int32) bool {
	return slices.ContainsFunc(s.deletions, func(d model.PossibleDeletion) bool { return d.Covers(offset, leaderEpoch) })
}

// ByTombstone reports whether a value may have had a tombstone that the cleaner has since removed.
func (s *DeletionSigns) ByTombstone(offset int64, leaderEpoch int32, timestampMs int64) bool {
	isCleanedSince := leaderEpoch < s.cleanedEpoch || spans.OverlapsSorted(s.unsure, offset, offset+1)
	return isCleanedSince && timestampMs < s.expiredMs
}
