package repair

import (
	"math"
	"path"
	"slices"

	"kafsck/batch"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/segment"
)

// plannedLog returns the directory's .log files as they will be after its actions.
func (w *dirPlanner) plannedLog() assemble.PlannedLog {
	byName, logs := map[string]*logdir.File{}, assemble.PlannedLog{}
	for f := range w.dir.AllFiles() {
		if f.Kind != logdir.KindLog {
			continue
		}
		name := w.path(f.Name)
		if byName[name] = f; f.Suffix == logdir.NoSuffix {
			logs[name] = []assemble.FileRange{{File: f, To: f.Size}}
		}
	}
	for _, op := range []plan.Op{plan.Remove, plan.Rename, plan.Compose, plan.Generate} { // a name must be free before it is used again
		for i := w.firstAction; i < len(w.Plan.Actions); i++ {
			a := &w.Plan.Actions[i]
			if a.Root != w.t.Index || a.Dir != assemble.DirName(w.dir) {
				continue
			}
			for _, e := range a.Edits {
				if e.Op != op {
					continue
				}
				switch f := byName[e.File]; {
				case op == plan.Rename && f != nil && path.Ext(e.To) == ".log":
					logs[e.To] = []assemble.FileRange{{File: f, To: f.Size}}
					delete(logs, e.File)
				case op == plan.Generate:
					logs[e.File] = nil // a generated file has no bytes from any input
				case op != plan.Compose:
					delete(logs, e.File)
				case path.Ext(e.File) == ".log":
					logs[e.File] = w.Ranges(e.Pieces)
				}
			}
		}
	}
	return logs
}

// countRecords counts the data records of the planned log by its headers. It returns nil if damaged bytes stay,
// or if a batch with fewer records than offsets straddles an end of the log.
func (w *dirPlanner) countRecords(p *plan.Promise) *int64 {
	if w.log.Swapped && !w.swapPlanned {
		return nil // the start will finish the interrupted compaction, and so load other segments than these
	}
	planned := w.plannedLog()
	if !w.changesLogs() && !w.swapPlanned && w.log.Bytes > readEntirely {
		return nil // no record changes, so a count is not worth reading a large log again
	}
	n := w.takeUnchanged(planned, p) + w.newTombstones()
	var unzip batch.Decompressor
	for f := range planned.Frames(w.Reader) {
		switch {
		case f.Damage != nil || f.Kind != segment.Batch && f.Kind != segment.Legacy:
			return nil
		case f.Kind == segment.Legacy:
			for r, err := range segment.StoredRecords(f, &unzip) {
				if err != nil {
					return nil
				}
				if r.Offset >= p.LogStartOffset && r.Offset < p.LogEndOffset {
					n++
				}
			}
		case f.Batch.Attributes.Control():
		default:
			b := &f.Batch.Header
			from, to := max(b.BaseOffset, p.LogStartOffset), min(b.NextOffset(), p.LogEndOffset)
			switch {
			case from >= to:
			case from == b.BaseOffset && to == b.NextOffset():
				n += int64(b.RecordCount)
			case int64(b.RecordCount) == b.NextOffset()-b.BaseOffset:
				n += to - from
			default:
				return nil
			}
		}
	}
	return &n
}

// promise returns the state that a broker will find when it starts, without the record count.
func (w *dirPlanner) promise() plan.Promise {
	pr := plan.Promise{Root: w.t.Index, Dir: assemble.DirName(w.dir), Partition: w.p.Name, LogStartOffset: w.start, LogEndOffset: w.end}
	if next := w.resumesAt(); next > w.end {
		pr.LogEndOffset = next
		pr.Epochs = assemble.EpochPairs(nil)
		return pr
	}
	cut := w.epochs.Old.Loaded
	if w.edited("leader-epoch-checkpoint") {
		cut = w.lineage
		if line, _ := w.dir.LogStartLine().Loaded(); w.copy.State.Served() && line >= 0 && line <= w.end && !w.setsLine(plan.LogStarts) {
			cut = cut.TruncateFromEnd(w.end).TruncateFromStart(line)
		}
	}
	cut = cut.TruncateFromEnd(w.end)
	if w.newStartLine > 0 {
		cut = cut.TruncateFromStart(w.newStartLine)
	}
	pr.Epochs = assemble.EpochPairs(cut)
	return pr
}

// takeUnchanged removes the unchanged segments from a planned log, and returns the number of their data records. The
// first pass has kept their headers, so counting them reads nothing.
func (w *dirPlanner) takeUnchanged(planned assemble.PlannedLog, p *plan.Promise) (records int64) {
	l := w.log
	if len(l.Segments) < 2 || l.HasFlaws() || l.HasLegacy || l.Bytes != l.BytesVerified {
		return 0
	}
	counts, outside := make([]int64, len(l.Segments)), make([]bool, len(l.Segments))
	for b := range w.Blocks(l, math.MinInt64, math.MaxInt64) {
		outside[b.Segment] = outside[b.Segment] || b.Base < p.LogStartOffset || b.Next() > p.LogEndOffset || b.Last < b.Base
		if !b.Control() {
			counts[b.Segment] += int64(b.Records)
		}
	}
	for i, s := range l.Segments {
		if name := w.path(s.Log.Name); !outside[i] && slices.Equal(planned[name], []assemble.FileRange{{File: s.Log, To: s.Log.Size}}) {
			records += counts[i]
			delete(planned, name)
		}
	}
	return records
}
