package compare

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

func (s *diffScreen) View(w, h int, st *ui.Theme) string {
	switch {
	case s.Result == nil:
		return s.Waiting(w, st)
	case s.none != "":
		return strings.Join(ui.Wrap(visible.Escape(s.none), w), "\n")
	case s.readErr != nil:
		return st.Level(narrate.LevelUnread).Render(strings.Join(ui.Wrap(visible.Escape(s.readErr.Error()), w), "\n"))
	case s.src == nil:
		return st.Dim.Render("Comparing …")
	}
	lines := s.head(w, h, st)
	var below []string
	if h >= 14 {
		below = s.below(w, (h-len(lines))*3/5, st)
	}
	s.height = max(h-len(lines)-len(below), 1)
	s.to(s.cursor)
	half := max((w-5)/2, 4)
	for i := s.first; i < min(s.first+s.height, len(s.window)); i++ {
		lines = append(lines, s.row(i, half, w, st))
	}
	for len(lines) < h-len(below) {
		lines = append(lines, "")
	}
	return ui.Stack(lines, below...)
}

// head names the pair and the difference that the cursor is in.
func (s *diffScreen) head(w, h int, st *ui.Theme) []string {
	l, text := narrate.LevelOK, "The two logs are identical."
	switch n := len(s.src.hunks); {
	case n == 0 && !s.src.logs[0].SameBlocks(s.src.logs[1]):
		text = "The two logs differ only in how they were compacted or batched."
	case n > 0 && s.cursor < len(s.window) && s.window[s.cursor].hunk >= 0:
		k := s.window[s.cursor].hunk
		l, text = s.src.hunks[k].level, fmt.Sprintf("%s (%s).", s.src.hunks[k].text, s.src.hunks[k].kind)
	case n > 0:
		worst := &s.src.hunks[s.worstHunk()]
		l, text = worst.level, fmt.Sprintf("The logs have %s. %s (%s).", words.Count(n, "difference", "differences"), worst.text, worst.kind)
	}
	lines := append(st.Headline(l, text, w, h/4), s.Caveats(w, st)...)
	half := max((w-5)/2, 4)
	var names [2]string
	for i := range names {
		c := s.Result.Copies[s.pair[i]]
		name := state.CopyLabel(s.Result, c)
		look := st.Header
		if i == s.side {
			look = look.Underline(true)
		}
		names[i] = look.Render(ui.Fit(visible.Escape(name)+fmt.Sprintf(", offsets %s", words.Span(c.Log.LogStartOffset, c.Log.LogEndOffset)), half))
	}
	return append(lines, "  "+names[0]+"   "+names[1])
}

// row draws one row: the left side, a sign, the right side.
func (s *diffScreen) row(i, half, w int, st *ui.Theme) string {
	r := &s.window[i]
	selected := i == s.cursor
	plain := st.Text
	if selected {
		plain = st.Selected
	}
	sign := "  "
	if selected {
		sign = "› "
	}
	if r.fold() {
		what := "nothing differs"
		if strings.Contains(s.Result.Ruling.Policy, "compact") {
			what = "only compaction differs"
		}
		text := fmt.Sprintf("··· offsets %s: %s ···", words.Span(r.at, r.to), what)
		look := st.Dim
		if selected {
			look = st.Selected
		}
		return look.Render(sign + ui.Fit(text, w-2))
	}
	l := narrate.LevelNone
	if r.hunk >= 0 {
		l = s.src.hunks[r.hunk].level
	}
	mid := map[rowMatch]string{identical: " = ", epochDiffers: " ≈ ", different: " ≠ ", leftOnly: " < ", rightOnly: " > "}[r.same]
	var b strings.Builder
	b.WriteString(plain.Render(sign))
	for k := range r.side {
		x := &r.side[k]
		look := plain
		if l != narrate.LevelNone && x.ok {
			look = ui.LevelStyle(st, l, selected)
		} else if r.same == identical && !selected {
			look = st.Dim
		}
		if x.damaged {
			look = ui.LevelStyle(st, narrate.LevelDamage, selected)
		}
		if selected && k == s.side {
			look = st.Cell
		}
		b.WriteString(look.Render(ui.Fit(visible.Escape(itemText(x)), half)))
		if k == 0 {
			b.WriteString(ui.LevelStyle(st, max(l, narrate.LevelNone), selected).Render(mid))
		} else if selected { // the bar reaches the window's edge
			b.WriteString(look.Render(strings.Repeat(" ", max(w-5-2*half, 0))))
		}
	}
	return b.String()
}

// itemText returns a batch or a record on one line, the most telling part first.
func itemText(x *diffItem) string {
	switch {
	case !x.ok:
		return ""
	case x.isRecord:
		return ui.Itoa(x.base) + " " + x.text
	}
	parts := []string{words.If(x.damaged, "damaged", ""), words.If(x.epoch >= 0, "epoch "+ui.Itoa(x.epoch), ""),
		words.If(x.records >= 0, words.Count(x.records, "record", "records"), ""), x.text}
	return words.Span(x.base, x.last+1) + " " + strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), ", ")
}

// matchText says how the two sides of a row compare.
func (s *diffScreen) matchText(m rowMatch) string {
	switch m {
	case leftOnly:
		return "only on broker " + s.Result.Copies[s.pair[0]].Broker.Name
	case rightOnly:
		return "only on broker " + s.Result.Copies[s.pair[1]].Broker.Name
	case epochDiffers:
		return "the same, but in different leader epochs"
	case identical:
		return "the same on both sides"
	}
	return "different"
}

// below shows both sides of the selected row in full, in h lines.
func (s *diffScreen) below(w, h int, st *ui.Theme) []string {
	if s.cursor >= len(s.window) || s.window[s.cursor].fold() {
		return make([]string, h)
	}
	r, half := &s.window[s.cursor], max((w-5)/2, 4)
	var sides [2][]string
	for i := range sides {
		if sides[i] = s.detail(&r.side[i], half, st); len(sides[i]) > h-1 {
			sides[i] = append(sides[i][:h-2], st.Dim.Render("… enter shows all"))
		}
		sides[i] = ui.Box(sides[i], half, h-1)
	}
	title := fmt.Sprintf("── offset %d: %s ", r.at, visible.Escape(s.matchText(r.same)))
	lines := []string{st.Dim.Render(ui.Cut(title+strings.Repeat("─", max(w-ui.Width(title), 0)), w))}
	for i := range h - 1 {
		lines = append(lines, "  "+sides[0][i]+st.Dim.Render(" │ ")+sides[1][i])
	}
	return lines
}

// detail lays out one side of a row.
func (s *diffScreen) detail(x *diffItem, w int, st *ui.Theme) []string {
	switch {
	case !x.ok:
		return []string{st.Dim.Render(words.If(s.batches, "no batch starts at this offset", "no record at this offset"))}
	case x.record != nil:
		return s.src.decoder.Detail(x.record, w, st)
	case x.isRecord:
		return append(ui.Wrap(visible.Escape(x.text), w), st.Dim.Render("… enter shows all"))
	}
	return ui.Wrap(fmt.Sprintf("batch of offsets %s, CRC %08x%s", itemText(x), x.sum, words.Prefixed(", written ", ui.Clock(x.timeMs))), w)
}
