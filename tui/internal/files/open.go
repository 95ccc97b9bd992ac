package files

import (
	"fmt"
	"strings"

	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/logseek"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/tui/internal/batches"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// OpenOffset opens the batch that contains an offset, and selects that record.
func OpenOffset(w *state.Session, p *incident.Partition, c *incident.Copy, offset int64) ui.Screen {
	l := batches.LogOf(p, c)
	if l == nil {
		return OpenSegments(w, p, c)
	}
	return batches.NewBatch(w, l.AtSegment(l.SegmentOf(offset)), logseek.Offset.At(offset), nil)
}

// OpenFinding opens the file and position that a finding points at. If there is no such file, it
// shows the finding's text. part is the partition's index in Session.Refs, or -1 if the finding is
// not about a partition.
func OpenFinding(w *state.Session, part int, f *finding.Finding) ui.Screen {
	var p *incident.Partition
	if part >= 0 {
		p = w.Cached(part)
	}
	dir, file := fileNamed(w, f.At.File)
	if file == nil {
		return findingPage(w, f)
	}
	var c *incident.Copy
	if p != nil {
		for _, x := range p.Copies {
			if x.Log != nil && x.Log.Partition == dir && (c == nil || x.State == replica.Live) {
				c = x
			}
		}
	}
	switch {
	case dir == nil:
		return openLogDirFile(w, file)
	case file.Kind != logdir.KindLog:
		return openFile(w, p, c, dir, file, f.At.Position)
	}
	l := batches.LogOfFile(p, c, dir, file)
	switch {
	case l == nil:
		return findingPage(w, f)
	case f.At.Position >= 0:
		return batches.NewBatch(w, l, logseek.Position.At(f.At.Position), f)
	case f.At.From >= 0 && l.SegmentOf(f.At.From) == l.At:
		return batches.NewBatch(w, l, logseek.Offset.At(f.At.From), f)
	}
	return batches.NewList(w, l, logseek.Target{})
}

// findingPage returns a screen with the text of a finding.
func findingPage(w *state.Session, f *finding.Finding) ui.Screen {
	lines := []string{f.Severity.String() + " " + string(f.Code), "", f.Summary, ""}
	for _, e := range f.Evidence {
		lines = append(lines, e.Claim+words.Prefixed(": expected ", e.Want)+words.Prefixed(", found ", e.Got))
	}
	for _, t := range []string{f.Kafka, f.Next, f.At.File} {
		if t != "" {
			lines = append(lines, "", t)
		}
	}
	return ui.NewPage(string(f.Code), w.PartitionCommand(f.At.Partition, "check"), lines)
}

// fileNamed finds a file by the path that is shown to the user. The partition is nil if the file
// lies directly in a log directory.
func fileNamed(w *state.Session, path string) (*logdir.Partition, *logdir.File) {
	if path == "" || w.Source == nil {
		return nil, nil
	}
	for _, b := range w.Source.Incident.Case.Brokers {
		for _, ld := range b.Dirs {
			parts := ld.Partitions
			if ld.Metadata != nil {
				parts = append(parts[:len(parts):len(parts)], ld.Metadata)
			}
			for _, p := range parts {
				if p.Dir != "." && !strings.HasPrefix(path, p.Dir+"/") && len(parts) > 1 {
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
					return nil, f
				}
			}
		}
	}
	return nil, nil
}

// openFile opens a file of a partition directory. In an index file it selects the entry at
// position. p and c are nil if the partition has not been analysed.
func openFile(w *state.Session, p *incident.Partition, c *incident.Copy, part *logdir.Partition, f *logdir.File, position int64) ui.Screen {
	switch f.Kind {
	case logdir.KindLog:
		if l := batches.LogOfFile(p, c, part, f); l != nil {
			return batches.NewList(w, l, logseek.Target{})
		}
	case logdir.KindMetadataSnapshot:
		return batches.NewList(w, batches.SnapshotLog(part, f), logseek.Target{})
	case logdir.KindIndex, logdir.KindTimeIndex, logdir.KindTxnIndex, logdir.KindProducerSnapshot:
		return newEntries(w, p, c, part, f, position)
	case logdir.KindEpochs:
		if p != nil || w.IndexOf(part.Name()) >= 0 {
			return newEpochFile(w, p, c, part)
		}
	}
	return NewTextFile(w, f)
}

// openLogDirFile opens a file that lies directly in a log directory.
func openLogDirFile(w *state.Session, f *logdir.File) ui.Screen {
	if f.Kind == logdir.KindBootstrap {
		for _, b := range w.Source.Incident.Case.Brokers {
			for _, ld := range b.Dirs {
				if ld.Bootstrap == f {
					part := ld.Metadata
					if part == nil {
						part = &logdir.Partition{LogDir: ld, Topic: "__cluster_metadata"}
					}
					return batches.NewList(w, batches.SnapshotLog(part, f), logseek.Target{})
				}
			}
		}
	}
	return NewTextFile(w, f)
}

// OpenSegments opens the table of a replica's segments and other files.
func OpenSegments(w *state.Session, p *incident.Partition, c *incident.Copy) ui.Screen {
	if c.Log == nil || c.Log.Partition == nil {
		text := "This replica could not be read."
		if c.Err != nil {
			text += " " + c.Err.Error()
		}
		return ui.NewPage(c.Dir, w.Command("ls"), []string{text})
	}
	return newSegments(w, p, c, c.Log.Partition)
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
	for _, b := range w.Source.Incident.Case.Brokers {
		if broker != "" && b.String() != broker {
			continue
		}
		for _, ld := range b.Dirs {
			for _, part := range ld.Partitions {
				if part.Topic == w.Refs[i].Topic && part.Partition == w.Refs[i].Number {
					return newSegments(w, nil, nil, part), nil
				}
			}
		}
	}
	return nil, fmt.Errorf("found no directory for %s on broker %s", w.Refs[i].Name, broker)
}
