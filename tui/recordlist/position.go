package recordlist

import (
	"kafsck/internal/words"
	"kafsck/logdir/logseek"
	"kafsck/tui/logmap"
	"kafsck/tui/ui"
)

// Position names the current segment, and says what n and z do at present, and where the cursor is. It counts the rows only if all of them are in memory.
func (s *listScreen) Position() string {
	text := s.preview.position() + ui.CountMarks(len(s.marked)) + words.If(s.lastSearch != nil, "n next match  ", "")
	if s.narrowed {
		text += words.If(s.isMetadata(), "z shows NO_OP  ", "z faults only  ")
	}
	if s.selected() == nil {
		return text
	}
	r := s.selected()
	text = logmap.ShortName(r.source.log.Segments[r.at.segment].Log.Name) + "  " + text
	if s.window.AtStart && s.window.AtEnd {
		text += words.Comma(s.Cursor+1) + "/" + words.Comma(len(s.rows)) + " "
	}
	return text + ui.Itoa(s.percent()) + "%"
}

// percent says how much of the list precedes the selected row. It is 100 only in the last row.
func (s *listScreen) percent() int64 {
	var before, total int64
	switch r := s.selected(); {
	case s.window.AtEnd && s.Cursor == len(s.rows)-1:
		return 100
	case s.isTopic:
		before, total = s.merger.bytesBefore(s.rows[:s.Cursor+1])
	case s.lost:
		before, total = s.sources.offsetsBefore(r.source, s.nearestRecord().Offset)
	default:
		before, total = r.bytesBefore()
	}
	return min(100*before/max(total, 1), 99)
}

// offsetsBefore counts the offsets of lost ranges up to an offset in one of them, and in all.
func (list sources) offsetsBefore(current *source, offset int64) (before, total int64) {
	for _, s := range list {
		if s == current {
			before = total + max(min(offset, s.to)-s.from, 0)
		}
		total += s.to - s.from
	}
	return before, total
}

// bytesBefore counts the bytes of the log up to the row, and in all. The records of a batch get equal shares of it.
func (r *row) bytesBefore() (before, total int64) {
	before, total = r.source.bytesBefore(r.at)
	if r.record != nil && r.record.Header().RecordCount > 0 {
		before += r.record.Frame.Len * int64(r.at.nth) / int64(r.record.Header().RecordCount)
	}
	return before, total
}

// bytesBefore counts the bytes of the log up to the batch at a place, and in all.
func (s *source) bytesBefore(at place) (before, total int64) {
	before = at.position
	for i, seg := range s.log.Segments {
		if i < at.segment {
			before += max(seg.Log.Size, 0)
		}
		total += max(seg.Log.Size, 0)
	}
	return before, total
}

// StandsFor reports whether another screen lists the same records, without asking for a place in them.
func (s *listScreen) StandsFor(opened ui.Screen) bool {
	other, isList := opened.(*listScreen)
	switch {
	case !isList || other.first != listStart || other.lost != s.lost:
		return false
	case !s.isOneLog() || !other.isOneLog():
		return other.isTopic == s.isTopic && other.scope == s.scope && other.round == s.round
	}
	return other.sources[0].id() == s.sources[0].id()
}

// GoToPercent goes to the place for which Position shows that figure.
func (s *listScreen) GoToPercent(percent int64, ctl ui.Control) ui.Task {
	if s.selected() == nil {
		return nil
	}
	defer s.complete(ctl)
	defer s.explore(ctl)
	if s.window.AtStart && s.window.AtEnd {
		return s.Table.GoToPercent(percent, ctl)
	}
	if s.lost {
		_, total := s.sources.offsetsBefore(nil, 0)
		rest := ui.Share(total, percent)
		for i, x := range s.sources {
			if rest < x.to-x.from {
				return s.jump(i, offsetTarget(x.from+rest), ctl)
			}
			rest -= x.to - x.from
		}
		return nil
	}
	log := s.sources.largest() // The other partitions of a topic follow its time.
	_, total := log.bytesBefore(place{})
	rest := ui.Share(total, percent)
	for i, seg := range log.log.Segments {
		if rest < seg.Log.Size {
			return s.jump(log.index, target{logseek.Position.At(rest), i, -1}, ctl)
		}
		rest -= max(seg.Log.Size, 0)
	}
	return nil
}
