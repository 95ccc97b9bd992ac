package findings

import (
	"slices"

	"kafsck/finding"
	"kafsck/incident/internal/compare"
	"kafsck/incident/internal/model"
	"kafsck/replica"
)

// withoutCopyArtifacts leaves out the findings about a log that only say that its files were read at
// different moments. Damage inside a file is never among them.
func withoutCopyArtifacts(p *model.Partition, c *model.Copy, list []finding.Finding) []finding.Finding {
	return slices.DeleteFunc(list, func(f finding.Finding) bool { return f.Severity > finding.Note && isCopyArtifact(p, c, &f) })
}

func isCopyArtifact(p *model.Partition, c *model.Copy, f *finding.Finding) bool {
	from, to, active := segmentOf(c.Log, f.At.File)
	switch f.Code {
	case "replica-far-behind-own-hw", "recovery-point-beyond-end":
		return c.End != model.EndFinal
	case "torn-tail", "zero-tail":
		return c.End != model.EndFinal && c.Hot() && active
	}
	if !c.Hot() {
		return false
	}
	switch f.Code {
	case "active-segment-removed", "log-start-beyond-end", "producer-snapshot-beyond-end":
		return c.End != model.EndFinal
	case "cleaner-position-out-of-range", "partial-rename", "index-orphan":
		return true // records that are missing with them show as a gap or a short log
	case "segment-gap":
		return !slices.ContainsFunc(c.Log.Anomalies.Kept, func(a replica.Anomaly) bool {
			return a.Kind == replica.SegmentGap && !compare.DeletedMeanwhile(p, c, a.From, a.To)
		})
	case "interrupted-swap":
		return compare.CleanedMeanwhile(p, c, from, to)
	case "index-points-nowhere", "index-wrong-offset", "timeindex-wrong", "index-span-missing", "index-full-of-zeros", "timeindex-full-of-zeros",
		"zero-capacity-index", "index-not-trimmed", "txnindex-mismatch", "txn-data-without-marker", "producer-snapshot-content":
		return active || c.State != replica.Live || compare.CleanedMeanwhile(p, c, from, to)
	case "partition-metadata-missing", "epoch-file-missing":
		// The directory was being created or removed.
		return c.Log.Empty() || p.Metadata.Removed || p.Metadata.Last() != nil && !slices.Contains(p.Metadata.Last().Replicas, c.Broker.ID)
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
