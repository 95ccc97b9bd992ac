package inspect

import (
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/needs"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// excuseObsolete makes notes of the faults in records that the running cluster has deleted, and reports whether it has. The start
// sets the log of a replaced topic aside, and a follower adopts its leader's log start with its first fetch. So a refetch would
// gain nothing.
func excuseObsolete(p *model.Partition, c *model.Copy, list []finding.Finding) bool {
	a := p.Asked
	var isObsolete func(*finding.Finding) bool
	var why string
	switch {
	case a == nil:
		return false
	case a.IsReplaced():
		isObsolete = func(f *finding.Finding) bool {
			return needs.Of(f) != needs.Repair || check.Has(f.Code, check.DerivedFile)
		}
		why = "; its topic was created again, so the start renames this log to -stray"
	case a.Outcome.HasLeader() && !c.Broker.Is(a.State.Leader) && c.AtStart >= model.KeepsHole:
		isObsolete = func(f *finding.Finding) bool { return isBelow(c, f, a.State.Log.Start) }
		why = "; the leader has deleted those offsets, and this replica will too"
	default:
		return false
	}
	var obsolete []*finding.Finding
	for f := range lists.Pointers(list) {
		switch need := needs.Of(f); {
		case need == needs.Decision, f.Severity == finding.Note:
		case isObsolete(f):
			obsolete = append(obsolete, f)
		case need == needs.Refetch: // the log has to be repaired anyway
			return false
		}
	}
	for _, f := range obsolete {
		a.HasObsoleteDamage = a.HasObsoleteDamage || needs.Of(f) == needs.Refetch
		f.Severity = finding.Note
		f.Summary += why
	}
	return len(obsolete) > 0
}

// namingOffsets are the findings, beside gaps, that harm only the offsets which they name.
var namingOffsets = []finding.Code{finding.BatchCRCMismatch, finding.IndexOrphan, finding.OldestSegmentRemoved}

// isBelow reports whether a finding cannot affect a read from an offset on. Kafka finds an offset by the lengths of the batches
// before it, so in the segment that has the offset, only a wrong CRC and a gap are harmless.
func isBelow(c *model.Copy, f *finding.Finding, offset int64) bool {
	switch {
	case f.Code == finding.CleanerStuckBefore: // it only follows from another finding
		return true
	case slices.Contains(namingOffsets, f.Code), check.Has(f.Code, check.Gap):
		ranges := f.Ranges
		if len(ranges) == 0 && f.At.From < f.At.To {
			ranges = []finding.Range{{From: f.At.From, To: f.At.To}}
		}
		return len(ranges) >= max(f.Count, 1) && !slices.ContainsFunc(ranges, func(r finding.Range) bool { return r.To > offset })
	}
	isOlder := map[string]bool{}
	segments := c.Log.Segments
	for i := 1; i < len(segments) && segments[i].BaseOffset <= offset; i++ {
		for _, file := range []*logdir.File{segments[i-1].Log, segments[i-1].Index, segments[i-1].TimeIndex} {
			if file != nil {
				isOlder[file.Path] = true
			}
		}
	}
	return isOlder[f.At.File] && !slices.ContainsFunc(f.Files, func(file string) bool { return !isOlder[file] })
}
