package check

import (
	"fmt"

	"kafsck/incident/finding"
	"kafsck/replica"
)

// oldestRemoved reports oldest segments that something other than Kafka removed. A broker that deletes them raises the
// first entry of leader-epoch-checkpoint at once (UnifiedLog.maybeIncrementLogStartOffset,
// LeaderEpochFileCache.truncateFromStart), so an entry below the first segment shows a removal. Tiered topics also have
// such entries, but they have a line in log-start-offset-checkpoint too.
func (v *view) oldestRemoved() []finding.Finding {
	l := v.Log
	dir := l.Partition
	if l.State != replica.Live || len(l.Segments) == 0 || len(l.Checkpoint) == 0 || dir.EpochsFile == nil || dir.OmittedSegments() > 0 {
		return nil
	}
	first, entry := l.Segments[0].BaseOffset, l.Checkpoint[0]
	start := dir.LogStartLine()
	line := start.Proved
	mayBeTiered := start.File == nil || (start.IsListed() && v.s.Extent.Remote.IsPossible())
	if mayBeTiered || max(entry.StartOffset, line) >= first {
		return nil
	}
	if len(l.Lineage) == 0 || l.Lineage[0].Epoch < entry.Epoch || first < 0 || entry.StartOffset < 0 {
		return nil // the file belongs to another log, which another finding reports
	}
	at := v.s.At(l.Segments[0].Log.Path)
	at.From, at.To = max(entry.StartOffset, line), first
	return only(raise(finding.OldestSegmentRemoved, note, at,
		fmt.Sprintf("the log starts at offset %d; %s were not copied or were removed by hand, or the broker was killed while deleting them", first, span(at.From, first)),
		finding.Evidence{Place: finding.InFile(dir.EpochsFile.Path), Claim: dir.EpochsFile.Path + ", first entry", Want: fmt.Sprintf("an offset of at least %d, since the broker updates the entry when it deletes old segments", first), Got: fmt.Sprintf("epoch %d from offset %d", entry.Epoch, entry.StartOffset)}))
}
