package reinstate

import (
	"errors"
	"math"
	"slices"

	"kafsck/epoch"
	"kafsck/format/bundle"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/epochfile"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/logread"
)

const endless = math.MaxInt64

// Log is an intact copy that is to become a live partition directory. Its indexes are built again, because a broker
// does not close the active segment of a directory that it sets aside.
type Log struct {
	assemble.NewLog
	// Records counts the data records from the log start offset on. Exact is false if some headers do not give a record
	// count.
	Records int64
	Exact   bool

	lineage epoch.Lineage
	stamp   *plan.Stamp
	// kept holds the edits that move the indexes and snapshots of the segments below the offset rebuildsFrom.
	kept         []plan.Edit
	rebuildsFrom int64
}

// Read lays out the log of a copy as a new log. The copy's files are in the root source, and the new log is for the
// root target.
func Read(r *assemble.Planner, source, target *assemble.Target, p *model.Partition, c *model.Copy) *Log {
	from := c.Log
	l := &Log{Exact: !from.HasLegacy, lineage: from.Lineage,
		NewLog: assemble.NewLog{Topic: p.Topic, Partition: p.Number, Start: from.LogStartOffset, End: from.LogEndOffset, Epochs: epochsToWrite(from), Snapshots: true}}
	for _, s := range from.Segments {
		l.Segments = append(l.Segments, assemble.NewSegment{Base: s.BaseOffset})
	}
	l.Records = Records(r.Reader, c, l.Start)
	summarized := false
	for b := range outline(r.Reader, from) {
		if b.Flaws != 0 {
			break // the torn end
		}
		s := &l.Segments[b.Segment]
		s.Size, s.Markers = b.Position+b.Length, s.Markers || b.Control()
		for i := b.Segment; b.Summary && i < len(l.Segments) && l.Segments[i].Base < b.Next(); i++ {
			l.Segments[i].Size, summarized = from.Segments[i].Log.Size, true // a later block corrects the size if the segment has a torn end
			l.Segments[i].Markers = l.Segments[i].Markers || from.Segments[i].TxnIndex != nil
		}
		l.Exact = l.Exact && !summarized && (b.Base >= l.Start || b.Next() <= l.Start)
	}
	for i := range l.Segments {
		switch s := &l.Segments[i]; {
		case s.Size == 0:
		case !source.Spec.Collected || source.Spec.BesideOnNode(&target.Spec):
			s.Pieces = []plan.Piece{{Root: source.Index, File: assemble.FilePath(from.Partition, from.Segments[i].Log.Name), Length: s.Size}}
		case r.Lacks(from, l.Segments[0].Base, l.End, bundle.Records): // request one range for the entire log, not one for each segment
		case i+1 < len(l.Segments):
			s.Pieces = r.Take(c, s.Base, l.Segments[i+1].Base)
		default:
			s.Pieces = r.Take(c, s.Base, l.End)
		}
	}
	if len(l.Segments) == 0 {
		l.Segments = []assemble.NewSegment{{Base: l.End}}
	}
	l.Line = &l.Start
	return l
}

// KeepRemotePart gives a log that keeps its topic id the start, the epochs and the producers of its remote part, if it has
// one. Kafka deletes the remote segments below the log start. Call it after KeepClosedSegments.
func (l *Log) KeepRemotePart(r *assemble.Planner, root *assemble.Target, p *model.Partition, c *model.Copy) error {
	start, hasRemotePart := assemble.RemoteStart(p, c)
	if !hasRemotePart {
		return nil
	}
	epochs, err := epochfile.ForNewLog(r.Reader, p, c, l.lineage, start, l.End, false)
	if refusal, isRefused := errors.AsType[*epochfile.NoRemoteEpochs](err); isRefused {
		return assemble.Refusef("%s needs a new leader-epoch-checkpoint, but %v", c.Dir, refusal)
	}
	l.Epochs = epochs
	l.Line = &start
	if len(l.kept) == 0 && intactFilesEnd(c.Log) >= l.Segments[0].Base {
		l.KeepFirstSnapshot(root, c.Log.Partition)
	}
	return err
}

// Stamp changes the headers of all batches.
func (l *Log) Stamp(s plan.Stamp) {
	if s.AddToProducerID != 0 || slices.ContainsFunc(l.lineage, func(r epoch.Range) bool { return r.Epoch != s.LeaderEpoch }) {
		l.stamp = &s
	}
	if l.Epochs = nil; len(l.lineage) > 0 {
		l.Epochs = epoch.Cache{{Epoch: s.LeaderEpoch, StartOffset: max(l.lineage[0].From, l.Start)}}
	}
}

// Append adds transaction markers in a segment of their own.
func (l *Log) Append(markers []plan.NewBatch) {
	if len(markers) == 0 {
		return
	}
	l.Segments = slices.DeleteFunc(l.Segments, func(s assemble.NewSegment) bool { return s.Base == l.End })
	l.Segments = append(l.Segments, assemble.NewSegment{Base: l.End, Generated: markers, Markers: true})
	l.End += int64(len(markers))
}

// Action returns the action that writes the log into a root. It replaces the files of the live directory of that
// name, if there is one. The caller describes the action.
func (l *Log) Action(kind plan.Kind, t *assemble.Target) (plan.Action, plan.Promise) {
	promise := l.Promise(t.Index)
	if l.Exact {
		promise.Records = new(l.Records)
	}
	a := plan.Action{Kind: kind, Root: t.Index, Partition: promise.Partition, Dir: promise.Dir, Edits: l.withKeptFiles(promise.Dir, l.Edits(false))}
	written := map[string]bool{}
	for e := range lists.Pointers(a.Edits) {
		written[e.File] = true
		switch {
		case e.Op == plan.Compose && len(e.Pieces) > 0:
			e.Stamp = l.stamp
		case e.Op == plan.Line && e.File == plan.LogStarts && l.Start == 0:
			e.Line.Offset = nil // Kafka writes no line for a log that starts at 0
		}
	}
	if old := t.Live[a.Dir]; old != nil {
		for f := range old.AllFiles() {
			if name := assemble.FilePath(old, f.Name); !written[name] && !f.Mode.IsDir() {
				a.AddEdits(assemble.Remove(name))
			}
		}
	}
	return a, promise
}

// Remove returns the edit that removes a directory from its log directory, or no edit if the directory has no files.
func Remove(dir *logdir.Partition) []plan.Edit {
	for f := range dir.AllFiles() {
		if !f.Mode.IsDir() {
			return []plan.Edit{assemble.Remove(assemble.DirName(dir))}
		}
	}
	return nil
}

// Records counts the data records of a copy from an offset on. A failed read is recorded in r.
func Records(r *logread.Reader, c *model.Copy, from int64) int64 {
	defer c.Log.Release()
	n, _, err := incident.EstimateRecords(c, from, c.Log.LogEndOffset)
	r.Check(err)
	return n
}

// epochsToWrite returns the entries of the new leader-epoch-checkpoint. It prefers the old file, which also has the
// epochs whose batches were compacted away, unless that file is older than the batches.
func epochsToWrite(l *replica.Log) epoch.Cache {
	if loaded := l.CredibleLoaded().TruncateFromEnd(l.LogEndOffset); len(loaded) > 0 && loaded.Latest() >= l.Epochs().Latest() {
		return loaded
	}
	return l.Lineage.Rebuild()
}
