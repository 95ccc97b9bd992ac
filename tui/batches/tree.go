package batches

import (
	"slices"

	"kafsck/tui/ui"
)

// lines is the number of lines of the tree.
func (s *batchScreen) lines() int {
	n := len(s.fixed) + s.data.inTree()
	for i := range s.opened {
		n += len(s.opened[i].fields)
	}
	return n
}

// line returns the record on line i and the index of the field shown there. record is -1 for a field of the frame, and
// at is -1 for the record's own line.
func (s *batchScreen) line(i int) (record, at int) {
	if i < len(s.fixed) {
		return -1, i
	}
	i -= len(s.fixed)
	for k := range s.opened {
		o := &s.opened[k]
		switch {
		case i <= o.record:
			return i, -1
		case i <= o.record+len(o.fields):
			return o.record, i - o.record - 1
		}
		i -= len(o.fields)
	}
	return i, -1
}

// lineOf is the line of a record.
func (s *batchScreen) lineOf(record int) int {
	n := len(s.fixed) + record
	for k := range s.opened {
		if s.opened[k].record < record {
			n += len(s.opened[k].fields)
		}
	}
	return n
}

// openedAt returns the entry of an expanded record, or nil if the record is collapsed.
func (s *batchScreen) openedAt(record int) *openRecord {
	for k := range s.opened {
		if s.opened[k].record == record {
			return &s.opened[k]
		}
	}
	return nil
}

// field returns the content of a line.
func (s *batchScreen) field(i int) field {
	record, at := s.line(i)
	switch {
	case record < 0:
		return s.fixed[at]
	case at >= 0:
		return s.openedAt(record).fields[at]
	}
	return s.recordLine(record)
}

// recordLine is a record on one line.
func (s *batchScreen) recordLine(i int) field {
	r := &s.data.records[i]
	in, shift := s.data.recordSpace()
	return field{name: "record " + ui.Itoa(r.Offset), value: s.data.decoder.Line(r), from: r.Pos + shift, to: r.Pos + r.Len + shift, in: in, jump: -1}
}

// expand shows the fields of a record.
func (s *batchScreen) expand(record int, peek bool) {
	if o := s.openedAt(record); o != nil {
		o.peek = o.peek && peek
		return
	}
	i, _ := slices.BinarySearchFunc(s.opened, record, func(o openRecord, r int) int { return o.record - r })
	s.opened = slices.Insert(s.opened, i, openRecord{record, s.data.fieldsOf(record), peek})
}

// collapse hides the fields of a record, and selects its own line.
func (s *batchScreen) collapse(record int) {
	s.opened = slices.DeleteFunc(s.opened, func(o openRecord) bool { return o.record == record })
	s.selectLine(s.lineOf(record))
}

// selectLine moves the cursor in the tree and highlights its bytes.
func (s *batchScreen) selectLine(i int) {
	s.Select(i, s.lines())
	f := s.field(s.Cursor)
	if f.in == nowhere {
		s.hex.Highlighted = [2]int64{0, 0}
		return
	}
	s.showSpace(f.in)
	s.hex.Highlight(f.from, f.to)
}

// selectFieldAtCursor selects the field that holds the byte under the cursor.
func (s *batchScreen) selectFieldAtCursor() {
	d, pos := s.data, s.hex.Cursor
	_, shift := d.recordSpace()
	if d.inTree() > 0 && (s.in == inRecords || !d.compressed && pos >= shift) {
		if r := d.recordAt(pos - shift); r >= 0 {
			if s.openedAt(r) == nil {
				s.opened = slices.DeleteFunc(s.opened, func(o openRecord) bool { return o.peek })
				s.expand(r, true)
			}
			at := s.lineOf(r)
			for i, f := range s.openedAt(r).fields {
				if pos >= f.from && pos < f.to {
					at += i + 1
					break
				}
			}
			s.highlightLine(at)
			return
		}
	}
	best := -1
	for i, f := range s.fixed {
		if f.in == s.in && pos >= f.from && pos < f.to && (best < 0 || f.to-f.from < s.fixed[best].to-s.fixed[best].from) {
			best = i
		}
	}
	if best >= 0 {
		s.highlightLine(best)
	}
}

// highlightLine selects a line without moving the cursor in the bytes.
func (s *batchScreen) highlightLine(i int) {
	s.Select(i, s.lines())
	f := s.field(i)
	s.hex.Highlighted = [2]int64{f.from, f.to}
}
