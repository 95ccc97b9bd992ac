package logedit

import (
	"slices"

	"kafsck/diff"
	"kafsck/incident/missed"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir/extent"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// isMissing reports whether the offsets [from, to) between two batches should exist. Gaps are normal in a compacted
// log, so there evidence is required from the replica's own files, or from another replica that has the latest value of
// a key.
func (s *editor) isMissing(from, to int64) bool {
	if from >= to || !s.target.Compacted {
		return from < to
	}
	hole := s.Partition.HoleOf(s.Copy)
	return s.filesShowMissing(from, to) || spans.Overlaps(s.lostValues, from, to) || (hole != nil && to > *hole)
}

// lacksMore reports whether a hole of a compacted log lacks batches beside those whose damaged bytes it has.
func (s *editor) lacksMore(h *hole) bool {
	if !h.Described() {
		return false
	}
	var described []replica.Span
	for _, b := range h.Headers {
		described = append(described, replica.Span{From: b.Base, To: b.Next()})
	}
	return slices.ContainsFunc(spans.Gaps(spans.Merge(described), h.From, h.To), func(gap replica.Span) bool { return s.isMissing(gap.From, gap.To) })
}

// filesShowMissing reports whether the replica's own files show that a gap is not the cleaner's work. The cleaner
// never touches the newest segment, and it replaces a .log together with its indexes.
func (s *editor) filesShowMissing(from, to int64) bool {
	isAfterCompaction := s.log.Sparse && !s.Partition.Compacted() && to > s.log.DenseFrom()
	hasIndexes := len(s.orphansIn(from, to)) > 0 || slices.ContainsFunc(s.emptied, func(m extent.Missing) bool { return m.From < to && from < m.To })
	return isAfterCompaction || from >= assemble.ActiveBase(s.Copy.Log) || hasIndexes ||
		s.log.Anomalies.Any(func(a anomaly.Anomaly) bool {
			return a.Kind == anomaly.IndexPointsNowhere && a.From >= from && a.From < to
		})
}

// preallocated reports whether the zeros of a hole are unused space from log.preallocate. The offsets of a compacted
// log cannot show that. There, the zeros must be at the end of a file with a round size, and there must be no sign of
// missing batches.
func (s *editor) preallocated(h *hole) bool {
	if index := s.log.Segments[h.Segment].TimeIndex; h.Position == 0 && index != nil && index.Size > 0 {
		return false // the time index of a closed segment has an entry only if the segment had a batch
	}
	size := s.size(h.Segment)
	return s.target.Compacted && h.Bytes > 0 && h.Position+h.Bytes == size && (size%1024 == 0 || size%1000 == 0) && !s.isMissing(h.From, h.To)
}

// checkCleaning asks for confirmation if a donor was compacted at another time, and its batches may therefore change
// what consumers read.
func (s *editor) checkCleaning() {
	if !s.target.Compacted {
		return
	}
	for _, o := range s.Others {
		var taken []replica.Span
		var other, fewer, donorOnly bool
		for _, h := range s.holes {
			if !h.filled() || h.patch.Runs[0].Donor != o.Log {
				continue
			}
			other, fewer = other || !h.same && h.kind != missingMarker, fewer || h.fewer
			donorOnly = donorOnly || h.kind == missingOffsets && !s.filesShowMissing(h.From, h.To)
			if h.fewer {
				s.Action.Loses = append(s.Action.Loses, plan.PlanLoss{From: h.From, To: h.To, HeldBy: []int32{}, Note: "only the records that the other replica no longer has"})
			}
			for _, b := range h.patch.Runs {
				taken = append(taken, replica.Span{From: b.Base, To: b.Next()})
			}
		}
		if !other {
			continue
		}
		r, err := diff.Revived(s.Copy.Content(), o.Content(), taken, assemble.ActiveBase(s.Copy.Log))
		if !s.Check(err) {
			return
		}
		if r.Keys > 0 || r.Unsure || donorOnly {
			if all := spans.Merge(taken); len(all) > 0 {
				s.Action.Effects = append(s.Action.Effects, plan.Effect{Kind: plan.KeysReturn, Dir: assemble.DirName(s.Copy.Log.Partition), From: all[0].From, To: lists.Last(all).To})
			}
		}
		name := "broker " + o.Broker.Name
		switch risk := assemble.DescribeRevival(r, name); {
		case risk != "":
			s.warn(risk + ". It is safer to let the broker fetch this replica again")
		case missed.MayHaveMissed(s.Partition, o, s.Copy):
			s.warn("this may bring back deleted keys and aborted records, because " + name + " was out of sync for longer than delete.retention.ms")
		case fewer:
			s.warn(name + " has less data at these offsets than this log had, so records may still be missing, including tombstones and markers")
		case donorOnly:
			s.warn("this may bring back deleted keys, because the fault may instead be that " + name + " lost their tombstones")
		}
	}
}

// warn makes the action require confirmation, and adds why to its evidence.
func (s *editor) warn(why string) { s.Action.Confirm, s.Evidence = true, append(s.Evidence, why) }
