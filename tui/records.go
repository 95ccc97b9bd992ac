package tui

import (
	"strings"

	"kafsck/internal/logseek"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/segment"
)

// recordsScreen lists the records of one batch, with the selected one in full below.
type recordsScreen struct {
	*table
	batchCursor
	preloaded bool // the first start need not read the batch

	inDetail bool // the keys go to the record below
	detail   detailText
}

// detailText is a record in full, made once.
type detailText struct {
	of     *batchData
	record int
	w      int
	lines  []detailLine
	most   int // lines of the longest record of the batch that was laid out
	scroller
}

// newRecords opens the records of the batch at a place.
func newRecords(w *session, l *logFiles, t logseek.Target) screen {
	return &recordsScreen{table: newTable(recordRows(&batchData{}, ""), 1), batchCursor: batchCursor{w: w, log: l, target: t}}
}

// newRecordsOf opens the records of a batch that is in memory.
func newRecordsOf(c batchCursor, record int) *recordsScreen {
	c.reading, c.unread = false, nil
	s := &recordsScreen{table: newTable(recordRows(c.data, c.w.typed(c.data.file)), 1), batchCursor: c, preloaded: true}
	s.selectRow(record)
	return s
}

// selectedOffset returns the offset of the record under the cursor, or -1.
func (s *recordsScreen) selectedOffset() int64 {
	if s.row() >= 0 {
		if r, ok := s.data.record(s.row()); ok {
			return r.Offset
		}
	}
	return -1
}

func (s *recordsScreen) title() string { return "records" }

func (s *recordsScreen) command() string {
	var selection []string
	if e := whereOf(s.filter()); e != "" {
		selection = []string{"--where", e}
	} else if offset := s.selectedOffset(); offset >= 0 {
		selection = []string{"--offsets", itoa(offset)}
	}
	return s.dumpCommand([]string{"--records", "--full"}, selection...)
}

func (s *recordsScreen) bindings() []binding {
	return []binding{
		{keys: []string{">"}, intent: "next-batch", help: "records of the next batch", hint: "next batch"},
		{keys: []string{"<"}, intent: "previous-batch", help: "records of the batch before", hint: "previous"},
		{keys: []string{"b"}, intent: "bytes", help: "fields and bytes of the batch", hint: "fields and bytes"},
	}
}

func (s *recordsScreen) start() task {
	if s.preloaded {
		s.preloaded = false
		return nil
	}
	return s.read(s.log, s.target, nil)
}

func (s *recordsScreen) deliver(v any, ctl control) task {
	if !s.accept(v, ctl) {
		return nil
	}
	s.reset(recordRows(s.data, s.w.typed(s.data.file)))
	s.first = 0
	s.moveTo(s.data.selected)
	return s.rearrange()
}

func (s *recordsScreen) handle(in intent, ctl control) task {
	switch in {
	case "next-batch", "previous-batch":
		return s.step(in == "next-batch", ctl)
	case "bytes":
		t := s.target
		// Going by offset also selects the record, but only a regular batch is found that way.
		if at := s.selectedOffset(); at >= 0 && s.data.frame.Kind == segment.Batch && s.data.frame.Order == logseek.InOrder && s.log.SegmentOf(at) == s.log.At {
			t = logseek.Offset.At(at)
		}
		ctl.push(newBatch(s.w, s.log, t, nil))
	case nextPane, prevPane, open:
		s.inDetail = !s.inDetail
	}
	if s.inDetail && s.detail.scroll(in) {
		return nil
	}
	return s.table.handle(in, ctl)
}

func (s *recordsScreen) commands() []command {
	return logCommands(s.log, func(l *logFiles, t logseek.Target, ctl control) task {
		ctl.restart()
		return s.read(l, t, nil)
	})
}

func (s *recordsScreen) view(w, h int, st *theme) string {
	if s.data == nil {
		return st.loading(s.unread, "reading", w)
	}
	d := s.data
	f := &d.frame
	first, last := d.offsets()
	head := "batch " + words.Span(first, last+1) + "  epoch " + itoa(f.Epoch())
	if d.legacy != nil {
		head = words.Offsets(first, last+1) + "  message format " + itoa(int32(f.Legacy.Magic))
	}
	head += "  " + d.recordsText() + "  at " + itoa(f.Pos) + " of "
	lines := append([]string{st.strong.Render(cutPath(head, visible.Escape(d.log.File().Path), w))}, st.unread(s.unread, w)...)
	if f.BadCRC() {
		lines = append(lines, st.level(levelDamage).Render(cut("D the CRC does not verify: what the records say cannot be believed", w)))
	}
	if d.problem != "" {
		l := levelDamage
		text := "the records end before their number: " + d.problem
		if d.overLimit {
			l, text = levelNote, d.problem
		}
		lines = append(lines, st.level(l).Render(cut(l.symbol()+" "+visible.Escape(text), w)))
	}
	if len(d.records) == 0 {
		if d.problem == "" {
			lines = append(lines, st.dim.Render("No records: the cleaner removed them, and keeps the batch for its producer's sequence."))
		}
		return strings.Join(lines, "\n")
	}
	room := h - len(lines)
	listed := s.listHeight(w, room)
	if s.inDetail && h < 16 {
		listed = 0
	}
	if listed > 0 {
		text := s.viewTable(w, listed, st)
		lines = append(lines, text)
		lines = append(lines, make([]string, max(listed-1-strings.Count(text, "\n"), 0))...)
	}
	rest := room - listed
	if rest > 0 && s.row() >= 0 {
		lines = append(lines, s.viewDetail(w, rest, st)...)
	}
	return strings.Join(lines, "\n")
}

// listHeight is how many of h lines the list gets; the record below it has the others. The
// longest record that was looked at decides, so that the list keeps its place while one
// moves in it.
func (s *recordsScreen) listHeight(w, h int) int {
	need := 0
	if s.row() >= 0 {
		s.layOut(w)
		need = s.detail.most + 1
	}
	return min(s.len()+1, max(h-need, h/3, 3))
}

// layOut makes the lines of the selected record.
func (s *recordsScreen) layOut(w int) {
	d := &s.detail
	r := s.row()
	if d.of == s.data && d.record == r && d.w == w {
		return
	}
	if d.of != s.data || d.record != r {
		d.top = 0
	}
	if d.of != s.data || d.w != w {
		d.most = 0
	}
	d.of, d.record, d.w = s.data, r, w
	d.lines = s.data.recordDetail(r, w)
	d.most = max(d.most, len(d.lines))
}

// viewDetail draws the selected record.
func (s *recordsScreen) viewDetail(w, h int, st *theme) []string {
	s.layOut(w)
	d := &s.detail
	from, to := d.window(len(d.lines), max(h-1, 0))
	title := "── record " + s.rows.cells(s.row())[0] + " "
	if n := len(d.lines); n > to-from {
		title += "(lines " + words.Span(int64(from+1), int64(to+1)) + " of " + words.Comma(n) + ") "
	}
	if s.inDetail {
		title = "▸" + strings.TrimPrefix(title, "─")
		title = st.header.Render(cut(title+strings.Repeat("─", max(w-width(title), 0)), w))
	} else {
		title = st.dim.Render(cut(title+"tab ", w) + strings.Repeat("─", max(w-width(title)-4, 0)))
	}
	out := []string{title}
	looks := [...]style{lineHead: st.key, lineDim: st.dim, lineBad: st.level(levelDamage)}
	for _, l := range d.lines[from:to] {
		out = append(out, looks[l.kind].Render(cut(l.text, w)))
	}
	return out
}

func (s *recordsScreen) hints() []keyHint { return []keyHint{{"tab", "record"}} }
