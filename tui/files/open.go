package files

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/tui/batches"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// directory is a partition directory. p and c are its analysis, and nil if it has none yet.
type directory struct {
	w    *state.Session
	p    *model.Partition
	c    *model.Copy
	part *logdir.Partition
}

// logOf returns the log that a .log file of the directory belongs to, or nil.
func (d directory) logOf(f *logdir.File) *batches.Log { return batches.LogOfFile(d.p, d.c, d.part, f) }

// OpenFinding returns the screen for the file and position that a finding points at, or nil if there is no such file.
// index is the index of the finding's partition in Session.Refs, or -1.
func OpenFinding(w *state.Session, index int, f *finding.Finding) ui.Screen {
	part, file := fileNamed(w, f.At.File)
	if file == nil {
		return nil
	}
	d := directory{w: w, part: part}
	if p := w.Cached(index); p != nil && state.CopyIn(p, part) != nil {
		d.p, d.c = p, state.CopyIn(p, part)
	}
	switch l := d.logOf(file); {
	case l != nil && f.At.Position >= 0:
		return batches.NewBatch(w, l, logseek.Position.At(f.At.Position), f)
	case l != nil && f.At.From >= 0 && l.SegmentOf(f.At.From) == l.At:
		return batches.NewBatch(w, l, logseek.Offset.At(f.At.From), f)
	}
	return d.open(file, f.At.Position)
}

// fileNamed finds a file by the path that is shown to the user. For a file directly in a log directory it returns an
// empty partition, named after the metadata log because bootstrap.checkpoint holds metadata records.
func fileNamed(w *state.Session, path string) (*logdir.Partition, *logdir.File) {
	if path == "" || w.Source == nil {
		return nil, nil
	}
	for _, ld := range w.Source.Incident.Case.LogDirs() {
		for _, p := range append(slices.Clip(ld.Partitions), ld.Metadata) {
			if p == nil || p.Dir != "." && !strings.HasPrefix(path, p.Dir+"/") && len(ld.Partitions) > 1 {
				continue
			}
			for f := range p.AllFiles() {
				if f.Path == path {
					return p, f
				}
			}
		}
		for f := range ld.AllFiles() {
			if f.Path == path && !f.Mode.IsDir() {
				return &logdir.Partition{LogDir: ld, Topic: logdir.MetadataTopic}, f
			}
		}
	}
	return nil, nil
}

// open returns the screen for a file. In an index file it selects the entry at position.
func (d directory) open(f *logdir.File, position int64) ui.Screen {
	switch f.Kind {
	case logdir.KindLog:
		if l := d.logOf(f); l != nil {
			return batches.NewList(d.w, l, logseek.Target{})
		}
	case logdir.KindMetadataSnapshot, logdir.KindBootstrap:
		if d.part.Topic == logdir.MetadataTopic { // the topic decides how the records are decoded
			return batches.NewList(d.w, batches.SnapshotLog(d.part, f), logseek.Target{})
		}
	case logdir.KindIndex, logdir.KindTimeIndex, logdir.KindTxnIndex, logdir.KindProducerSnapshot:
		return &entriesScreen{ui.NewList(0), d, f, position}
	case logdir.KindEpochs:
		if d.p != nil || d.w.IndexOfDir(d.part) >= 0 {
			return newEpochFile(d)
		}
	}
	return NewTextFile(d.w, f)
}

// OpenSegments returns the table of the segments and other files of a copy that has been read.
func OpenSegments(w *state.Session, p *model.Partition, c *model.Copy) ui.Screen {
	return newSegments(directory{w, p, c, c.Log.Partition}, nil)
}

// OpenSegmentsAt is like OpenSegments for the directory of a log, and selects the log's current segment. p may be nil.
func OpenSegmentsAt(w *state.Session, p *model.Partition, l *batches.Log) ui.Screen {
	d := directory{w: w, part: l.Dir()}
	if p != nil && state.CopyIn(p, d.part) != nil {
		d.p, d.c = p, state.CopyIn(p, d.part)
	}
	return newSegments(d, l.File())
}

// OpenCopy opens the segments of a copy, or says why it cannot. c may be nil.
func OpenCopy(w *state.Session, p *model.Partition, c *model.Copy, ctl ui.Control) {
	switch {
	case c != nil && c.Log != nil && c.Log.Partition != nil: // the files can be listed even after an error
		ctl.Push(OpenSegments(w, p, c))
	case c != nil && c.Err != nil:
		ctl.Warn("this copy could not be read: %v", c.Err)
	default:
		ctl.Warn("no copy that was read is selected")
	}
}

// OpenDirectory opens the segments of partition i without waiting for its analysis. broker selects
// the replica; if it is empty, the first replica is used.
func OpenDirectory(w *state.Session, i int, broker string) (ui.Screen, error) {
	if p := w.Cached(i); p != nil {
		for _, c := range p.Copies {
			if (broker == "" || c.Broker.Name == broker) && c.Log != nil {
				return OpenSegments(w, p, c), nil
			}
		}
	}
	for _, part := range w.DirsOf(w.Refs[i]) {
		if broker == "" || part.LogDir.Broker.String() == broker {
			return newSegments(directory{w: w, part: part}, nil), nil
		}
	}
	return nil, fmt.Errorf("found no directory for %s on broker %s", w.Refs[i].Name, broker)
}
