package batches

import (
	"fmt"
	"strings"

	"kafsck/batch"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/segment"
	"kafsck/tui/internal/ui"
)

// The width that the tree needs beside the bytes.
const treeWidth = 34

func (s *batchScreen) View(w, h int, st *ui.Theme) string {
	if s.data == nil {
		return st.Loading(s.unread, "reading", w)
	}
	d, full := s.data, h
	head, path := visible.Escape(s.headline()), visible.Escape(s.log.File().Path)
	if l := frameLevel(&d.frame, d.log.Gaps); l.Fault() {
		head = st.Level(l).Render(ui.CutPath(l.Symbol()+" "+head, path, w))
	} else {
		head = st.Strong.Render(ui.CutPath(head, path, w))
	}
	lines := append([]string{head}, st.Unread(s.unread, w)...)
	if s.finding != nil && h >= 12 {
		text := st.Flagged(narrate.LevelOf(s.finding.Severity), s.finding.Summary, w)
		if len(text) > 2 {
			text = []string{text[0], ui.Cut(text[1], w-2) + " …"}
		}
		lines = append(lines, text...)
	}
	below := s.fieldDetail(w, h-len(lines), st)
	h -= len(lines) + len(below)
	digits := len(ui.Itoa(d.frame.End()))
	hexCells := 0
	for _, n := range []int{16, 8} {
		if c := ui.HexWidth(n, digits); w-c-3 >= treeWidth {
			hexCells = c
			break
		}
	}
	s.height = max(h-1, 0)
	s.scrollToCursor()
	treeHead, hexHead := "fields", "bytes of the file"
	if s.in == inRecords {
		hexHead = "decompressed records"
	}
	if hexCells == 0 {
		if s.inHex {
			lines = append(lines, s.paneHead(hexHead+" (tab: fields)", w, true, st))
			lines = append(lines, s.hex.View(w, s.height, true, st)...)
		} else {
			lines = append(lines, s.paneHead(treeHead+" (tab: bytes)", w, true, st))
			lines = append(lines, s.tree(w, s.height, st)...)
		}
		for len(lines) < full-len(below) {
			lines = append(lines, "")
		}
		return ui.Stack(lines, below...)
	}
	treeCells := w - hexCells - 3
	tree := append([]string{s.paneHead(treeHead, treeCells, !s.inHex, st)}, s.tree(treeCells, s.height, st)...)
	hex := append([]string{s.paneHead(hexHead, hexCells, s.inHex, st)}, s.hex.View(hexCells, s.height, s.inHex, st)...)
	bar := st.Dim.Render(" │ ")
	for i := range h {
		l, r := "", ""
		if i < len(tree) {
			l = tree[i]
		}
		if i < len(hex) {
			r = hex[i]
		}
		lines = append(lines, ui.Fit(l, treeCells)+bar+r)
	}
	return ui.Stack(lines, below...)
}

// fieldDetail is the selected field with its whole value, which the tree may have cut.
func (s *batchScreen) fieldDetail(w, h int, st *ui.Theme) []string {
	room := 0
	switch {
	case h >= 16:
		room = 3
	case h >= 7:
		room = 1
	}
	if room == 0 || s.lines() == 0 {
		return nil
	}
	f := s.field(s.cursor)
	lines := ui.Wrap(visible.Escape(f.name+"  "+f.value), w)
	if len(lines) > room {
		lines = lines[:room]
		lines[room-1] = ui.Cut(lines[room-1], w-2) + " …"
	}
	for len(lines) < room {
		lines = append(lines, "")
	}
	if room > 1 {
		lines = append([]string{st.Rule(w)}, lines[:room-1]...)
	}
	return lines
}

// paneHead is the title of a pane; that with the keys has a sign.
func (s *batchScreen) paneHead(text string, w int, focus bool, st *ui.Theme) string {
	if focus {
		return st.Header.Underline(true).Render(ui.Cut("▸ "+text, w))
	}
	return st.Dim.Render(ui.Cut("  "+text, w))
}

// headline describes the frame. The path follows it.
func (s *batchScreen) headline() string {
	f := &s.data.frame
	at := "  at " + ui.Itoa(f.Pos) + " of "
	if !f.HasHeader() {
		return frameText(f) + ": " + words.Count(f.Len, "byte", "bytes") + at
	}
	first, last := s.data.offsets()
	text := words.Offsets(first, last+1)
	if f.Kind == segment.Embedded {
		text = "embedded, not part of this log: " + text
	}
	if f.IsMessage() {
		if c := f.Legacy.Codec(); c != batch.None {
			text += "  " + s.data.recordsText() + "  " + c.String()
		}
	} else {
		text += fmt.Sprintf("  epoch %d  %s", f.Batch.PartitionLeaderEpoch, words.Count(f.Batch.RecordCount, "record", "records"))
		if c := f.Batch.Attributes.Codec(); c != batch.None {
			text += "  " + c.String()
		}
	}
	crc := "CRC ok"
	if f.BadCRC() {
		crc = "CRC BAD"
	}
	text += "  " + crc + "  " + words.Count(f.Len, "byte", "bytes")
	if note := frameText(f); note != "" && !f.BadCRC() {
		text += "  " + note
	}
	return text + at
}

// tree draws the lines of the tree.
func (s *batchScreen) tree(w, h int, st *ui.Theme) []string {
	names := 0
	for i := s.top; i < min(s.top+h, s.lines()); i++ {
		f := s.field(i)
		names = max(names, 2*f.depth+2+ui.Width(f.name))
	}
	names = min(names, w*3/5)
	var out []string
	for i := s.top; i < min(s.top+h, s.lines()); i++ {
		f := s.field(i)
		record, at := s.line(i)
		sign := " "
		if i == s.cursor {
			sign = "›"
		}
		fold := " "
		if record >= 0 && at < 0 {
			fold = "+"
			if s.openedAt(record) != nil {
				fold = "-"
			}
		}
		if f.level.Fault() {
			fold = f.level.Symbol()
		}
		name := ui.Fit(sign+fold+strings.Repeat("  ", f.depth)+visible.Escape(f.name), names)
		value := ui.Cut(visible.Escape(f.value), max(w-names-1, 0))
		switch {
		case i == s.cursor:
			out = append(out, ui.LevelStyle(st, max(f.level, narrate.LevelNone), true).Render(ui.Fit(name+" "+value, w)))
		case f.level.Fault() || f.level == narrate.LevelNote:
			out = append(out, st.Level(f.level).Render(name+" "+value))
		default:
			out = append(out, st.Dim.Render(name)+" "+value)
		}
	}
	return out
}

// Position says which bytes are highlighted.
func (s *batchScreen) Position() string {
	if s.data == nil {
		return ""
	}
	lit := s.hex.Highlighted
	if s.inHex {
		return "byte " + ui.Itoa(s.hex.Src.Base+s.hex.Cursor)
	}
	if lit[1] <= lit[0] {
		return ""
	}
	base := s.hex.Src.Base
	what := "bytes "
	if lit[1]-lit[0] == 1 {
		what = "byte "
	}
	return what + words.Span(base+lit[0], base+lit[1])
}

// CopyText copies the value, or the bytes as hex.
func (s *batchScreen) CopyText(kind ui.CopyKind) (string, error) {
	if s.data == nil || s.lines() == 0 {
		return "", ui.ErrNothingToCopy
	}
	f := s.field(s.cursor)
	switch kind {
	case ui.CopyPath:
		return visible.Command(s.w.Typed(s.data.file)), nil
	case ui.CopyJSON:
		return ui.JSONLine(frameJSON(&s.data.frame, s.data.file)), nil
	case ui.CopyRow:
		return visible.Escape(f.name) + "\t" + visible.Escape(f.value), nil
	}
	if s.inHex {
		const most = 32 << 10
		from, to := s.hex.Highlighted[0], min(s.hex.Highlighted[1], s.hex.Src.Size)
		if to-from > most {
			return "", fmt.Errorf("%s is too much to copy", words.Count(to-from, "byte", "bytes"))
		}
		b, ok := s.hex.Src.Bytes(from, to)
		if !ok || to <= from {
			return "", ui.ErrNothingToCopy
		}
		return fmt.Sprintf("%x", b), nil
	}
	return visible.Escape(f.value), nil
}
