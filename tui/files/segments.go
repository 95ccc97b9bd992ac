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

// segmentsScreen lists the segments of a partition directory. Tab switches to a table with one row for each file.
type segmentsScreen struct {
	*ui.Table
	directory
	segments  *ui.Table
	files     *ui.Table    // nil until it is shown
	list, all []segmentRow // the rows of the segment table and of the file table
	judged    fileFindings
	facts     map[*logdir.Segment]segmentFacts
	// unread counts the segments with a file that could not be read. firstUnread describes the
	// first such failure.
	unread      int
	firstUnread string
}

// nearRows is more than a screen has.
const nearRows = 100

// newSegments selects the segment that has a .log file, which may be nil.
func newSegments(d directory, selected *logdir.File) *segmentsScreen {
	s := &segmentsScreen{directory: d, segments: ui.NewTable(&ui.Rows{}, 1), facts: map[*logdir.Segment]segmentFacts{}}
	s.Table = s.segments
	s.listSegments(selected)
	if len(s.list) == 0 {
		s.showFiles()
	}
	return s
}

// listSegments makes the rows from the present analysis.
func (s *segmentsScreen) listSegments(selected *logdir.File) ui.Task {
	s.judged = s.findingsByFile()
	s.list = s.remoteRows()
	inReplica := map[*logdir.Segment]bool{}
	if s.c != nil {
		for _, x := range s.c.Log.Segments {
			inReplica[x] = true
		}
	}
	checkedBelow := s.indexesCheckedBelow()
	for _, x := range s.part.Segments {
		if x.Log == nil && x.Index == nil && x.TimeIndex == nil && x.TxnIndex == nil {
			continue // a producer snapshot alone, as at the log end
		}
		r := segmentRow{seg: x, file: filesOf(x)[0], state: s.stateOf(x, inReplica[x])}
		r.indexes = s.indexesOf(x, inReplica[x] && x.BaseOffset < checkedBelow)
		for _, f := range filesOf(x) {
			if found := s.judged.of(f); found.level > r.level {
				r.level, r.note = found.level, found.note
			}
		}
		s.list = append(s.list, r)
	}
	task := s.segments.SetRows(segmentRows(s.w, s.list, s.facts))
	if selected != nil {
		s.segments.SelectRow(slices.IndexFunc(s.list, func(r segmentRow) bool { return r.file == selected }))
	}
	return task
}

func (s *segmentsScreen) showFiles() {
	if s.files == nil {
		s.files = ui.NewTable(s.listFiles(), 1)
	}
	s.Table = s.files
}

func (s *segmentsScreen) listFiles() *ui.Rows {
	s.all = nil
	add := func(f *logdir.File, inLogDir bool) {
		found := s.judged.of(f)
		s.all = append(s.all, segmentRow{file: f, level: found.level, note: cmp.Or(found.note, f.Why), inLogDir: inLogDir})
	}
	for f := range s.part.AllFiles() {
		add(f, false)
	}
	for f := range s.part.LogDir.AllFiles() {
		if !f.Mode.IsDir() {
			add(f, true)
		}
	}
	return fileRows(s.w, s.all)
}

// Refresh takes the analysis of the partition when the session has one that has read more.
func (s *segmentsScreen) Refresh(ctl ui.Control) ui.Task {
	p := s.w.Cached(s.w.IndexOfDir(s.part))
	if p == nil || (s.p != nil && state.UnreadBytes(p) >= state.UnreadBytes(s.p)) || state.CopyIn(p, s.part) == nil {
		return nil
	}
	var selected *logdir.File
	if row := s.segments.Row(); row >= 0 {
		selected = s.list[row].file
	}
	s.p, s.c = p, state.CopyIn(p, s.part)
	s.segments.Reset(s.segments.Rows) // Remote segments may come before the others.
	task := s.listSegments(selected)
	if s.files != nil {
		ctl.Run(s.files.SetRows(s.listFiles()))
	}
	return task
}

// filesOf returns the files that a segment has, starting with the .log.
func filesOf(x *logdir.Segment) []*logdir.File {
	return slices.DeleteFunc([]*logdir.File{x.Log, x.Index, x.TimeIndex, x.TxnIndex, x.Snapshot}, func(f *logdir.File) bool { return f == nil })
}

// stateOf returns the text of a segment's state column. inReplica says whether the segment belongs
// to the replica that the screen shows.
func (s *segmentsScreen) stateOf(x *logdir.Segment, inReplica bool) string {
	switch {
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
		ui.Key("r", "records", "the records of this segment", s.openRecords),
		ui.Key("i", "index", "the entries of its index; tab lists the other indexes", s.openIndex),
		ui.Enter(words.If(s.Table == s.segments, "batches", "open"), "open the file"),
		ui.Tab(words.If(s.Table == s.segments, "every file", "segments")),
		ui.Key("c", "count and check", "count and check the batches, in the entire segment", s.count),
		ui.Key("E", "epochs", "leader-epoch-checkpoint: as written, loaded and regenerated", func(ctl ui.Control) { ctl.Push(newEpochFile(s.directory)) }),
	}
}

// selectedSegment returns the local segment under the cursor. Otherwise it says why there is none, and returns nil.
func (s *segmentsScreen) selectedSegment(ctl ui.Control) *logdir.Segment {
	file := s.selectedFile()
	at := slices.IndexFunc(s.part.Segments, func(x *logdir.Segment) bool { return slices.Contains(filesOf(x), file) })
	switch {
	case at >= 0:
		return s.part.Segments[at]
	case file == nil && s.Row() >= 0:
		ctl.Notify("only the remote tier has this segment")
	default:
		ctl.Notify("select a segment first")
	}
	return nil
}

func (s *segmentsScreen) openRecords(ctl ui.Control) {
	switch x := s.selectedSegment(ctl); {
	case x == nil:
	case x.Log == nil:
		ctl.Notify("this segment has no .log file")
	case s.part.Collected != nil: // A bundle has no positions.
		ctl.Open(batches.RecordsAt(s.logOf(x.Log), x.BaseOffset))
	default:
		ctl.Open(batches.RecordsRoute{Log: s.logOf(x.Log), Target: logseek.Position.At(0), Offset: -1})
	}
}

func (s *segmentsScreen) openIndex(ctl ui.Control) {
	switch x := s.selectedSegment(ctl); {
	case x == nil:
	case x.Index == nil:
		ctl.Notify("this segment has no .index file")
	default:
		ctl.Push(s.open(x.Index, -1))
	}
}

func (s *segmentsScreen) count(ctl ui.Control) {
	row := s.Row()
	if s.Table != s.segments || s.logAt(row) == nil {
		ctl.Notify("this row has no .log to count; select a segment")
		return
	}
	x := s.list[row].seg
	batches.CountFrames(s.logAt(row), ctl, func(c batches.FrameCount) {
		f := s.facts[x]
		f.Batches, f.FirstMs, f.LastMs, f.known = c.Batches, c.First, c.Last, true
		f.Contents = c.Contents
		s.facts[x] = f
		ctl.Run(s.Deliver(nil, ctl))
	})
}

// Start reads the ends of the segments in the background, first of those around the cursor.
func (s *segmentsScreen) Start() ui.Task {
	s.unread, s.firstUnread = 0, ""
	near := max(s.segments.Row()-nearRows, 0)
	return readFacts(slices.Concat(s.list[near:], s.list[:near]))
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
		if s.facts[f.segment] = f; f.problem != "" {
			s.unread, s.firstUnread = s.unread+1, cmp.Or(s.firstUnread, f.problem)
		}
	}
	return s.segments.SetRows(segmentRows(s.w, s.list, s.facts))
}

func (s *segmentsScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	switch tab := in.SwitchesPane(); {
	case tab && s.Table == s.segments:
		s.showFiles()
	case tab:
		s.Table = s.segments
	case in == ui.Open && s.selectedFile() != nil:
		ctl.Push(s.open(s.selectedFile(), -1))
	case in == ui.Open:
		s.selectedSegment(ctl)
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

// aboutLines is the room for the description of the selected segment.
const aboutLines = 2

func (s *segmentsScreen) View(w, h int, st *ui.Theme) string {
	if len(s.list)+len(s.all) == 0 {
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
	if s.Table != s.segments || s.Row() < 0 || h < 12 {
		return ui.Stack(lines, s.ViewTable(w, h-len(lines), st))
	}
	r := &s.list[s.Row()]
	about := st.Headline(r.level.When(r.level.Fault()), r.describe(s.facts[r.seg]), w, aboutLines)
	room := min(h-len(lines)-aboutLines-1, s.Len()+1)
	return ui.Stack(append(lines, s.ViewTable(w, room, st), st.Rule(w)), about...)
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
	var nearMs int64
	if row := s.segments.Row(); row >= 0 {
		nearMs = s.facts[s.list[row].seg].FirstMs
	}
	return batches.LogCommands(l, nearMs, func(l *batches.Log, t logseek.Target, ctl ui.Control) ui.Task {
		if t.Kind == logseek.Offset {
			l = l.AtSegment(l.SegmentOf(t.N))
		}
		ctl.Push(batches.NewList(s.w, l, t))
		return nil
	})
}
