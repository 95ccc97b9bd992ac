package overview

import (
	"cmp"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// legendText wraps only between its entries. A sign that the map of a log has too means the same there.
var legendText = strings.ReplaceAll("×_lost_records  D_damage  ═_differs  ┄_gap  [_log_start  ^_high_watermark  ≠_diverges_here  ~_other_difference  <_lags", "_", "\u00a0")

func (s *partitionScreen) View(w, h int, st *ui.Theme) string {
	lines := s.Headed(s.Headline()).Head(w, h, st)
	room := h - len(lines)
	tableRoom := min(s.Rows.Count, 6) + 1
	if h >= 18 {
		tableRoom = min(s.Rows.Count+1, max(h/2, 4))
	}
	switch {
	case room < tableRoom+6 && s.inTable:
		return ui.Stack(lines, s.ViewTable(w, room, st))
	case room < tableRoom+6:
		return ui.Stack(lines, s.viewChart(w, room, st)...)
	}
	lines = append(lines, s.viewChart(w, room-tableRoom-1, st)...)
	lines = append(lines, st.Rule(w))
	return ui.Stack(lines, s.ViewTable(w, h-len(lines), st))
}

// viewChart draws the axis, the bars with their marks, and what the cursor is on.
func (s *partitionScreen) viewChart(w, h int, st *ui.Theme) []string {
	labels := 0
	for i := range s.lanes {
		labels = max(labels, ui.Width(visible.Escape(s.lanes[i].label)))
	}
	labels = min(labels, max(w/3, 8))
	s.chart.room = max(w-labels-5, 8) // the view's width decides what a step is
	var ticks []int64
	// The axis has room for only some offsets, and those of the worst marks come first.
	for _, x := range slices.SortedStableFunc(slices.Values(s.stops), func(a, b stop) int { return cmp.Compare(b.level, a.level) }) {
		ticks = append(ticks, x.at)
	}
	for i := range s.lanes {
		for _, r := range s.lanes[i].ranges[:min(len(s.lanes[i].ranges), 200)] {
			ticks = append(ticks, r.From)
		}
	}
	indent := strings.Repeat(" ", labels+4)
	out := []string{st.Header.Render(ui.Fit(indent+s.chart.axis(ticks), w))}
	// The description of the cursor position and the legend get the lines left over by the bars.
	spare := h - len(out) - 2*len(s.lanes)
	hasTruncations := len(state.TruncatedKeys(s.Result, nil)) > 0
	legend := ui.WrapTo(words.When(hasTruncations, "t\u00a0truncated  ")+legendText, w, 2)
	if h < 8 {
		legend = nil
	}
	info := s.info(w, st)
	if spare < len(info)+len(legend) && len(legend) > 1 {
		legend = ui.WrapTo(strings.Join(legend, " "), w, 1)
	}
	room := h - len(out) - len(info) - len(legend)
	double := room >= 2*len(s.lanes)
	each := 1
	if double {
		each = 2
	}
	selected := max(s.Row(), 0)
	first := 0
	if n := max(room/each, 1); len(s.lanes) > n {
		first = min(max(selected-n/2, 0), len(s.lanes)-n)
	}
	column := -1
	if s.chart.holds(s.cursor) {
		column = s.chart.column(s.cursor)
	}
	for i := first; i < len(s.lanes) && len(out)+each <= h-len(info)-len(legend); i++ {
		out = append(out, s.viewLane(i, i == selected, labels, column, double, w, st)...)
	}
	out = append(out, info...)
	for _, l := range legend {
		if len(out) < h {
			out = append(out, st.Dim.Render(strings.ReplaceAll(l, "\u00a0", " ")))
		}
	}
	return out
}

func (s *partitionScreen) viewLane(i int, selected bool, labels, column int, double bool, w int, st *ui.Theme) []string {
	l := &s.lanes[i]
	sign, look := " ", st.Text
	if selected {
		sign, look = "›", st.Strong
		if !s.inTable {
			look = st.Selected
		}
	}
	letter := ui.LevelStyle(st, l.level, selected && !s.inTable).Render(l.level.Symbol())
	head := look.Render(sign) + letter + look.Render(" "+ui.Fit(visible.Escape(l.label), labels)) + " "
	if !selected || l.empty != "" {
		column = -1
	}
	signs := strings.Repeat(" ", labels+4) + s.chart.signs(l, column, st)
	if double { // the cursor is drawn among the signs
		column = -1
	}
	bar := s.chart.bar(l, column, st)
	if l.empty != "" {
		look = st.Level(l.level.When(l.level == narrate.LevelUnread))
		bar = look.Render(ui.CutPath(visible.Escape(l.empty), visible.Escape(l.readError), max(w-labels-4, 1)))
	}
	if double {
		return []string{head + bar, signs}
	}
	return []string{head + bar}
}

// info returns two lines: what the selected replica holds, and what it has at the cursor.
func (s *partitionScreen) info(w int, st *ui.Theme) []string {
	c := s.copy()
	if c == nil {
		return nil
	}
	l := &s.lanes[s.Row()]
	lines := st.Headline(l.level.When(l.status.Holding != state.NothingLost), l.sentence, w, 1)
	if !c.Readable() {
		return lines
	}
	where := "offset " + ui.Itoa(s.cursor) + " on " + c.Label()
	var facts []string
	switch e := l.ranges.At(s.cursor); {
	case s.cursor >= c.Log.LogEndOffset:
		facts = append(facts, "after its last record")
	case e >= 0:
		facts = append(facts, "epoch "+ui.Itoa(e))
	}
	for _, m := range l.marks {
		if m.at == s.cursor || s.chart.step() > 1 && s.chart.column(m.at) == s.chart.column(s.cursor) {
			facts = lists.AppendNew(facts, m.text)
		}
	}
	return append(lines, st.Dim.Render(ui.Cut(visible.Escape(where+words.Prefixed(": ", strings.Join(facts, ", "))), w)))
}
