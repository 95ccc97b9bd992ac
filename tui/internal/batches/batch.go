package batches

import (
	"slices"

	"kafsck/finding"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/logseek"
	"kafsck/segment"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// batchScreen shows the fields of one frame beside its bytes. A selection on one side is
// highlighted on the other.
type batchScreen struct {
	batchCursor
	finding *finding.Finding // what it was opened for, or nil

	fixed  []field      // of the frame
	opened []openRecord // records whose fields are shown, ascending
	cursor int          // line of the tree
	top    int
	height int

	hex        ui.HexPane
	in         space // of the bytes at the right
	inHex      bool  // the keys go to the bytes
	wantedByte int64 // byte of the file that was asked for, -1 none
	// wantedRecord counts from 1; 0 means none.
	wantedRecord int
}

// openRecord is a record whose fields are shown.
type openRecord struct {
	record int
	fields []field
	peek   bool // only because the cursor in the bytes is in it
}

func NewBatch(w *state.Session, l *Log, t logseek.Target, f *finding.Finding) ui.Screen {
	s := &batchScreen{batchCursor: batchCursor{w: w, log: l, target: t}, finding: f, wantedByte: -1}
	if t.Kind == logseek.Position && f != nil {
		s.wantedByte = t.N
	}
	return s
}

// NewBatchAtRecord opens a batch with the fields of its nth record shown.
func NewBatchAtRecord(w *state.Session, l *Log, t logseek.Target, nth int) ui.Screen {
	return &batchScreen{batchCursor: batchCursor{w: w, log: l, target: t}, wantedByte: -1, wantedRecord: nth + 1}
}

func (s *batchScreen) Title() string {
	if s.data == nil {
		return "batch"
	}
	f := &s.data.frame
	if !f.InLog() {
		return f.Kind.String() + " at " + ui.Itoa(f.Pos)
	}
	first, last := s.data.offsets()
	if f.IsMessage() && !s.data.compressed {
		return "message " + words.Span(first, last+1)
	}
	return "batch " + words.Span(first, last+1)
}

func (s *batchScreen) Command() string {
	if s.data != nil && s.data.frame.Kind != segment.Batch {
		return s.dumpCommand(nil)
	}
	return s.dumpCommand([]string{"--records"})
}

func (s *batchScreen) Bindings() []ui.Binding {
	return []ui.Binding{
		{Keys: []string{"r"}, Intent: "records", Help: "list the records, with their values in full", Hint: "records"},
		{Keys: []string{">"}, Intent: "next-batch", Help: "next batch"},
		{Keys: []string{"<"}, Intent: "previous-batch", Help: "previous batch", Hint: "previous"},
		{Keys: []string{"b"}, Intent: "batches", Help: "the list of batches around this one", Hint: "batches"},
		{Keys: []string{"+"}, Intent: "expand", Help: "show the fields of the record, or hide them", Hint: "fields of the record"},
	}
}

func (s *batchScreen) Start() ui.Task { return s.read(s.log, s.target, nil) }

func (s *batchScreen) Deliver(v any, ctl ui.Control) ui.Task {
	switch fault, _ := v.(*seekResult); {
	case s.accept(v, ctl):
		s.show(s.data)
		return s.hex.Load()
	case fault == nil:
		s.hex.Failed()
	case fault.note != "":
		ctl.Notify("%s", fault.note)
	default:
		return s.read(fault.log, logseek.Position.At(fault.Frames[fault.Selected].Pos), fault.Bounds)
	}
	return nil
}

// show displays a newly read frame.
func (s *batchScreen) show(d *batchData) {
	s.opened, s.cursor, s.top = nil, 0, 0
	switch f := &d.frame; {
	case f.IsMessage():
		s.fixed = legacyFields(d)
	case f.InLog():
		s.fixed = batchFields(d)
	case f.Kind == segment.Embedded:
		s.fixed = append([]field{{name: "embedded", value: frameText(f), in: nowhere, level: narrate.LevelWarning, jump: -1}}, batchFields(d)...)
	default:
		s.fixed = otherFields(d)
	}
	s.in = nowhere
	s.showSpace(inFrame)
	if s.wantedRecord > 0 {
		d.selected, s.wantedRecord = s.wantedRecord-1, 0
	}
	switch {
	case d.selected >= 0 && d.selected < d.inTree():
		s.expand(d.selected, false)
		s.selectLine(s.lineOf(d.selected))
	case s.wantedByte >= d.frame.Pos && s.wantedByte < d.frame.End():
		s.hex.MoveTo(s.wantedByte - d.frame.Pos)
		s.selectFieldAtCursor()
		s.wantedByte = -1
	default:
		s.selectLine(s.firstFault())
	}
}

// firstFault is the line to begin with: what is wrong, else the first.
func (s *batchScreen) firstFault() int {
	return max(slices.IndexFunc(s.fixed, func(f field) bool { return f.level.Fault() }), 0)
}

// showSpace shows the bytes of a space at the right.
func (s *batchScreen) showSpace(in space) {
	if s.in == in {
		return
	}
	s.in = in
	s.hex.Cursor, s.hex.TopRow = 0, 0
	d := s.data
	switch {
	case in == inRecords:
		s.hex.Src = ui.MemoryBytes(d.payload, 0)
	case d.raw != nil:
		s.hex.Src = ui.MemoryBytes(d.raw, d.frame.Pos)
	default:
		s.hex.Src = &ui.HexSource{File: d.log.File(), Base: d.frame.Pos, Size: d.frame.Len}
	}
}

func (s *batchScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	switch in {
	case "next-batch", "previous-batch":
		s.wantedByte = -1
		return s.step(in == "next-batch", ctl)
	case ui.Next, ui.Previous:
		if s.data == nil || s.reading {
			return nil
		}
		s.reading, s.wantedByte = true, -1
		return seekFault(s.log, s.data.frame.Pos, in == ui.Next)
	case "batches":
		ctl.Push(NewList(s.w, s.log, s.target))
		return nil
	case "records":
		return s.openRecords(ctl)
	case ui.NextPane, ui.PrevPane:
		if s.data != nil {
			s.inHex = !s.inHex
			if s.inHex {
				s.selectFieldAtCursor()
			}
		}
		return nil
	}
	if s.data == nil {
		return nil
	}
	if s.inHex {
		if in == ui.Open {
			s.inHex = false
			return nil
		}
		if s.hex.Handle(in) {
			s.selectFieldAtCursor()
		}
		return s.hex.Load()
	}
	return s.handleTree(in, ctl)
}

// handleTree handles an intent while the tree of fields has the focus.
func (s *batchScreen) handleTree(in ui.Intent, ctl ui.Control) ui.Task {
	record, at := s.line(s.cursor)
	if to := ui.MoveCursor(in, s.cursor, s.height, s.lines()); to != s.cursor {
		s.selectLine(to)
	}
	switch in {
	case "expand":
		if record >= 0 {
			if s.openedAt(record) == nil {
				s.expand(record, false)
			} else {
				s.collapse(record)
				s.selectLine(s.lineOf(record))
			}
		}
	case ui.Right:
		if record >= 0 && s.openedAt(record) == nil {
			s.expand(record, false)
		} else {
			s.selectLine(s.cursor + 1)
		}
	case ui.Left:
		switch {
		case record >= 0 && (at >= 0 || s.openedAt(record) != nil):
			s.collapse(record)
			s.selectLine(s.lineOf(record))
		case record > 0:
			s.selectLine(s.lineOf(record - 1))
		default:
			s.selectLine(s.cursor - 1)
		}
	case ui.Open:
		f := s.field(s.cursor)
		switch {
		case f.jump >= 0:
			s.showSpace(inFrame)
			s.hex.MoveTo(f.jump)
			s.inHex = true
			s.selectFieldAtCursor()
		case record >= 0:
			return s.openRecords(ctl)
		case (f.name == "records" || f.name == "value") && record < 0 && s.data.inTree() > 0:
			s.selectLine(s.lineOf(0))
		default:
			s.inHex = true
		}
	}
	return s.hex.Load()
}

// openRecords opens the records at the selected one.
func (s *batchScreen) openRecords(ctl ui.Control) ui.Task {
	switch {
	case s.data == nil:
		return nil
	case !s.data.frame.HasHeader():
		ctl.Notify("there are no records in these bytes")
		return nil
	}
	route := RecordsRoute{s.log, s.target, -1}
	if i, _ := s.line(s.cursor); i >= 0 {
		if r, ok := s.data.record(i); ok {
			route.Offset = r.Offset
		}
	}
	ctl.Open(route)
	return nil
}

func (s *batchScreen) Commands() []ui.Command {
	return LogCommands(s.log, func(l *Log, t logseek.Target, ctl ui.Control) ui.Task {
		ctl.Restart()
		s.reading, s.wantedByte = true, -1
		if t.Kind == logseek.Position {
			s.wantedByte = t.N
		}
		return readBatch(l, t, nil)
	})
}

func (s *batchScreen) Hints() []ui.KeyHint {
	if s.inHex {
		return []ui.KeyHint{{Key: "enter", Text: "fields"}}
	}
	return []ui.KeyHint{{Key: "tab", Text: "bytes"}}
}
