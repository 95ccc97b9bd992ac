package inspect

import (
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/compare"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// withoutCopyArtifacts leaves out the findings about a log that only say that its files were read at
// different moments. Damage inside a file is never among them.
func withoutCopyArtifacts(p *model.Partition, c *model.Copy, list []finding.Finding) []finding.Finding {
	return slices.DeleteFunc(list, func(f finding.Finding) bool { return f.Severity > finding.Note && isCopyArtifact(p, c, &f) })
}

func isCopyArtifact(p *model.Partition, c *model.Copy, f *finding.Finding) bool {
	from, to, active := segmentOf(c.Log, f.At.File)
	switch {
	case check.Has(f.Code, check.CheckpointAhead):
		return c.End != model.EndFinal
	case check.Has(f.Code, check.Tail):
		return c.End != model.EndFinal && c.Hot() && active
	case f.Code == finding.ProducerSnapshotCorrupt: // at a roll, the broker creates that file, and then fills it
		mayBeWriting := active && (c.Hot() || c.Log.Partition.LogDir.InUse())
		return mayBeWriting && f.Count == 1 && isEmptyFile(c.Log, f.At.File)
	}
	if !c.Hot() {
		mayBeReplaced := check.Has(f.Code, check.DerivedFile) && !active
		return mayBeReplaced && compare.CleanedMeanwhile(p, c, from, to)
	}
	switch {
	case check.Has(f.Code, check.FileAhead):
		return c.End != model.EndFinal
	case check.Has(f.Code, check.Transient):
		return true // records that are really missing are reported as a gap or a short log
	case f.Code == finding.SegmentGap:
		return !c.Log.Anomalies.Any(func(a anomaly.Anomaly) bool {
			return a.Kind == anomaly.SegmentGap && c.Log.IsUnexplainedGap(a) && !compare.DeletedMeanwhile(p, c, a.From, a.To)
		})
	case f.Code == finding.InterruptedSwap:
		return compare.CleanedMeanwhile(p, c, from, to)
	case check.Has(f.Code, check.DerivedFile):
		return active || c.State != replica.Live || compare.CleanedMeanwhile(p, c, from, to)
	case check.Has(f.Code, check.FirstFile):
		// The directory was being created or removed.
		return c.Log.Empty() || p.Metadata.Removed || p.Metadata.Last() != nil && !slices.Contains(p.Metadata.Last().Replicas, c.Broker.ID)
	}
	return false
}

func isEmptyFile(l *replica.Log, path string) bool {
	for f := range l.Partition.AllFiles() {
		if f.Path == path {
			return f.Size == 0
		}
	}
	return false
}

// segmentOf returns the offsets of the segment that a file belongs to, and whether that is the
// active one. For any other path it returns those of the whole log.
func segmentOf(l *replica.Log, path string) (from, to int64, active bool) {
	for f := range l.Partition.AllFiles() {
		if f.Path != path || f.BaseOffset < 0 {
			continue
		}
		for _, s := range l.Segments {
			if s.BaseOffset > f.BaseOffset {
				return f.BaseOffset, s.BaseOffset, false
			}
		}
		return f.BaseOffset, l.LogEndOffset, true
	}
	return l.LogStartOffset, l.LogEndOffset, false
}
