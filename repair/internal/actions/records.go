package actions

import (
	"fmt"
	"io"
	"maps"
	"path"
	"slices"

	"kafsck/batch"
	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/plan"
	"kafsck/segment"
)

// records counts the records that a reader of the promised log gets, those of control batches left
// out: by the headers of the batches that the actions on this directory leave and bring. nil where
// bytes stay that are no batch, or where a batch reaches over an end of the log and has fewer
// records than offsets.
func (w *work) records(p *plan.Promise) *int64 {
	logs := w.promised()
	var total int64
	var unzip batch.Decompressor
	for _, name := range slices.Sorted(maps.Keys(logs)) {
		for _, s := range logs[name] {
			n, known, err := w.count(s, p, &unzip)
			if !w.Check(err) || !known {
				return nil
			}
			total += n
		}
	}
	return &total
}

// promised are the .log files of the directory as the actions on it leave them, by name.
func (w *work) promised() map[string][]assemble.FileRange {
	byName, logs := map[string]*logdir.File{}, map[string][]assemble.FileRange{}
	for f := range w.dir.AllFiles() {
		if f.Kind != logdir.KindLog {
			continue
		}
		name := assemble.FilePath(w.dir, f.Name)
		if byName[name] = f; f.Suffix == logdir.NoSuffix {
			logs[name] = []assemble.FileRange{{File: f, To: f.Size}}
		}
	}
	for _, op := range []plan.Op{plan.Remove, plan.Rename, plan.Compose} { // names become free before they are taken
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
				case op != plan.Compose:
					delete(logs, e.File)
				case path.Ext(e.File) == ".log":
					logs[e.File] = nil
					for _, x := range e.Pieces {
						logs[e.File] = append(logs[e.File], assemble.FileRange{File: w.FileOf(x), From: x.Position, To: x.Position + x.Length})
					}
				}
			}
		}
	}
	return logs
}

// count counts the records of a run of whole batches within the promised log.
func (w *work) count(s assemble.FileRange, p *plan.Promise, unzip *batch.Decompressor) (n int64, known bool, err error) {
	if s.File == nil {
		return 0, false, nil
	}
	if s.From >= s.To {
		return 0, true, nil
	}
	h, err := s.File.Open()
	if err != nil {
		return 0, false, err
	}
	defer h.Close()
	for f, err := range segment.Walk(io.NewSectionReader(h, s.From, s.To-s.From), s.To-s.From, segment.ScanOptions{}) {
		if err != nil {
			return 0, false, fmt.Errorf("%s: %w", s.File.Path, err)
		}
		if err := w.Ctx.Err(); err != nil {
			return 0, false, err
		}
		switch {
		case f.Damage != nil || f.Kind != segment.Batch && f.Kind != segment.Legacy:
			return 0, false, nil
		case f.Kind == segment.Legacy:
			if f.Raw == nil {
				return 0, false, nil
			}
			for r, err := range batch.LegacyRecords(f.Raw, unzip) {
				if err != nil {
					return 0, false, nil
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
				return 0, false, nil
			}
		}
	}
	return n, true, nil
}
