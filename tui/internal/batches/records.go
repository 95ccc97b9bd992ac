package batches

import (
	"strings"

	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/logseek"
	"kafsck/segment"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// recordsScreen lists the records of one batch, with the selected one in full below.
type recordsScreen struct {
	*ui.Table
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
	ui.Scroller
}

// NewRecords opens the records of the batch at a place.
func NewRecords(w *state.Session, l *Log, t logseek.Target) ui.Screen {
	return &recordsScreen{Table: ui.NewTable(recordRows(&batchData{}, ""), 1), batchCursor: batchCursor{w: w, log: l, target: t}}
}

// newRecordsOf opens the records of a batch that is in memory.
func newRecordsOf(c batchCursor, record int) *recordsScreen {
	c.reading, c.unread = false, nil
	s := &recordsScreen{Table: ui.NewTable(recordRows(c.data, c.w.Typed(c.data.file)), 1), batchCursor: c, preloaded: true}
	s.SelectRow(record)
	return s
}

// selectedOffset returns the offset of the record under the cursor, or -1.
func (s *recordsScreen) selectedOffset() int64 {
	if s.Row() >= 0 {
		if r, ok := s.data.record(s.Row()); ok {
			return r.Offset
		}
	}
	return -1
}

func (s *recordsScreen) Title() string { return "records" }

func (s *recordsScreen) Command() string {
	var selection []string
	if e := ui.WhereOf(s.Filter()); e != "" {
		selection = []string{"--where", e}
	} else if offset := s.selectedOffset(); offset >= 0 {
		selection = []string{"--offsets", ui.Itoa(offset)}
	}
	_, flags := s.schemas()
	return s.dumpCommand(append([]string{"--records", "--full"}, flags...), selection...)
}

func (s *recordsScreen) Bindings() []ui.Binding {
	return []ui.Binding{
		{Keys: []string{">"}, Intent: "next-batch", Help: "records of the next batch", Hint: "next batch"},
		{Keys: []string{"<"}, Intent: "previous-batch", Help: "records of the previous batch", Hint: "previous"},
		{Keys: []string{"b"}, Intent: "bytes", Help: "fields and bytes of the batch", Hint: "fields and bytes"},
	}
}

func (s *recordsScreen) Start() ui.Task {
	if s.preloaded {
		s.preloaded = false
		return nil
	}
	return s.read(s.log, s.target, nil)
}

func (s *recordsScreen) Deliver(v any, ctl ui.Control) ui.Task {
	if !s.accept(v, ctl) {
		return nil
	}
	s.Reset(recordRows(s.data, s.w.Typed(s.data.file)))
	s.First = 0
	s.MoveTo(s.data.selected)
	return s.Rearrange()
}

func (s *recordsScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	switch in {
	case "next-batch", "previous-batch":
		return s.step(in == "next-batch", ctl)
	case "bytes":
		t := s.target
		// Going by offset also selects the record, but only a regular batch is found that way.
		if at := s.selectedOffset(); at >= 0 && s.data.frame.Kind == segment.Batch && s.data.frame.Order == logseek.InOrder && s.log.SegmentOf(at) == s.log.At {
			t = logseek.Offset.At(at)
		}
		ctl.Push(NewBatch(s.w, s.log, t, nil))
	case ui.NextPane, ui.PrevPane, ui.Open:
		s.inDetail = !s.inDetail
	}
	if s.inDetail && s.detail.Scroll(in) {
		return nil
	}
	return s.Table.Handle(in, ctl)
}

func (s *recordsScreen) Commands() []ui.Command {
	return LogCommands(s.log, func(l *Log, t logseek.Target, ctl ui.Control) ui.Task {
		ctl.Restart()
		return s.read(l, t, nil)
	})
}

func (s *recordsScreen) View(w, h int, st *ui.Theme) string {
	if s.data == nil {
		return st.Loading(s.unread, "reading", w)
	}
	d := s.data
	f := &d.frame
	first, last := d.offsets()
	head := "batch " + words.Span(first, last+1) + "  epoch " + ui.Itoa(f.Epoch())
	if d.legacy != nil {
		head = words.Offsets(first, last+1) + "  message format " + ui.Itoa(int32(f.Legacy.Magic))
	}
	head += "  " + d.recordsText() + "  at " + ui.Itoa(f.Pos) + " of "
	lines := append([]string{st.Strong.Render(ui.CutPath(head, visible.Escape(d.log.File().Path), w))}, st.Unread(s.unread, w)...)
	if f.BadCRC() {
		lines = append(lines, st.Level(narrate.LevelDamage).Render(ui.Cut("D the CRC does not verify: the records may be corrupt", w)))
	}
	if d.problem != "" {
		l := narrate.LevelDamage
		text := "fewer records than the header claims: " + d.problem
		if d.overLimit {
			l, text = narrate.LevelNote, d.problem
		}
		lines = append(lines, st.Level(l).Render(ui.Cut(l.Symbol()+" "+visible.Escape(text), w)))
	}
	if len(d.records) == 0 {
		if d.problem == "" {
			lines = append(lines, st.Dim.Render("No records: the cleaner removed them, and keeps the batch for its producer's sequence."))
		}
		return strings.Join(lines, "\n")
	}
	room := h - len(lines)
	listed := s.listHeight(w, room)
	if s.inDetail && h < 16 {
		listed = 0
	}
	if listed > 0 {
		text := s.ViewTable(w, listed, st)
		lines = append(lines, text)
		lines = append(lines, make([]string, max(listed-1-strings.Count(text, "\n"), 0))...)
	}
	rest := room - listed
	if rest > 0 && s.Row() >= 0 {
		lines = append(lines, s.viewDetail(w, rest, st)...)
	}
	return strings.Join(lines, "\n")
}

// listHeight returns the list's share of h lines. It goes by the longest record seen, so that the
// layout does not jump.
func (s *recordsScreen) listHeight(w, h int) int {
	need := 0
	if s.Row() >= 0 {
		s.layOut(w)
		need = s.detail.most + 1
	}
	return min(s.Len()+1, max(h-need, h/3, 3))
}

// layOut makes the lines of the selected record.
func (s *recordsScreen) layOut(w int) {
	d := &s.detail
	r := s.Row()
	if d.of == s.data && d.record == r && d.w == w {
		return
	}
	if d.of != s.data || d.record != r {
		d.Top = 0
	}
	if d.of != s.data || d.w != w {
		d.most = 0
	}
	d.of, d.record, d.w = s.data, r, w
	d.lines = s.data.recordDetail(r, w)
	d.most = max(d.most, len(d.lines))
}

// viewDetail draws the selected record.
func (s *recordsScreen) viewDetail(w, h int, st *ui.Theme) []string {
	s.layOut(w)
	d := &s.detail
	from, to := d.Window(len(d.lines), max(h-1, 0))
	title := "── record " + s.Rows.Cells(s.Row())[0] + " "
	if n := len(d.lines); n > to-from {
		title += "(lines " + words.Span(int64(from+1), int64(to+1)) + " of " + words.Comma(n) + ") "
	}
	if s.inDetail {
		title = "▸" + strings.TrimPrefix(title, "─")
		title = st.Header.Render(ui.Cut(title+strings.Repeat("─", max(w-ui.Width(title), 0)), w))
	} else {
		title = st.Dim.Render(ui.Cut(title+"tab ", w) + strings.Repeat("─", max(w-ui.Width(title)-4, 0)))
	}
	out := []string{title}
	looks := [...]ui.Style{lineHead: st.Key, lineDim: st.Dim, lineBad: st.Level(narrate.LevelDamage)}
	for _, l := range d.lines[from:to] {
		out = append(out, looks[l.kind].Render(ui.Cut(l.text, w)))
	}
	return out
}

func (s *recordsScreen) Hints() []ui.KeyHint { return []ui.KeyHint{{Key: "tab", Text: "record"}} }
