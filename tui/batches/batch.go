package batches

import (
	"cmp"
	"slices"

	"kafsck/incident/finding"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir/logseek"
	"kafsck/segment"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// batchScreen shows the fields of one frame beside its bytes. A selection on one side is
// highlighted on the other.
type batchScreen struct {
	w       *state.Session
	log     *Log
	target  logseek.Target // where to start; once a batch is shown, its position
	data    *batchData
	reading bool
	finding *finding.Finding // the finding that the screen was opened for, or nil

	fixed       []field      // the frame's own fields
	opened      []openRecord // records whose fields are shown, ascending
	ui.Viewport              // scrolls the lines of the tree

	hex        ui.HexPane
	in         space // the space that the bytes on the right come from
	inHex      bool  // the hex pane has the focus
	wantedByte int64 // the requested byte of the file, or -1
	// wantedRecord counts from 1; 0 means none.
	wantedRecord int
}

// openRecord is a record whose fields are shown.
type openRecord struct {
	record int
	fields []field
	peek   bool // open only because the hex cursor is inside the record
}

// NewBatch opens the batch at a target. f is the finding to show above it, or nil.
func NewBatch(w *state.Session, l *Log, t logseek.Target, f *finding.Finding) ui.Screen {
	s := &batchScreen{w: w, log: l, target: t, finding: f, wantedByte: -1}
	if t.Kind == logseek.Position && f != nil {
		s.wantedByte = t.N
	}
	return s
}

// NewBatchAtOffset opens the batch that holds an offset, and selects that record.
func NewBatchAtOffset(w *state.Session, l *Log, offset int64) ui.Screen {
	return NewBatch(w, l.AtSegment(l.SegmentOf(offset)), logseek.Offset.At(offset), nil)
}

// NewBatchAtRecord opens a batch with the fields of its nth record shown.
func NewBatchAtRecord(w *state.Session, l *Log, t logseek.Target, nth int) ui.Screen {
	return &batchScreen{w: w, log: l, target: t, wantedByte: -1, wantedRecord: nth + 1}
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
	command := []string{"kafsck", "dump"}
	if s.data == nil || s.data.frame.Kind == segment.Batch {
		command = append(command, "--records")
	}
	if s.data != nil {
		command = append(command, "--positions", ui.Itoa(s.data.frame.Pos)+".."+ui.Itoa(s.data.frame.End()-1))
	}
	return visible.Command(append(command, s.w.Typed(s.log.File().Path))...)
}

func (s *batchScreen) Bindings() []ui.Binding {
	return []ui.Binding{
		ui.Tab(words.If(s.inHex, "fields", "bytes")),
		ui.Key("r", "records", "list the records, with their values in full", s.openRecords),
		ui.Key(">", "", "next batch", func(ctl ui.Control) { s.step(true, ctl) }),
		ui.Key("<", "previous", "previous batch", func(ctl ui.Control) { s.step(false, ctl) }),
		ui.Key("b", "batches", "the batches around this one", func(ctl ui.Control) { ctl.Push(NewList(s.w, s.log, s.target)) }),
		ui.Key("+", "fields of the record", "show the fields of the record, or hide them", s.toggleRecord),
	}
}

func (s *batchScreen) Start() ui.Task  { return s.read(s.log, s.target, nil) }
func (s *batchScreen) Waiting() string { return words.If(s.data == nil, "Reading", "") }

func (s *batchScreen) read(l *Log, t logseek.Target, bounds []int64) ui.Task {
	s.reading = true
	return readBatch(l, t, bounds)
}

// step reads the next or the previous frame, in a neighbouring segment if need be.
func (s *batchScreen) step(forward bool, ctl ui.Control) {
	switch f, l := &s.data.frame, s.log; {
	case s.reading:
	case forward && f.End() < s.data.fileSize:
		ctl.Run(s.read(l, logseek.Position.At(f.End()), []int64{f.Pos}))
	case forward && l.At+1 < len(l.Segments):
		ctl.Run(s.read(l.AtSegment(l.At+1), logseek.Target{}, nil))
	case !forward && f.Pos > 0:
		ctl.Run(s.read(l, logseek.Position.At(f.Pos-1), nil))
	case !forward && l.At > 0:
		ctl.Run(s.read(l.AtSegment(l.At-1), logseek.End.At(0), nil))
	default:
		ctl.Notify("this is the %s of the log", words.If(forward, "end", "first batch"))
	}
}

func (s *batchScreen) Deliver(v any, ctl ui.Control) ui.Task {
	s.reading = false
	switch v := v.(type) {
	case *batchData:
		s.data, s.log, s.target = v, v.log, logseek.Position.At(v.frame.Pos)
		if v.decoder = s.w.Decoders.For(v.log.part.Topic); v.note != "" {
			ctl.Warn("%s", v.note)
		}
		s.show(v)
		return s.hex.Load()
	case *seekResult: // the result of searching for a fault
		if v.note == "" {
			return s.read(v.log, logseek.Position.At(v.Frames[v.Selected].Pos), v.Bounds)
		}
		ctl.Notify("%s", v.note)
	case error:
		s.hex.Failed()
	}
	return nil
}

// show displays a newly read frame.
func (s *batchScreen) show(d *batchData) {
	s.opened, s.Cursor, s.First = nil, 0, 0
	switch f := &d.frame; {
	case f.IsMessage():
		s.fixed = legacyFields(d)
	case f.InLog():
		s.fixed = batchFields(d)
	case f.Kind == segment.Embedded:
		s.fixed = append([]field{remark("embedded", frameText(f), narrate.LevelWarning)}, batchFields(d)...)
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
	default:
		s.selectLine(slices.IndexFunc(s.fixed, func(f field) bool { return f.level.Fault() }))
	}
	s.wantedByte = -1
}

// showSpace shows the bytes of a space in the right pane.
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
	switch {
	case in.Seeks() && !s.reading:
		s.reading = true
		return seekFault(s.log, s.data.frame.Pos, in == ui.Next)
	case in.SwitchesPane() || in == ui.Open && s.inHex:
		if s.inHex = !s.inHex; s.inHex {
			s.selectFieldAtCursor()
		}
	case !s.inHex:
		s.handleTree(in, ctl)
	case s.hex.Handle(in):
		s.selectFieldAtCursor()
	}
	return s.hex.Load()
}

func (s *batchScreen) toggleRecord(ui.Control) {
	if record, _ := s.line(s.Cursor); record >= 0 && s.openedAt(record) == nil {
		s.expand(record, false)
	} else if record >= 0 {
		s.collapse(record)
	}
}

// handleTree handles an intent while the tree of fields has the focus.
func (s *batchScreen) handleTree(in ui.Intent, ctl ui.Control) {
	record, _ := s.line(s.Cursor)
	if to := ui.MoveCursor(in, s.Cursor, s.Height, s.lines()); to != s.Cursor {
		s.selectLine(to)
	}
	switch in {
	case ui.Right:
		if record >= 0 && s.openedAt(record) == nil {
			s.expand(record, false)
		} else {
			s.selectLine(s.Cursor + 1)
		}
	case ui.Left:
		switch {
		case record >= 0 && s.openedAt(record) != nil:
			s.collapse(record)
		case record > 0:
			s.selectLine(s.lineOf(record - 1))
		default:
			s.selectLine(s.Cursor - 1)
		}
	case ui.Open:
		f := s.field(s.Cursor)
		switch {
		case f.jump >= 0:
			s.showSpace(inFrame)
			s.hex.MoveTo(f.jump)
			s.inHex = true
			s.selectFieldAtCursor()
		case record >= 0:
			s.openRecords(ctl)
		case (f.name == "records" || f.name == "value") && record < 0 && s.data.inTree() > 0:
			s.selectLine(s.lineOf(0))
		default:
			s.inHex = true
		}
	}
}

// openRecords opens the list of records at the selected record.
func (s *batchScreen) openRecords(ctl ui.Control) {
	if !s.data.frame.HasHeader() {
		ctl.Notify("there are no records in these bytes")
		return
	}
	route := RecordsRoute{s.log, s.target, -1}
	if i, _ := s.line(s.Cursor); i >= 0 {
		route.Offset = s.data.records[i].Offset
	}
	ctl.Open(route)
}

func (s *batchScreen) Commands() []ui.Command {
	return LogCommands(s.log, cmp.Or(s.data, &batchData{}).frame.MaxTimestamp(), func(l *Log, t logseek.Target, ctl ui.Control) ui.Task {
		ctl.Restart()
		if t.Kind == logseek.Position {
			s.wantedByte = t.N
		}
		return s.read(l, t, nil)
	})
}

// LeavePane returns from the bytes to the fields.
func (s *batchScreen) LeavePane() bool {
	hadFocus := s.inHex
	s.inHex = false
	return hadFocus
}
