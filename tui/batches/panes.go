package batches

import (
	"fmt"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/jsonline"
	"kafsck/segment"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// The width that the tree needs beside the bytes.
const treeWidth = 34

func (s *batchScreen) View(w, h int, st *ui.Theme) string {
	d := s.data
	head, path := visible.Escape(s.headline()), visible.Escape(s.log.File().Path)
	if l := frameLevel(&d.frame, d.log.Gaps); l.Fault() {
		head = st.Level(l).Render(ui.CutPath(l.Symbol()+" "+head, path, w))
	} else {
		head = st.Strong.Render(ui.CutPath(head, path, w))
	}
	lines := []string{head}
	if s.finding != nil && h >= 12 {
		level := narrate.LevelOf(s.finding.Severity)
		lines = append(lines, st.Headline(level, level.Symbol()+" "+s.finding.Summary, w, 2)...)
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
	s.Height = max(h-1, 0)
	s.Select(s.Cursor, s.lines())
	tree := func(w int, hint string) []string {
		return append([]string{paneHead("fields"+hint, w, !s.inHex, st)}, s.tree(w, s.Height, st)...)
	}
	hex := func(w int, hint string) []string {
		title := words.If(s.in == inRecords, "decompressed records", "bytes of the file")
		return append([]string{paneHead(title+hint, w, s.inHex, st)}, s.hex.View(w, s.Height, s.inHex, st)...)
	}
	switch treeCells := w - hexCells - 3; {
	case hexCells > 0:
		lines = append(lines, st.Beside(tree(treeCells, ""), hex(hexCells, ""), treeCells, h)...)
	case s.inHex:
		lines = append(lines, ui.Box(hex(w, " (tab: fields)"), w, h)...)
	default:
		lines = append(lines, ui.Box(tree(w, " (tab: bytes)"), w, h)...)
	}
	return ui.Stack(lines, below...)
}

// fieldDetail is the selected field with its whole value, which the tree may have cut.
func (s *batchScreen) fieldDetail(w, h int, st *ui.Theme) []string {
	f := s.field(s.Cursor)
	switch text := visible.Escape(f.name + "  " + f.value); {
	case h >= 16:
		return append([]string{st.Rule(w)}, ui.Box(ui.WrapTo(text, w, 2), w, 2)...)
	case h >= 7:
		return ui.WrapTo(text, w, 1)
	}
	return nil
}

// paneHead returns the title of a pane, with a marker if the pane has the focus.
func paneHead(text string, w int, focus bool, st *ui.Theme) string {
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
		return frameText(f) + ": " + words.ExactBytes(f.Len) + at
	}
	first, last := s.data.offsets()
	text := words.Offsets(first, last+1)
	if f.Kind == segment.Embedded {
		text = "embedded, not part of this log: " + text
	}
	if !f.IsMessage() {
		text += fmt.Sprintf("  epoch %d  %s", f.Batch.PartitionLeaderEpoch, words.Records(f.Batch.RecordCount))
	} else if s.data.compressed {
		text += "  " + s.data.recordsText()
	}
	text += words.If(s.data.compressed, "  "+codecOf(f).String(), "") + words.If(f.BadCRC(), "  CRC BAD  ", "  CRC ok  ") + words.ExactBytes(f.Len)
	if note := frameText(f); note != "" && !f.BadCRC() {
		text += "  " + note
	}
	return text + at
}

// tree draws the lines of the tree.
func (s *batchScreen) tree(w, h int, st *ui.Theme) []string {
	names := 0
	for i := s.First; i < min(s.First+h, s.lines()); i++ {
		f := s.field(i)
		names = max(names, 2*f.depth+2+ui.Width(f.name))
	}
	names = min(names, w*3/5)
	var out []string
	for i := s.First; i < min(s.First+h, s.lines()); i++ {
		f := s.field(i)
		record, at := s.line(i)
		sign, fold := words.If(i == s.Cursor, "›", " "), " "
		if record >= 0 && at < 0 {
			fold = words.If(s.openedAt(record) == nil, "+", "-")
		}
		if f.level.Fault() {
			fold = f.level.Symbol()
		}
		name := ui.Fit(sign+fold+strings.Repeat("  ", f.depth)+visible.Escape(f.name), names)
		value := ui.Cut(visible.Escape(f.value), max(w-names-1, 0))
		switch {
		case i == s.Cursor:
			out = append(out, ui.LevelStyle(st, f.level, true).Render(ui.Fit(name+" "+value, w)))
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
	return words.Plural(lit[1]-lit[0], "byte ", "bytes ") + words.Span(base+lit[0], base+lit[1])
}

// CopyText copies the value, or the bytes as hex.
func (s *batchScreen) CopyText(kind ui.CopyKind) (string, error) {
	if s.data == nil {
		return "", ui.ErrNothingToCopy
	}
	f := s.field(s.Cursor)
	switch kind {
	case ui.CopyPath:
		return s.w.Quoted(s.log.File().Path), nil
	case ui.CopyJSON:
		return ui.JSONLine(jsonline.FrameOf(s.log.Place(), &s.data.frame.Frame)), nil
	case ui.CopyRow:
		return visible.Escape(f.name) + "\t" + visible.Escape(f.value), nil
	}
	if s.inHex {
		const most = 32 << 10
		from, to := s.hex.Highlighted[0], min(s.hex.Highlighted[1], s.hex.Src.Size)
		if to-from > most {
			return "", fmt.Errorf("%s is too much to copy", words.ExactBytes(to-from))
		}
		b, ok := s.hex.Src.Bytes(from, to)
		if !ok || to <= from {
			return "", ui.ErrNothingToCopy
		}
		return fmt.Sprintf("%x", b), nil
	}
	return visible.Escape(f.value), nil
}
