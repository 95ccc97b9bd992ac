package tui

import (
	"slices"

	"kafsck/finding"
	"kafsck/internal/logseek"
	"kafsck/internal/words"
	"kafsck/segment"
)

// batchScreen is one batch, or bytes that are none: its fields at the left, its bytes at
// the right. What is selected on one side is lit on the other.
type batchScreen struct {
	batchCursor
	finding *finding.Finding // what it was opened for, or nil

	fixed  []field      // of the frame
	opened []openRecord // records whose fields are shown, ascending
	cursor int          // line of the tree
	top    int
	height int

	hex        hexPane
	in         space // of the bytes at the right
	inHex      bool  // the keys go to the bytes
	wantedByte int64 // byte of the file that was asked for, -1 none
}

// openRecord is a record whose fields are shown.
type openRecord struct {
	record int
	fields []field
	peek   bool // only because the cursor in the bytes is in it
}

func newBatch(w *session, l *logFiles, t logseek.Target, f *finding.Finding) screen {
	s := &batchScreen{batchCursor: batchCursor{w: w, log: l, target: t}, finding: f, wantedByte: -1}
	if t.Kind == logseek.Position && f != nil {
		s.wantedByte = t.N
	}
	return s
}

func (s *batchScreen) title() string {
	if s.data == nil {
		return "batch"
	}
	f := &s.data.frame
	if !f.InLog() {
		return f.Kind.String() + " at " + itoa(f.Pos)
	}
	first, last := s.data.offsets()
	if f.IsMessage() && !s.data.compressed {
		return "message " + words.Span(first, last+1)
	}
	return "batch " + words.Span(first, last+1)
}

func (s *batchScreen) command() string {
	if s.data != nil && s.data.frame.Kind != segment.Batch {
		return s.dumpCommand(nil)
	}
	return s.dumpCommand([]string{"--records"})
}

func (s *batchScreen) bindings() []binding {
	return []binding{
		{keys: []string{"r"}, intent: "records", help: "records, with their values in full"},
		{keys: []string{">"}, intent: "next-batch", help: "next batch"},
		{keys: []string{"<"}, intent: "previous-batch", help: "batch before", hint: "previous"},
		{keys: []string{"b"}, intent: "batches", help: "the list of batches around this one", hint: "batches"},
		{keys: []string{"+"}, intent: "expand", help: "show the fields of the record, or hide them", hint: "fields of the record"},
	}
}

func (s *batchScreen) start() task { return s.read(s.log, s.target, nil) }

func (s *batchScreen) deliver(v any, ctl control) task {
	switch fault, _ := v.(*seekResult); {
	case s.accept(v, ctl):
		s.show(s.data)
		return s.hex.load()
	case fault == nil:
		s.hex.failed()
	case fault.note != "":
		ctl.notify("%s", fault.note)
	default:
		return s.read(fault.log, logseek.Position.At(fault.Frames[fault.Selected].Pos), fault.Bounds)
	}
	return nil
}

// show takes a frame in.
func (s *batchScreen) show(d *batchData) {
	s.opened, s.cursor, s.top = nil, 0, 0
	switch f := &d.frame; {
	case f.IsMessage():
		s.fixed = legacyFields(d)
	case f.InLog():
		s.fixed = batchFields(d)
	case f.Kind == segment.Embedded:
		s.fixed = append([]field{{name: "embedded", value: frameText(f), in: nowhere, level: levelWarning, jump: -1}}, batchFields(d)...)
	default:
		s.fixed = otherFields(d)
	}
	s.in = nowhere
	s.showSpace(inFrame)
	switch {
	case d.selected >= 0 && d.selected < d.inTree():
		s.expand(d.selected, false)
		s.selectLine(s.lineOf(d.selected))
	case s.wantedByte >= d.frame.Pos && s.wantedByte < d.frame.End():
		s.hex.moveTo(s.wantedByte - d.frame.Pos)
		s.selectFieldAtCursor()
		s.wantedByte = -1
	default:
		s.selectLine(s.firstFault())
	}
}

// firstFault is the line to begin with: what is wrong, else the first.
func (s *batchScreen) firstFault() int {
	return max(slices.IndexFunc(s.fixed, func(f field) bool { return f.level.fault() }), 0)
}

// showSpace shows the bytes of a space at the right.
func (s *batchScreen) showSpace(in space) {
	if s.in == in {
		return
	}
	s.in = in
	s.hex.cursor, s.hex.topRow = 0, 0
	d := s.data
	switch {
	case in == inRecords:
		s.hex.src = memoryBytes(d.payload, 0)
	case d.raw != nil:
		s.hex.src = memoryBytes(d.raw, d.frame.Pos)
	default:
		s.hex.src = &hexSource{file: d.log.File(), base: d.frame.Pos, size: d.frame.Len}
	}
}

func (s *batchScreen) handle(in intent, ctl control) task {
	switch in {
	case "next-batch", "previous-batch":
		s.wantedByte = -1
		return s.step(in == "next-batch", ctl)
	case next, previous:
		if s.data == nil || s.reading {
			return nil
		}
		s.reading, s.wantedByte = true, -1
		return seekFault(s.log, s.data.frame.Pos, in == next)
	case "batches":
		ctl.push(newBatches(s.w, s.log, s.target))
		return nil
	case "records":
		return s.openRecords(ctl)
	case nextPane, prevPane:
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
		if in == open {
			s.inHex = false
			return nil
		}
		if s.hex.handle(in) {
			s.selectFieldAtCursor()
		}
		return s.hex.load()
	}
	return s.handleTree(in, ctl)
}

// handleTree handles an intent while the tree of fields has the focus.
func (s *batchScreen) handleTree(in intent, ctl control) task {
	record, at := s.line(s.cursor)
	if to := moveCursor(in, s.cursor, s.height, s.lines()); to != s.cursor {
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
	case right:
		if record >= 0 && s.openedAt(record) == nil {
			s.expand(record, false)
		} else {
			s.selectLine(s.cursor + 1)
		}
	case left:
		switch {
		case record >= 0 && (at >= 0 || s.openedAt(record) != nil):
			s.collapse(record)
			s.selectLine(s.lineOf(record))
		case record > 0:
			s.selectLine(s.lineOf(record - 1))
		default:
			s.selectLine(s.cursor - 1)
		}
	case open:
		f := s.field(s.cursor)
		switch {
		case f.jump >= 0:
			s.showSpace(inFrame)
			s.hex.moveTo(f.jump)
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
	return s.hex.load()
}

// openRecords opens the records at the selected one.
func (s *batchScreen) openRecords(ctl control) task {
	switch {
	case s.data == nil:
		return nil
	case !s.data.frame.HasHeader():
		ctl.notify("there are no records in these bytes")
		return nil
	}
	record, _ := s.line(s.cursor)
	ctl.push(newRecordsOf(s.batchCursor, max(record, 0)))
	return nil
}

func (s *batchScreen) commands() []command {
	return logCommands(s.log, func(l *logFiles, t logseek.Target, ctl control) task {
		ctl.restart()
		s.reading, s.wantedByte = true, -1
		if t.Kind == logseek.Position {
			s.wantedByte = t.N
		}
		return readBatch(l, t, nil)
	})
}

func (s *batchScreen) hints() []keyHint {
	if s.inHex {
		return []keyHint{{"enter", "fields"}}
	}
	return []keyHint{{"tab", "bytes"}}
}
