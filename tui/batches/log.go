package batches

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/replica"
	"kafsck/report/jsonline"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// Log holds the segments of one log and what is known about the log. Tasks share a Log, so it is copied instead of
// changed.
type Log struct {
	logseek.Log
	part *logdir.Partition
	// Gaps means that offsets may be missing, as in a compacted log.
	Gaps  bool
	copy  *model.Copy   // nil: not analysed
	state replica.State // "": see State
}

// AtSegment is the same log at another segment.
func (l *Log) AtSegment(i int) *Log {
	other := *l
	other.At = i
	return &other
}

// LogOf returns the log of a copy, or nil if it has no segments.
func LogOf(p *model.Partition, c *model.Copy) *Log {
	if c.Log == nil || c.Log.Partition == nil || len(c.Log.Segments) == 0 {
		return nil
	}
	return &Log{part: c.Log.Partition, Log: logseek.Log{Segments: c.Log.Segments}, copy: c, state: c.State, Gaps: p.Ruling.Policy != "delete"}
}

// LiveLog returns the log that a broker would load from a directory, or nil.
func LiveLog(dir *logdir.Partition) *Log {
	for _, s := range dir.Segments {
		if s.Log != nil && s.Log.Suffix == logdir.NoSuffix {
			return LogContaining(dir, s.Log)
		}
	}
	return nil
}

// LogContaining returns the log that a .log file belongs to, which consists of the directory's segments with the same
// suffix.
func LogContaining(part *logdir.Partition, file *logdir.File) *Log {
	l := &Log{part: part, Gaps: true}
	l.Segments = lists.Without(part.Segments, func(s *logdir.Segment) bool { return s.Log == nil || s.Log.Suffix != file.Suffix })
	return l.atFile(file)
}

// atFile returns the log positioned at the segment of file, or nil if it has no such segment. l may be nil.
func (l *Log) atFile(file *logdir.File) *Log {
	if l != nil {
		if i := slices.IndexFunc(l.Segments, func(s *logdir.Segment) bool { return s.Log == file }); i >= 0 {
			return l.AtSegment(i)
		}
	}
	return nil
}

// LogOfSource is the log that some segment files form, before they are analysed.
func LogOfSource(src replica.Source) *Log {
	return &Log{part: src.Partition, Log: logseek.Log{Segments: src.Segments}, Gaps: true, state: src.State}
}

// Dir returns the directory of the log.
func (l *Log) Dir() *logdir.Partition { return l.part }

// Place identifies the current segment in a line of JSON.
func (l *Log) Place() jsonline.Place {
	broker := l.part.LogDir.Broker
	return jsonline.Place{
		Partition: jsonline.Text(words.If(l.part.Partition >= 0, l.part.Name(), "")),
		TopicID:   jsonline.Text(words.If(l.part.HasTopicID, l.part.TopicID.String(), "")),
		Broker:    jsonline.BrokerOf(model.BrokerRef{ID: broker.ID, Known: broker.IDKnown, Name: broker.String()}),
		File:      l.File().Path,
	}
}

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

// RecordsAt returns the route to the record with an offset. -1 means the start of the log.
func RecordsAt(l *Log, offset int64) RecordsRoute {
	if offset < 0 {
		return RecordsRoute{Log: l, Offset: -1}
	}
	return RecordsRoute{l, logseek.Offset.At(offset), offset}
}

// IsRoute implements ui.Route.
func (RecordsRoute) IsRoute() {}

// reader returns the log for use in a task, which shows its progress under label.
func (l *Log) reader(ctx context.Context, label string) logseek.Log {
	log := l.Log
	log.ReadAhead = reader.CoresToSpare()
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

// LogOfFile returns the log that a .log file belongs to. It prefers the copy's log if the file is one of its segments.
func LogOfFile(p *model.Partition, c *model.Copy, part *logdir.Partition, f *logdir.File) *Log {
	if c != nil {
		return cmp.Or(LogOf(p, c).atFile(f), LogContaining(part, f))
	}
	return LogContaining(part, f)
}

// OpenRecords opens the records of a directory at their start, without waiting for any analysis. If the directory has
// no segment, it opens the newest metadata snapshot. It reports whether there was anything to open. dir may be nil.
func OpenRecords(dir *logdir.Partition, ctl ui.Control) bool {
	l := MainLog(dir)
	if l != nil {
		ctl.Open(RecordsAt(l, -1))
	}
	return l != nil
}

// MainLog returns the log that OpenRecords opens, or nil. dir may be nil.
func MainLog(dir *logdir.Partition) *Log {
	if dir == nil {
		return nil
	}
	l := LiveLog(dir)
	switch n := len(dir.Snapshots); {
	case l != nil:
	case n > 0:
		l = SnapshotLog(dir, dir.Snapshots[n-1])
	case len(dir.Segments) > 0 && dir.Segments[0].Log != nil: // a .deleted file, for example
		l = LogContaining(dir, dir.Segments[0].Log)
	}
	return l
}

// MetadataKey binds r to the records of the metadata log.
func MetadataKey(w *state.Session) ui.Binding {
	return ui.Key("r", "records", "records of the metadata log", func(ctl ui.Control) {
		if !OpenRecords(w.MetadataDirectory(), ctl) {
			ctl.Notify("no metadata log is among these inputs")
		}
	})
}
