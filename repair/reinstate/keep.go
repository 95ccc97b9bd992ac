package reinstate

import (
	"path"
	"slices"

	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// KeepClosedSegments keeps the indexes and producer snapshots of the closed segments, so that the repair only moves
// those segments and does not read their batches. The argument from is the log that l was read from. Its files must
// have been checked, and it must be in the root with the given index. Do not combine this with Stamp.
func (l *Log) KeepClosedSegments(root int, from *replica.Log) {
	intactBelow := intactFilesEnd(from)
	// The files of the later segments are rebuilt from the producer snapshot at which those segments begin.
	first := 0
	for i, s := range from.Segments {
		if i > 0 && l.Segments[i-1].Size > 0 && s.BaseOffset <= intactBelow && isCurrent(s.Snapshot) {
			first = i
		}
	}
	if first == 0 {
		return
	}
	l.rebuildsFrom = from.Segments[first].BaseOffset
	files := []*logdir.File{from.Segments[first].Snapshot}
	for _, s := range from.Segments[:first] {
		files = append(files, s.Index, s.TimeIndex, s.TxnIndex, s.Snapshot)
	}
	for _, f := range files {
		if !isCurrent(f) {
			continue
		}
		e := plan.Edit{Op: plan.Compose, File: f.Name}
		if f.Size > 0 {
			e.Pieces = []plan.Piece{{Root: root, File: assemble.FilePath(from.Partition, f.Name), Length: f.Size}}
		}
		l.kept = append(l.kept, e)
	}
}

func isCurrent(f *logdir.File) bool { return f != nil && f.Suffix == logdir.NoSuffix }

// intactFilesEnd returns an offset up to which a log's producer snapshots are intact. The indexes of the segments that
// begin below that offset are intact too.
func intactFilesEnd(l *replica.Log) int64 {
	end := l.LogEndOffset
	for _, a := range l.Anomalies.Kept {
		switch {
		case a.Kind == anomaly.Gap || a.Kind == anomaly.SegmentGap || a.Kind == anomaly.FutureTimestamp:
		case a.File != nil && a.File.Kind == logdir.KindProducerSnapshot:
			end = min(end, a.File.BaseOffset-1)
		case a.Segment >= 0 && a.Segment < len(l.Segments):
			end = min(end, l.Segments[a.Segment].BaseOffset)
		}
	}
	return end
}

// withKeptFiles replaces the edits that rebuild the files of closed segments in the directory dir.
func (l *Log) withKeptFiles(dir string, edits []plan.Edit) []plan.Edit {
	firstRebuilt := path.Join(dir, assemble.LogName(l.rebuildsFrom))
	edits = slices.DeleteFunc(edits, func(e plan.Edit) bool { return e.Op == plan.Rebuild && e.Logs[0] < firstRebuilt })
	for _, e := range l.kept {
		e.File = path.Join(dir, e.File)
		edits = append(edits, e)
	}
	return edits
}
