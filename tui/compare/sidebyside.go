package compare

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/aligned"
	"kafsck/tui/recordview"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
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
	switch n := len(s.src.Hunks); {
	case n == 0 && !s.src.Logs[0].SameBlocks(s.src.Logs[1]):
		text = "The two logs differ only in how they were compacted or batched."
	case s.current().Hunk >= 0:
		k := s.current().Hunk
		l, text = s.src.Hunks[k].Level, fmt.Sprintf("%s (%s).", s.src.Hunks[k].Text, s.src.Hunks[k].Kind)
	case n > 0:
		worst := s.src.Worst()
		l, text = worst.Level, fmt.Sprintf("The logs have %s. %s (%s).", words.Count(n, "difference", "differences"), worst.Text, worst.Kind)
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
	if r.Fold() {
		what := words.If(strings.Contains(s.Result.Ruling.Policy, "compact"), "only compaction differs", "nothing differs")
		return dim.Render(sign + ui.Fit(fmt.Sprintf("··· offsets %s: %s ···", words.Span(r.At, r.To), what), w-2))
	}
	l := narrate.LevelNone
	if r.Hunk >= 0 {
		l = s.src.Hunks[r.Hunk].Level
	}
	mid := map[aligned.Match]string{aligned.Identical: " = ", aligned.EpochDiffers: " ≈ ", aligned.Different: " ≠ ", aligned.LeftOnly: " < ", aligned.RightOnly: " > "}[r.Same]
	var b strings.Builder
	b.WriteString(plain.Render(sign))
	for k := range r.Side {
		x := &r.Side[k]
		look := plain
		if l != narrate.LevelNone && x.OK {
			look = ui.LevelStyle(st, l, selected)
		} else if r.Same == aligned.Identical {
			look = dim
		}
		if x.Damaged {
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
func itemText(x *aligned.Item) string {
	switch {
	case !x.OK:
		return ""
	case x.IsRecord:
		return ui.Itoa(x.Base) + " " + x.Text
	}
	parts := []string{words.If(x.Damaged, "damaged", ""), words.If(x.Epoch >= 0, "epoch "+ui.Itoa(x.Epoch), ""),
		words.If(x.Records >= 0, words.Records(x.Records), ""), x.Text}
	return words.Span(x.Base, x.Last+1) + " " + strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), ", ")
}

// matchText says how the two sides of a row compare.
func (s *diffScreen) matchText(m aligned.Match) string {
	switch m {
	case aligned.LeftOnly:
		return "only on " + s.copyOn(0).Label()
	case aligned.RightOnly:
		return "only on " + s.copyOn(1).Label()
	case aligned.EpochDiffers:
		return "the same, but in different leader epochs"
	case aligned.Identical:
		return "the same on both sides"
	}
	return "different"
}

// below shows both sides of the selected row in full, in h lines.
func (s *diffScreen) below(w, h int, st *ui.Theme) []string {
	r, half := s.current(), max((w-5)/2, 4)
	if r.Fold() {
		return make([]string, h)
	}
	var sides [2][]string
	for i := range sides {
		if sides[i] = s.detail(&r.Side[i], half, st); len(sides[i]) > h-1 {
			sides[i] = append(sides[i][:h-2], st.Dim.Render("… enter shows all"))
		}
	}
	lines := []string{st.TitledRule(fmt.Sprintf("offset %d: %s", r.At, s.matchText(r.Same)), "", false, w)}
	for _, line := range st.Beside(sides[0], sides[1], half, h-1) {
		lines = append(lines, "  "+line)
	}
	return lines
}

// detail lays out one side of a row.
func (s *diffScreen) detail(x *aligned.Item, w int, st *ui.Theme) []string {
	switch {
	case !x.OK:
		return []string{st.Dim.Render(words.If(s.batches, "no batch starts at this offset", "no record at this offset"))}
	case x.Record != nil:
		lines := recordview.Of(&s.src.Decoder, x.Record, w, st, nil).Lines
		return lines
	case x.IsRecord:
		return append(ui.Wrap(visible.Escape(x.Text), w), st.Dim.Render("… enter shows all"))
	}
	return ui.Wrap(fmt.Sprintf("batch of offsets %s, CRC %08x%s", itemText(x), x.Sum, words.Prefixed(", written ", ui.Clock(x.TimeMs))), w)
}
