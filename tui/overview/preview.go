package overview

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// largeHeight is the number of rows from which a screen has room for the whole verdict, and for a preview.
const largeHeight = 34

// withPreview draws a table that would like wanted of h rows, and below it a preview in at least a third of them.
func withPreview(h, wanted int, table, preview func(h int) string, rule string) string {
	above := min(wanted, h*3/5)
	return ui.Stack([]string{table(above)}, "", rule, preview(h-above-2))
}

// viewTopics draws the table of topics, and on a large screen the worst partitions of the selected one.
func (s *topicsScreen) viewTopics(w, h int, isLarge bool, st *ui.Theme) string {
	table := func(h int) string { return s.ViewTable(w, h, st) }
	t := s.selected()
	if !isLarge || t == nil {
		return table(h)
	}
	preview := func(h int) string {
		if len(t.Partitions) == 1 {
			return partitionPreview(s.w.Summaries[t.Worst], w, h, st)
		}
		return ui.Preview(partitionRows(s.w, lists.Head(worstFirst(s.w, t.Partitions), h)), w, h, st)
	}
	title := visible.Escape(t.Name) + ": " + words.Partitions(len(t.Partitions))
	return withPreview(h, s.Len()+1, table, preview, st.TitledRule(title, "", false, w))
}

func worstFirst(w *state.Session, indexes []int) []int {
	pending := new(state.Summary)
	return slices.SortedStableFunc(slices.Values(indexes), func(i, k int) int {
		a := cmp.Or(w.Summaries[i], pending)
		b := cmp.Or(w.Summaries[k], pending)
		return cmp.Or(cmp.Compare(b.Class, a.Class), verdict.Compare(b.Missing().Totals, a.Missing().Totals))
	})
}

// View adds the selected partition's replicas and losses on a large screen.
func (s *partitionsScreen) View(w, h int, st *ui.Theme) string {
	index := s.Partition()
	if h < largeHeight || index < 0 {
		return s.List.View(w, h, st)
	}
	head := s.Content.Head(w, h, st)
	table := func(h int) string { return s.ViewTable(w, h, st) }
	preview := func(h int) string { return partitionPreview(s.w.Summaries[index], w, h, st) }
	return ui.Stack(head, withPreview(h-len(head), s.Len()+1, table, preview, st.TitledRule(visible.Escape(s.w.NameOf(index)), "", false, w)))
}

// partitionPreview uses only the summary, so that moving the cursor reads no file.
func partitionPreview(s *state.Summary, w, h int, st *ui.Theme) string {
	if s == nil {
		return st.Dim.Render("It has not been analysed yet.")
	}
	var lines narrate.Lines
	if missing := s.Missing(); missing.Class != verdict.OK {
		lines.At(narrate.ClassLevel(missing.Class), missing.Class.Word(), missing.Totals.Phrase())
		lines.Add("offsets", s.Offsets)
	}
	for _, c := range s.Cells {
		text := "no current log was read"
		if c.HasLog {
			text = words.If(c.Start < c.End, "has "+words.Offsets(c.Start, c.End), fmt.Sprint("is empty at offset ", c.End))
			text += words.When(c.Epoch >= 0, fmt.Sprint(", up to leader epoch ", c.Epoch))
		}
		lines.Add(c.Broker.Label(), text)
	}
	lines.Add("leader", leaderCell(s))
	drawn := ui.DrawLines(append(lines, s.Proof...), w, st)
	if len(drawn) > h && h > 0 {
		drawn = append(drawn[:h-1], st.Dim.Render("… enter opens the partition"))
	}
	return ui.Stack(drawn)
}
