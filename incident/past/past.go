// Package past says which offsets a copy once had, by what its checkpoints, indexes and file names still show.
package past

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/logdir/extent"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// Of says which offsets a copy once had and has no more. It reads no file, and is zero for a copy that could not be read.
func Of(p *model.Partition, c *model.Copy) (past extent.Past) {
	if !c.Readable() || c.Log.Partition == nil { // a shard keeps only the outline of a log
		return past
	}
	past.Marks = checkpointMarks(c)
	if c.State != replica.Live || c.Clipped || len(c.Log.Segments) == 0 {
		return past
	}
	past.Removed = removedSegments(p, c)
	past.Emptied = emptiedSegments(p, c)
	past.Marks = append(past.Marks, fileMarks(p, c)...)
	return past
}

func checkpointMarks(c *model.Copy) (marks []extent.Mark) {
	l := c.Log
	if l.EndsBelowHighWatermark() {
		marks = append(marks, extent.Mark{Kind: extent.HighWatermark, Offset: *l.HighWatermark, File: l.HighWatermarkFile})
	}
	if point := l.RecoveryPoint; point != nil && *point > l.LogEndOffset {
		marks = append(marks, extent.Mark{Kind: extent.RecoveryPoint, Offset: *point, File: l.Partition.LogDir.RecoveryPoints.File})
	}
	for _, e := range l.Credible() {
		if e.StartOffset > l.LogEndOffset {
			marks = append(marks, extent.Mark{Kind: extent.EpochStart, Offset: e.StartOffset, File: l.Partition.EpochsFile, Epoch: e.Epoch})
		}
	}
	return marks
}

// fileMarks returns the indexes and producer snapshots above the log end. A truncation renames a .log before its indexes, and
// removes the snapshots last, so a kill can leave both.
func fileMarks(p *model.Partition, c *model.Copy) (marks []extent.Mark) {
	l := c.Log
	later := lists.Filter(l.Partition.Segments, func(s *logdir.Segment) bool { return s.BaseOffset > l.LogEndOffset })
	if len(later) == 0 || slices.ContainsFunc(later, hasRenamedLog) {
		return nil
	}
	x := c.Extent()
	deleted := x.ResumesAt()
	if x.Latest.IsPossible() {
		deleted = max(deleted, x.Latest.Offset)
	}
	// An index that no missing segment connects with the log end is left from an earlier truncation.
	continuesEnd := slices.ContainsFunc(l.Partition.Segments, func(s *logdir.Segment) bool {
		return isOrphan(s) && s.BaseOffset == l.LogEndOffset && len(indexesOf(s)) > 0
	})
	for _, s := range later {
		var files []*logdir.File
		if continuesEnd {
			files = indexesOf(s)
		}
		if s.Snapshot != nil && !mayHaveTruncatedBelowSnapshots(p, c) {
			files = append(files, s.Snapshot)
		}
		for _, f := range files {
			if s.Suffix == logdir.NoSuffix && s.BaseOffset > deleted {
				marks = append(marks, extent.Mark{Kind: extent.SegmentFile, Offset: s.BaseOffset, File: f})
			}
		}
	}
	return marks
}

// mayHaveTruncatedBelowSnapshots reports whether a truncation can explain a producer snapshot above the log end. Old releases
// leave those. And a follower that truncates to an offset that its cleaner has emptied writes one there, and takes its
// cleaner's line back to the active segment.
func mayHaveTruncatedBelowSnapshots(p *model.Partition, c *model.Copy) bool {
	if c.Log.HasLegacy {
		return true
	}
	hasOtherReplica := func(x kraft.Change) bool { return len(x.Replicas) != 1 || !c.Broker.In(x.Replicas) }
	if len(p.Changes) > 0 && !slices.ContainsFunc(p.Changes, hasOtherReplica) {
		return false
	}
	dir := c.Log.Partition
	cleaner := dir.Cleaner()
	mayHaveGoneBack := cleaner.Is(lists.Last(c.Log.Segments).BaseOffset) || (cleaner.IsLost() && p.Compacted())
	return !dir.LogDir.CleanShutdown || mayHaveGoneBack
}

func isOrphan(s *logdir.Segment) bool { return s.Log == nil && s.Suffix == logdir.NoSuffix }

func hasRenamedLog(s *logdir.Segment) bool { return s.Log != nil && s.Suffix != logdir.NoSuffix }

func indexesOf(s *logdir.Segment) []*logdir.File {
	return slices.DeleteFunc([]*logdir.File{s.Index, s.TimeIndex}, func(f *logdir.File) bool { return f == nil })
}

// keptFrom returns the offset below which a copy's checkpoints say that Kafka has deleted the records.
func keptFrom(x extent.Extent) int64 { return max(x.Line.Offset, x.Listed.Offset) }

// removedSegments returns Past.Removed. Kafka raises the log start and cuts the epoch file before it deletes a segment, and
// renames all its files. Whoever copies only the newest segments takes no older index. Producer snapshots prove nothing here,
// because they also stay when the commands of kafsck usage move segments away.
func removedSegments(p *model.Partition, c *model.Copy) *extent.Missing {
	dir := c.Log.Partition
	first := model.LocalStart(c)
	var indexes []*logdir.File
	for _, s := range dir.Segments {
		if isOrphan(s) && s.BaseOffset < first {
			indexes = append(indexes, indexesOf(s)...)
		}
	}
	if len(indexes) == 0 {
		return nil
	}
	x := c.Extent()
	if x.HasRemotePart() {
		uploaded := p.UploadedEnd(c) // the list of remote segments may be older than the copy, so only the indexes prove a removal
		if uploaded == 0 || uploaded >= first || c.Hot() {
			return nil
		}
		return &extent.Missing{From: max(uploaded, x.Remote.Offset), To: first, Proofs: indexes}
	}
	explains := func(s *logdir.Segment) bool {
		isRenamed := s.Suffix == logdir.Deleted && s.BaseOffset == lists.Last(indexes).BaseOffset
		return s.Log != nil && s.BaseOffset < first && (isRenamed || s.Suffix == logdir.Swap)
	}
	from := max(keptFrom(x), indexes[0].BaseOffset)
	isPartial := dir.IsLoose() || dir.OmittedSegments() > 0
	isExplained := from >= first || MayBeDeleting(p, c) || slices.ContainsFunc(dir.Segments, explains)
	if isPartial || isExplained {
		return nil
	}
	return &extent.Missing{From: from, To: first, Proofs: indexes, MayBeSparse: x.CleanerExplains(from + 1)}
}

// MayBeDeleting reports whether retention or the cleaner may have removed a segment while the files were copied.
func MayBeDeleting(p *model.Partition, c *model.Copy) bool {
	if !c.Hot() || c.Log.Partition.LogDir.Live {
		return false
	}
	config := p.Config().OnBroker(c.Broker.ID)
	return p.Compacted() || config.Get(clusterstate.RetentionMs).Int() >= 0 || config.Get(clusterstate.RetentionBytes).Int() >= 0
}

// emptiedSegments returns Past.Emptied. A segment is closed when the next one begins, so its name and that of the next show
// its offsets.
func emptiedSegments(p *model.Partition, c *model.Copy) (list []extent.Missing) {
	l := c.Log
	closed := l.Segments[:len(l.Segments)-1]
	isEmpty := func(s *logdir.Segment) bool { return s.Log.Size == 0 }
	orphans := lists.Filter(l.Partition.Segments, func(s *logdir.Segment) bool { return isOrphan(s) && s.Index != nil && hasTimes(s) })
	hasSign := len(orphans) > 0 || slices.ContainsFunc(closed, isEmpty) || l.Anomalies.Any(isWrongEntry)
	if l.Partition.OmittedSegments() > 0 || !hasSign {
		return nil
	}
	x := c.Extent()
	for i, s := range closed {
		m := extent.Missing{From: max(s.BaseOffset, keptFrom(x)), To: l.Segments[i+1].BaseOffset, Proofs: append([]*logdir.File{s.Log}, indexesOf(s)...)}
		m.MayBeSparse = x.CleanerExplains(m.From + 1)
		if !isEmpty(s) || m.From >= m.To || !hadBatches(p, c, x, s, m) {
			list = append(list, cutFrom(c, x, i)...)
			list = append(list, removedAfter(c, x, i, orphans)...)
			continue
		}
		last := lists.LastOrNil(list)
		continuesLast := last != nil && last.To == m.From && last.HasLog()
		if continuesLast && last.MayBeSparse == m.MayBeSparse {
			last.To = m.To
			last.Proofs = append(last.Proofs, m.Proofs...)
		} else {
			list = append(list, m)
		}
	}
	return list
}

func isWrongEntry(a anomaly.Anomaly) bool {
	return a.Kind == anomaly.IndexPointsNowhere || a.Kind == anomaly.TimeIndexWrong
}

// cutFrom returns the offsets after the last batch of a closed segment, if its indexes have entries for some of them. The cleaner
// writes new indexes with each segment.
func cutFrom(c *model.Copy, x extent.Extent, segment int) []extent.Missing {
	l := c.Log
	s := l.Segments[segment]
	if s.Log.Size == 0 || len(l.Lineage) == 0 || mayBeCleaning(c) {
		return nil
	}
	m := extent.Missing{From: lists.Last(l.Lineage).To, To: l.Segments[segment+1].BaseOffset, Proofs: []*logdir.File{s.Log}}
	isReported := false
	for _, a := range l.Anomalies.Kept {
		if a.Kind == anomaly.SegmentGap && a.From < m.To && m.To <= a.To {
			m.From = a.From
			isReported = !x.CleanerExplains(a.To)
		}
	}
	m.From = max(m.From, s.BaseOffset, keptFrom(x))
	m.MayBeSparse = x.CleanerExplains(m.From + 1)
	for _, a := range l.Anomalies.Kept {
		switch {
		case a.Segment != segment:
		case a.File == nil && a.Length > 0 && !replica.IsGap(a): // damaged bytes may be those batches
			isReported = true
		case isWrongEntry(a) && m.From <= a.From && a.From < m.To:
			m.Proofs = lists.AppendNew(m.Proofs, a.File)
		}
	}
	if isReported || len(m.Proofs) == 1 {
		return nil
	}
	return []extent.Missing{m}
}

// removedAfter returns the offsets between a closed segment of a compacted log and the next one, if indexes without a .log
// show that a segment had them. The cleaner renames all files of a segment, and keeps a .swap file until it is done.
func removedAfter(c *model.Copy, x extent.Extent, segment int, orphans []*logdir.Segment) []extent.Missing {
	l := c.Log
	m := extent.Missing{To: l.Segments[segment+1].BaseOffset, MayBeSparse: true}
	for _, s := range orphans {
		isBetween := l.Segments[segment].BaseOffset < s.BaseOffset && s.BaseOffset < m.To
		isRenamed := func(o *logdir.Segment) bool { return o.BaseOffset == s.BaseOffset && hasRenamedLog(o) }
		if isBetween && endsBy(l, segment, s.BaseOffset) && !slices.ContainsFunc(l.Partition.Segments, isRenamed) {
			m.Proofs = append(m.Proofs, indexesOf(s)...)
		}
	}
	if len(m.Proofs) == 0 || mayBeCleaning(c) {
		return nil
	}
	m.From = max(m.Proofs[0].BaseOffset, keptFrom(x))
	if m.From >= m.To || !x.CleanerExplains(m.From+1) {
		return nil
	}
	return []extent.Missing{m}
}

// endsBy reports whether a segment is known to have no batch from an offset on.
func endsBy(l *replica.Log, segment int, offset int64) bool {
	isAfterAll := len(l.Lineage) > 0 && lists.Last(l.Lineage).To <= offset
	return isAfterAll || l.Segments[segment].Log.Size == 0 || l.Anomalies.Any(func(a anomaly.Anomaly) bool {
		return a.Kind == anomaly.SegmentGap && a.From <= offset && offset < a.To
	})
}

func hasTimes(s *logdir.Segment) bool { return s.TimeIndex != nil && s.TimeIndex.Size > 0 }

// mayBeCleaning reports whether the cleaner may have been replacing segments when the broker stopped or was copied.
func mayBeCleaning(c *model.Copy) bool {
	return c.Hot() || slices.ContainsFunc(c.Log.Partition.Segments, func(s *logdir.Segment) bool { return s.Suffix == logdir.Swap })
}

// hadBatches reports whether an empty closed segment belongs in Past.Emptied. The cleaner leaves such segments, and a repair adds
// one after the remote part of a log. Neither has an entry in its time index.
func hadBatches(p *model.Partition, c *model.Copy, x extent.Extent, s *logdir.Segment, m extent.Missing) bool {
	l := c.Log
	if m.MayBeSparse {
		return hasTimes(s) && !mayBeCleaning(c)
	}
	if len(l.Lineage) > 0 && l.Lineage[0].From < m.To && m.From < lists.Last(l.Lineage).To {
		return false
	}
	return hasTimes(s) || !x.HasRemotePart() || spans.Overlaps(p.Uploaded(c), m.From, m.To)
}

// CheckpointedRange returns the offsets that the checkpoints of some log directories list for a partition, whether or not it still
// has a directory. file has the highest high watermark, and is nil if none is above the log start.
func CheckpointedRange(dirs []*logdir.LogDir, topic string, partition int32) (offsets replica.Span, file *logdir.File) {
	for _, d := range dirs {
		offsets.From = max(offsets.From, d.Named(topic, partition).LogStartLine().Proved)
		if watermark := d.Named(topic, partition).HighWatermark(); watermark.Proved > offsets.To {
			offsets.To = watermark.Proved
			file = watermark.File
		}
	}
	if offsets.From >= offsets.To {
		return offsets, nil
	}
	return offsets, file
}

// LostBeforeUpload returns the offsets of a copy's first local segments if their .log files were removed before they
// reached remote storage. It shows Past.Removed of a log with a remote part.
func LostBeforeUpload(p *model.Partition, c *model.Copy) (offsets replica.Span, isLost bool) {
	removed := Of(p, c).Removed
	if removed == nil || !p.TierOf(c).HasRemotePart() {
		return replica.Span{}, false
	}
	return replica.Span{From: removed.From, To: removed.To}, true
}
