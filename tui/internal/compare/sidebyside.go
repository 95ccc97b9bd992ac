package compare

import (
	"fmt"
	"strings"

	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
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
	below := s.below(w, st)
	if h < 14 {
		below = nil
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
		text = "No difference in content: the logs were compacted or batched differently."
	case n > 0 && s.cursor < len(s.window) && s.window[s.cursor].hunk >= 0:
		k := s.window[s.cursor].hunk
		l, text = s.src.hunks[k].level, fmt.Sprintf("Difference %d of %d: %s.", k+1, n, s.src.hunks[k].text)
	case n > 0:
		worst := &s.src.hunks[s.worstHunk()]
		l, text = worst.level, fmt.Sprintf("%s; the worst: %s.", words.Count(n, "difference", "differences"), worst.text)
	}
	lines := st.Headline(l, text, w, h/4)
	half := max((w-5)/2, 4)
	var names [2]string
	for i := range names {
		c := s.Result.Copies[s.pair[i]]
		name := "broker " + c.Broker.Name
		if s.Result.Ruling.Leader != nil && c.Broker == *s.Result.Ruling.Leader {
			name += " (leads)"
		}
		if string(c.State) != "live" {
			name += " " + string(c.State)
		}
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
		b.WriteString(look.Render(ui.Fit(visible.Escape(itemText(x, s.src.records)), half)))
		if k == 0 {
			b.WriteString(ui.LevelStyle(st, max(l, narrate.LevelNone), selected).Render(mid))
		} else if selected { // the bar reaches the window's edge
			b.WriteString(look.Render(strings.Repeat(" ", max(w-5-2*half, 0))))
		}
	}
	return b.String()
}

// itemText is a batch or record in a column: what fits comes first.
func itemText(x *diffItem, records bool) string {
	if !x.ok {
		return ""
	}
	text := words.Span(x.base, x.last+1)
	if x.epoch >= 0 {
		text += " e" + ui.Itoa(x.epoch)
	}
	if x.damaged {
		text += " D"
	}
	if records && x.base == x.last && x.text != "" {
		return text + " " + x.text
	}
	if x.records >= 0 {
		text += " " + words.Comma(x.records) + "r"
	}
	text += fmt.Sprintf(" crc %08x", x.sum)
	if x.text != "" {
		text += " " + x.text
	}
	return text
}

// below describes the selected row.
func (s *diffScreen) below(w int, st *ui.Theme) []string {
	if s.cursor >= len(s.window) || s.window[s.cursor].fold() {
		return nil
	}
	r := &s.window[s.cursor]
	var d narrate.Lines
	for i := range r.side {
		x := &r.side[i]
		label := "broker " + s.Result.Copies[s.pair[i]].Broker.Name
		if !x.ok {
			d.Add(label, "nothing begins at offset "+ui.Itoa(r.at))
			continue
		}
		text := fmt.Sprintf("%s, epoch %d, %s, checksum %08x", words.Offsets(x.base, x.last+1), x.epoch, words.Count(max(x.records, 0), "record", "records"), x.sum)
		if x.timeMs >= 0 {
			text += ", " + ui.Clock(x.timeMs)
		}
		if x.damaged {
			text += "; damaged"
		}
		d.Add(label, text)
	}
	lines := append([]string{st.Rule(w)}, ui.DrawLines(d, w, st)...)
	lines = lines[:min(len(lines), 5)]
	legend := "= same  ≈ same records, other epoch  ≠ other  < > on one side only"
	return append(lines, st.Dim.Render(ui.Cut(legend, w)))
}
