package files

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/replica"
	"kafsck/tui/batches"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// segmentsScreen lists the segments and the other files of a partition directory. Tab switches to a
// table with one row for each file.
type segmentsScreen struct {
	*ui.Table
	directory
	segments  *ui.Table
	files     *ui.Table
	list, all []segmentRow   // the rows of the segment table and of the file table
	facts     []segmentFacts // one for each row of list
	// unread counts the segments with a file that could not be read. firstUnread describes the
	// first such failure.
	unread      int
	firstUnread string
}

func newSegments(d directory) *segmentsScreen {
	s, w, p, part := &segmentsScreen{directory: d}, d.w, d.p, d.part
	levels := map[string]narrate.Level{}
	note := map[string]string{}
	inReplica := map[*logdir.Segment]bool{}
	if p != nil {
		for i := range p.Findings {
			f := &p.Findings[i]
			if l := narrate.LevelOf(f.Severity); f.At.File != "" && l > levels[f.At.File] {
				levels[f.At.File], note[f.At.File] = l, string(f.Code)
			}
		}
		for _, x := range d.c.Log.Segments {
			inReplica[x] = true
		}
	}
	inSegment := map[*logdir.File]bool{}
	for _, x := range part.Segments {
		r := segmentRow{seg: x, file: filesOf(x)[0], state: s.stateOf(x, inReplica[x])}
		for _, f := range filesOf(x) {
			inSegment[f] = true
			if l := levels[f.Path]; l > r.level {
				r.level, r.note = l, note[f.Path]
			}
			if f.Err != nil {
				r.level, r.note = narrate.LevelUnread, f.Err.Error()
			}
		}
		s.list = append(s.list, r)
	}
	addFile := func(f *logdir.File, inLogDir bool) {
		r := segmentRow{file: f, state: "file", level: levels[f.Path], note: note[f.Path], inLogDir: inLogDir}
		if f.Err != nil {
			r.level, r.note = narrate.LevelUnread, f.Err.Error()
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
	s.segments, s.files = ui.NewTable(segmentRows(w, s.list, s.facts), 1), ui.NewTable(fileRows(w, s.all), 1)
	s.Table = s.segments
	return s
}

// filesOf returns the files that a segment has, starting with the .log.
func filesOf(x *logdir.Segment) []*logdir.File {
	return slices.DeleteFunc([]*logdir.File{x.Log, x.Index, x.TimeIndex, x.TxnIndex, x.Snapshot}, func(f *logdir.File) bool { return f == nil })
}

// stateOf returns the text of a segment's state column. inReplica says whether the segment belongs
// to the replica that the screen shows.
func (s *segmentsScreen) stateOf(x *logdir.Segment, inReplica bool) string {
	switch {
	case x.Log == nil && x.Index == nil && x.TimeIndex == nil && x.TxnIndex == nil:
		return "snapshot only"
	case x.Log == nil:
		return "no .log"
	case inReplica:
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

func (s *segmentsScreen) Title() string { return s.part.Dir }

func (s *segmentsScreen) Command() string {
	if f := s.selectedFile(); f != nil && s.Table == s.files {
		return visible.Command("kafsck", "dump", s.w.Typed(f.Path))
	}
	return visible.Command("kafsck", "ls", s.w.Typed(s.part.Dir))
}

func (s *segmentsScreen) Bindings() []ui.Binding {
	return []ui.Binding{
		ui.Enter("open", "open the file"),
		ui.Tab(words.If(s.Table == s.segments, "every file", "segments")),
		ui.Key("c", "count and check", "count and check the batches, in the entire segment", s.count),
		ui.Key("E", "epochs", "leader-epoch-checkpoint: as written, loaded and regenerated", func(ctl ui.Control) { ctl.Push(newEpochFile(s.directory)) }),
	}
}

func (s *segmentsScreen) count(ctl ui.Control) {
	row := s.Row()
	if s.Table != s.segments || s.logAt(row) == nil {
		ctl.Notify("this row has no .log to count; select a segment")
		return
	}
	batches.CountFrames(s.logAt(row), ctl, func(c batches.FrameCount) {
		f := &s.facts[row]
		f.Batches, f.FirstMs, f.LastMs, f.known = c.Batches, c.First, c.Last, true
		ctl.Run(s.Deliver(nil, ctl))
	})
}

// Start reads the timestamps and counts of the segments in the background.
func (s *segmentsScreen) Start() ui.Task {
	s.unread, s.firstUnread = 0, ""
	return readFacts(s.list)
}

func (s *segmentsScreen) selectedFile() *logdir.File {
	switch {
	case s.Row() < 0:
		return nil
	case s.Table == s.files:
		return s.all[s.Row()].file
	}
	return s.list[s.Row()].file
}

func (s *segmentsScreen) Deliver(v any, ctl ui.Control) ui.Task {
	fresh, _ := v.([]segmentFacts)
	for _, f := range fresh {
		if s.facts[f.row] = f; f.problem != "" {
			s.unread, s.firstUnread = s.unread+1, cmp.Or(s.firstUnread, f.problem)
		}
	}
	return s.segments.SetRows(segmentRows(s.w, s.list, s.facts))
}

func (s *segmentsScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	switch tab := in.SwitchesPane(); {
	case tab && s.Table == s.segments:
		s.Table = s.files
	case tab:
		s.Table = s.segments
	case in == ui.Open && s.Row() >= 0:
		ctl.Push(s.open(s.selectedFile(), -1))
	}
	return s.Table.Handle(in, ctl)
}

// logAt returns the log that contains the segment on a row, or nil if the row has no .log file.
func (s *segmentsScreen) logAt(row int) *batches.Log {
	if row < 0 || s.list[row].seg == nil || s.list[row].seg.Log == nil {
		return nil
	}
	return s.logOf(s.list[row].seg.Log)
}

func (s *segmentsScreen) View(w, h int, st *ui.Theme) string {
	if len(s.list) == 0 {
		return st.Dim.Render("The directory is empty.")
	}
	var lines []string
	if h >= 12 {
		lines = append(lines, st.Dim.Render(ui.Cut(visible.Escape(s.headline()), w)))
	}
	if s.unread > 0 {
		text := fmt.Sprintf("E not read: %s: ", words.Count(s.unread, "segment", "segments"))
		lines = append(lines, st.Level(narrate.LevelUnread).Render(ui.CutPath(text, visible.Escape(s.firstUnread), w)))
	}
	return ui.Stack(lines, s.ViewTable(w, h-len(lines), st))
}

func (s *segmentsScreen) headline() string {
	if s.c == nil {
		return s.part.Dir + "  not analysed"
	}
	l := s.c.Log
	text := s.c.Dir + words.Prefixed("  ", state.SetAside(s.c.State)) + "  "
	if s.c.Err != nil {
		text += "not read to its end"
	} else if l.LogEndOffset > l.LogStartOffset {
		text += "offsets " + words.Span(l.LogStartOffset, l.LogEndOffset)
	} else {
		text += "no records, log end offset " + ui.Itoa(l.LogEndOffset)
	}
	if l.HighWatermark != nil {
		text += "  high watermark " + ui.Itoa(*l.HighWatermark)
	}
	if l.RecoveryPoint != nil {
		text += "  recovery point " + ui.Itoa(*l.RecoveryPoint)
	}
	return text + "  " + words.Batches(l.Batches)
}

func (s *segmentsScreen) Commands() []ui.Command {
	var l *batches.Log
	if s.c != nil {
		l = batches.LogOf(s.p, s.c)
	}
	for i := 0; l == nil && i < len(s.list); i++ {
		l = s.logAt(i)
	}
	if l == nil {
		return nil
	}
	return batches.LogCommands(l, s.facts[max(s.segments.Row(), 0)].FirstMs, func(l *batches.Log, t logseek.Target, ctl ui.Control) ui.Task {
		if t.Kind == logseek.Offset {
			l = l.AtSegment(l.SegmentOf(t.N))
		}
		ctl.Push(batches.NewList(s.w, l, t))
		return nil
	})
}
