package tui

import (
	"fmt"

	"kafsck/incident"
	"kafsck/internal/logseek"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
)

// segmentsScreen lists the segments of a directory and the files beside them, or with tab
// every file on a row of its own.
type segmentsScreen struct {
	*table
	w         *session
	p         *incident.Partition // nil: not judged
	c         *incident.Copy
	part      *logdir.Partition
	segments  *table
	files     *table
	list, all []segmentRow   // the rows of segments and of files
	facts     []segmentFacts // parallel to list
	// Segments of which a file could not be read, and the first such read.
	unread      int
	firstUnread string
}

func newSegments(w *session, p *incident.Partition, c *incident.Copy, part *logdir.Partition) *segmentsScreen {
	s := &segmentsScreen{w: w, p: p, c: c, part: part}
	levels := map[string]level{}
	note := map[string]string{}
	mine := map[*logdir.Segment]bool{}
	if p != nil {
		for i := range p.Findings {
			f := &p.Findings[i]
			if l := levelOf(f.Severity); f.At.File != "" && l > levels[f.At.File] {
				levels[f.At.File], note[f.At.File] = l, string(f.Code)
			}
		}
		for _, x := range c.Log.Segments {
			mine[x] = true
		}
	}
	inSegment := map[*logdir.File]bool{}
	for _, x := range part.Segments {
		r := segmentRow{seg: x, file: filesOf(x)[0], state: s.stateOf(x, mine[x])}
		for _, f := range filesOf(x) {
			inSegment[f] = true
			if l := levels[f.Path]; l > r.level {
				r.level, r.note = l, note[f.Path]
			}
			if f.Err != nil {
				r.level, r.note = levelUnread, f.Err.Error()
			}
		}
		s.list = append(s.list, r)
	}
	addFile := func(f *logdir.File, around bool) {
		r := segmentRow{file: f, state: "file", level: levels[f.Path], note: note[f.Path], inLogDir: around}
		if f.Err != nil {
			r.level, r.note = levelUnread, f.Err.Error()
		} else if r.note == "" {
			r.note = f.Why
		}
		s.all = append(s.all, r)
		if !inSegment[f] {
			s.list = append(s.list, r)
		}
	}
	for f := range part.AllFiles() {
		addFile(f, false)
	}
	for f := range part.LogDir.AllFiles() {
		if !f.Mode.IsDir() {
			addFile(f, true)
		}
	}
	s.facts = make([]segmentFacts, len(s.list))
	s.segments, s.files = newTable(segmentRows(w, s.list, s.facts), 1), newTable(fileRows(w, s.all), 1)
	s.table = s.segments
	return s
}

// filesOf are the files of a segment.
func filesOf(x *logdir.Segment) []*logdir.File {
	var out []*logdir.File
	for _, f := range []*logdir.File{x.Log, x.Index, x.TimeIndex, x.TxnIndex, x.Snapshot} {
		if f != nil {
			out = append(out, f)
		}
	}
	return out
}

// stateOf is what a segment is to the broker.
func (s *segmentsScreen) stateOf(x *logdir.Segment, mine bool) string {
	switch {
	case x.Log == nil && x.Index == nil && x.TimeIndex == nil && x.TxnIndex == nil:
		return "snapshot only"
	case x.Log == nil:
		return "no .log"
	case mine:
		return string(s.c.State)
	case s.c == nil && x.Suffix == logdir.NoSuffix:
		return s.part.State.String()
	case x.Suffix == logdir.Deleted:
		return string(replica.Deleted)
	case x.Suffix == logdir.Swap:
		return string(replica.Swap)
	case x.Suffix == logdir.Cleaned:
		return string(replica.Cleaned)
	}
	return "set aside"
}

func (s *segmentsScreen) title() string { return s.part.Dir }

func (s *segmentsScreen) command() string {
	if f := s.selectedFile(); f != nil && s.table == s.files {
		return visible.Command("kafsck", "dump", s.w.typed(f.Path))
	}
	return visible.Command("kafsck", "ls", s.w.typed(s.part.Dir))
}

func (s *segmentsScreen) bindings() []binding {
	return []binding{
		{keys: []string{"c"}, intent: "count", help: "count and check all batches of the segment", hint: "count and check"},
		{keys: []string{"E"}, intent: "epochs", help: "leader-epoch-checkpoint as written, loaded and regenerated", hint: "epochs"},
	}
}

// start reads what is not in the names and sizes, in the background.
func (s *segmentsScreen) start() task {
	s.unread = 0
	return readFacts(s.list)
}

func (s *segmentsScreen) selectedFile() *logdir.File {
	switch {
	case s.row() < 0:
		return nil
	case s.table == s.files:
		return s.all[s.row()].file
	}
	return s.list[s.row()].file
}

func (s *segmentsScreen) deliver(v any, ctl control) task {
	switch v := v.(type) {
	case []segmentFacts:
		for _, f := range v {
			s.facts[f.row] = f
			if f.problem != "" {
				if s.unread++; s.unread == 1 {
					s.firstUnread = f.problem
				}
			}
		}
	case frameCount:
		ctl.notify("%s", v.text())
		for i := range s.list {
			if x := s.list[i].seg; x != nil && x.Log == v.file {
				f := &s.facts[i]
				f.Batches, f.FirstMs, f.LastMs, f.known = v.batches, v.first, v.last, true
			}
		}
	}
	return s.segments.setRows(segmentRows(s.w, s.list, s.facts))
}

func (s *segmentsScreen) handle(in intent, ctl control) task {
	r := s.row()
	switch in {
	case nextPane, prevPane:
		if s.table == s.segments {
			s.table = s.files
		} else {
			s.table = s.segments
		}
		return nil
	case "epochs":
		ctl.push(newEpochFile(s.w, s.p, s.c, s.part))
		return nil
	case "count":
		if s.table == s.segments && s.logAt(r) != nil {
			return countFrames(s.logAt(r))
		}
		ctl.notify("there is no .log to count here")
		return nil
	case open:
		if r >= 0 {
			ctl.push(openFile(s.w, s.p, s.c, s.part, s.selectedFile(), -1))
		}
	}
	return s.table.handle(in, ctl)
}

// logAt is the log of the segment on a row: the copy's own, or that of files beside it.
func (s *segmentsScreen) logAt(row int) *logFiles {
	if row < 0 || s.list[row].seg == nil || s.list[row].seg.Log == nil {
		return nil
	}
	return logOfFile(s.p, s.c, s.part, s.list[row].seg.Log)
}

func (s *segmentsScreen) view(w, h int, st *theme) string {
	if len(s.list) == 0 {
		return st.dim.Render("The directory is empty.")
	}
	var lines []string
	if h >= 12 {
		lines = append(lines, st.dim.Render(cut(visible.Escape(s.headline()), w)))
	}
	if s.unread > 0 {
		text := fmt.Sprintf("E not read: %s: ", words.Count(s.unread, "segment", "segments"))
		lines = append(lines, st.level(levelUnread).Render(cutPath(text, visible.Escape(s.firstUnread), w)))
	}
	return stack(lines, s.viewTable(w, h-len(lines), st))
}

func (s *segmentsScreen) headline() string {
	if s.c == nil {
		return s.part.Dir + "  not judged"
	}
	l := s.c.Log
	text := s.c.Dir + "  " + string(s.c.State) + "  "
	if s.c.Err != nil {
		text += "not read to its end"
	} else if l.LogEndOffset > l.LogStartOffset {
		text += "offsets " + words.Span(l.LogStartOffset, l.LogEndOffset)
	} else {
		text += "no records, log end offset " + itoa(l.LogEndOffset)
	}
	if l.HighWatermark != nil {
		text += "  high watermark " + itoa(*l.HighWatermark)
	}
	if l.RecoveryPoint != nil {
		text += "  recovery point " + itoa(*l.RecoveryPoint)
	}
	return text + "  " + words.Count(l.Batches, "batch", "batches")
}

func (s *segmentsScreen) commands() []command {
	var l *logFiles
	if s.c != nil {
		l = logOf(s.p, s.c)
	}
	for i := 0; l == nil && i < len(s.list); i++ {
		l = s.logAt(i)
	}
	if l == nil {
		return nil
	}
	return logCommands(l, func(l *logFiles, t logseek.Target, ctl control) task {
		if t.Kind == logseek.Offset {
			l = l.atSegment(l.SegmentOf(t.N))
		}
		ctl.push(newBatches(s.w, l, t))
		return nil
	})
}

func (s *segmentsScreen) hints() []keyHint {
	if s.table == s.segments {
		return []keyHint{{"enter", "open"}, {"tab", "every file"}}
	}
	return []keyHint{{"enter", "open"}, {"tab", "segments"}}
}
