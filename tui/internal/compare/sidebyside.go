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
	if s.none != "" {
		return ui.Stack(s.Headed(narrate.LevelNone, s.none).Head(w, h, st))
	}
	lines := s.head(w, h, st)
	var below []string
	if h >= 14 {
		below = s.below(w, (h-len(lines))*3/5, st)
	}
	s.Height = max(h-len(lines)-len(below), 1)
	s.Select(s.Cursor, len(s.window.Items))
	for i := s.First; i < s.First+s.Height; i++ {
		if lines = append(lines, ""); i < len(s.window.Items) {
			lines[len(lines)-1] = s.row(i, max((w-5)/2, 4), w, st)
		}
	}
	return ui.Stack(lines, below...)
}

// head names the pair and the difference that the cursor is in.
func (s *diffScreen) head(w, h int, st *ui.Theme) []string {
	l, text := narrate.LevelOK, "The two logs are identical."
	switch n := len(s.src.hunks); {
	case n == 0 && !s.src.logs[0].SameBlocks(s.src.logs[1]):
		text = "The two logs differ only in how they were compacted or batched."
	case s.current().hunk >= 0:
		k := s.current().hunk
		l, text = s.src.hunks[k].level, fmt.Sprintf("%s (%s).", s.src.hunks[k].text, s.src.hunks[k].kind)
	case n > 0:
		worst := s.src.worst()
		l, text = worst.level, fmt.Sprintf("The logs have %s. %s (%s).", words.Count(n, "difference", "differences"), worst.text, worst.kind)
	}
	lines := s.Headed(l, text).Head(w, h, st)
	half := max((w-5)/2, 4)
	var names [2]string
	for i := range names {
		c := s.copyOn(i)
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
	r, selected := &s.window.Items[i], i == s.Cursor
	plain, dim, sign := st.Text, st.Dim, "  "
	if selected {
		plain, dim, sign = st.Selected, st.Selected, "› "
	}
	if r.fold() {
		what := words.If(strings.Contains(s.Result.Ruling.Policy, "compact"), "only compaction differs", "nothing differs")
		return dim.Render(sign + ui.Fit(fmt.Sprintf("··· offsets %s: %s ···", words.Span(r.at, r.to), what), w-2))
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
		} else if r.same == identical {
			look = dim
		}
		if x.damaged {
			look = ui.LevelStyle(st, narrate.LevelDamage, selected)
		}
		if selected && k == s.side {
			look = st.Cell
		}
		b.WriteString(look.Render(ui.Fit(visible.Escape(itemText(x)), half)))
		if k == 0 {
			b.WriteString(ui.LevelStyle(st, l, selected).Render(mid))
		} else if selected { // the bar reaches the window's edge
			b.WriteString(look.Render(strings.Repeat(" ", max(w-5-2*half, 0))))
		}
	}
	return b.String()
}

// itemText returns a batch or a record on one line, the most informative part first.
func itemText(x *diffItem) string {
	switch {
	case !x.ok:
		return ""
	case x.isRecord:
		return ui.Itoa(x.base) + " " + x.text
	}
	parts := []string{words.If(x.damaged, "damaged", ""), words.If(x.epoch >= 0, "epoch "+ui.Itoa(x.epoch), ""),
		words.If(x.records >= 0, words.Records(x.records), ""), x.text}
	return words.Span(x.base, x.last+1) + " " + strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), ", ")
}

// matchText says how the two sides of a row compare.
func (s *diffScreen) matchText(m rowMatch) string {
	switch m {
	case leftOnly:
		return "only on " + s.copyOn(0).Broker.Label()
	case rightOnly:
		return "only on " + s.copyOn(1).Broker.Label()
	case epochDiffers:
		return "the same, but in different leader epochs"
	case identical:
		return "the same on both sides"
	}
	return "different"
}

// below shows both sides of the selected row in full, in h lines.
func (s *diffScreen) below(w, h int, st *ui.Theme) []string {
	r, half := s.current(), max((w-5)/2, 4)
	if r.fold() {
		return make([]string, h)
	}
	var sides [2][]string
	for i := range sides {
		if sides[i] = s.detail(&r.side[i], half, st); len(sides[i]) > h-1 {
			sides[i] = append(sides[i][:h-2], st.Dim.Render("… enter shows all"))
		}
	}
	lines := []string{st.TitledRule(fmt.Sprintf("offset %d: %s", r.at, s.matchText(r.same)), "", false, w)}
	for _, line := range st.Beside(sides[0], sides[1], half, h-1) {
		lines = append(lines, "  "+line)
	}
	return lines
}

// detail lays out one side of a row.
func (s *diffScreen) detail(x *diffItem, w int, st *ui.Theme) []string {
	switch {
	case !x.ok:
		return []string{st.Dim.Render(words.If(s.batches, "no batch starts at this offset", "no record at this offset"))}
	case x.record != nil:
		lines := s.src.decoder.Detail(x.record, w, st, nil).Lines
		return lines
	case x.isRecord:
		return append(ui.Wrap(visible.Escape(x.text), w), st.Dim.Render("… enter shows all"))
	}
	return ui.Wrap(fmt.Sprintf("batch of offsets %s, CRC %08x%s", itemText(x), x.sum, words.Prefixed(", written ", ui.Clock(x.timeMs))), w)
}
