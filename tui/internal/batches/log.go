package batches

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/logseek"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/tui/internal/ui"
)

func hex32(n uint32) string { return fmt.Sprintf("0x%08x", n) }

// Log is the segments of one log with what is known about it. Tasks share it, so it is copied
// instead of changed.
type Log struct {
	logseek.Log
	part *logdir.Partition
	// Gaps: offsets may be missing, as in a compacted log.
	Gaps  bool
	copy  *incident.Copy // nil: not analysed
	state replica.State  // "": see State
}

// AtSegment is the same log at another segment.
func (l *Log) AtSegment(i int) *Log {
	other := *l
	other.At = i
	return &other
}

// LogOf is the log of a copy.
func LogOf(p *incident.Partition, c *incident.Copy) *Log {
	if c.Log == nil || c.Log.Partition == nil {
		return nil
	}
	l := &Log{part: c.Log.Partition, Log: logseek.Log{Segments: c.Log.Segments}, copy: c, state: c.State, Gaps: p == nil || p.Ruling.Policy != "delete"}
	if len(l.Segments) == 0 {
		return nil
	}
	return l
}

// LogContaining is the log that a .log file belongs to: those of its directory with the same
// suffix.
func LogContaining(part *logdir.Partition, file *logdir.File) *Log {
	l := &Log{part: part, Gaps: true}
	at := -1
	for _, s := range part.Segments {
		if s.Log == nil || s.Log.Suffix != file.Suffix {
			continue
		}
		if s.Log == file {
			at = len(l.Segments)
		}
		l.Segments = append(l.Segments, s)
	}
	if at < 0 {
		return nil
	}
	l.At = at
	return l
}

// LogOfSource is the log that some segment files form, before they are analysed.
func LogOfSource(src replica.Source) *Log {
	return &Log{part: src.Partition, Log: logseek.Log{Segments: src.Segments}, Gaps: true, state: src.State}
}

// Dir returns the directory of the log.
func (l *Log) Dir() *logdir.Partition { return l.part }

// State says whether the log is a replica, or how its files were set aside.
func (l *Log) State() replica.State {
	if l.state != "" {
		return l.state
	}
	if suffix := l.File().Suffix; suffix != logdir.NoSuffix {
		return replica.State(strings.TrimPrefix(path.Ext(l.File().Name), "."))
	}
	return replica.State(l.part.State.String())
}

// OffsetsText returns ", offsets 0–199" for a log that was analysed, and "" for others.
func (l *Log) OffsetsText() string {
	if l.copy == nil || l.copy.Err != nil || l.copy.Log.Empty() {
		return ""
	}
	return ", " + words.Offsets(l.copy.Log.LogStartOffset, l.copy.Log.LogEndOffset)
}

// RecordsRoute leads to the list of a log's records.
type RecordsRoute struct {
	Log    *Log
	Target logseek.Target
	// Offset selects a record in the target's batch; -1 selects the first.
	Offset int64
}

// IsRoute implements ui.Route.
func (RecordsRoute) IsRoute() {}

// reader returns the log for use in a task, which shows its progress under label.
func (l *Log) reader(ctx context.Context, label string) logseek.Log {
	log := l.Log
	log.ReadAhead = incident.CoresToSpare()
	log.Progress = func(total int64) func(int64) { return ui.Progress(ctx, label, total, true) }
	return log
}

// withoutIndex returns a copy of the log that ignores the current segment's indexes.
func (l *Log) withoutIndex() *Log {
	other := *l
	other.Segments = slices.Clone(l.Segments)
	plain := *other.Segments[l.At]
	plain.Index, plain.TimeIndex = nil, nil
	other.Segments[l.At] = &plain
	return &other
}

// SnapshotLog presents a metadata snapshot or a bootstrap file as a log of one segment.
func SnapshotLog(part *logdir.Partition, f *logdir.File) *Log {
	return &Log{Log: logseek.Log{Segments: []*logdir.Segment{{Log: f}}}, part: part, Gaps: true}
}

// LogOfFile is the log that a .log file is a part of: that of the copy, if it is one of
// its segments.
func LogOfFile(p *incident.Partition, c *incident.Copy, part *logdir.Partition, f *logdir.File) *Log {
	if p != nil && c != nil {
		if l := LogOf(p, c); l != nil {
			for i, x := range l.Segments {
				if x.Log == f {
					l.At = i
					return l
				}
			}
		}
	}
	return LogContaining(part, f)
}

// OpenRecords opens the records of a directory at their start, without waiting for any analysis. A directory without
// a segment gives those of its newest metadata snapshot. It reports whether there was anything to open; dir may be nil.
func OpenRecords(dir *logdir.Partition, ctl ui.Control) bool {
	if dir == nil {
		return false
	}
	live := slices.IndexFunc(dir.Segments, func(s *logdir.Segment) bool { return s.Log != nil && s.Log.Suffix == logdir.NoSuffix })
	var l *Log
	switch n := len(dir.Snapshots); {
	case live >= 0:
		l = LogContaining(dir, dir.Segments[live].Log)
	case n > 0:
		l = SnapshotLog(dir, dir.Snapshots[n-1])
	case len(dir.Segments) > 0 && dir.Segments[0].Log != nil: // a .deleted file, for example
		l = LogContaining(dir, dir.Segments[0].Log)
	}
	if l != nil {
		ctl.Open(RecordsRoute{Log: l, Offset: -1})
	}
	return l != nil
}
