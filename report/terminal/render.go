package terminal

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict/narrate"
)

// Render lays out blocks for a terminal. It escapes all text, wraps prose, and folds lists and tables at their limit.
func Render(blocks narrate.Blocks) (out []string) {
	gap := false
	for i := range blocks {
		lines := renderBlock(&blocks[i])
		if gap && len(out) > 0 && len(lines) > 0 {
			out = append(out, "")
		}
		gap = blocks[i].Kind == narrate.GapBlock || gap && len(lines) == 0
		out = append(out, lines...)
	}
	return out
}

// Limit returns limit, or narrate.NoLimit if the user asked for everything.
func Limit(limit int, all bool) int {
	if all {
		return narrate.NoLimit
	}
	return limit
}

func renderBlock(b *narrate.Block) []string {
	indent, label := strings.Repeat(" ", b.Indent), visible.Escape(b.Label)
	switch b.Kind {
	case narrate.HeadlineBlock:
		return Headline(label, b.Text)
	case narrate.TextBlock:
		return Wrap(indent, b.Text)
	case narrate.RowBlock:
		return LabelRow(b.Indent, label, b.Text)
	case narrate.CommandBlock:
		return []string{indent + label + visible.Escape(b.Text)}
	case narrate.TableBlock:
		return renderTable(indent, b.Table)
	case narrate.ListBlock:
		shown, hidden := fold(b.Items, b.Limit)
		if hidden == 0 {
			return Render(shown)
		}
		more := shown[len(shown)-1]
		more.Text = fmt.Sprintf(b.Text, words.Comma(hidden))
		return append(Render(shown), renderBlock(&more)...)
	}
	return nil
}

func renderTable(indent string, t *narrate.Table) []string {
	shown, hidden := fold(t.Rows, t.Limit)
	table := Table{Header: t.Header}
	for _, row := range shown {
		table.Add(slices.Clone(row.Cells)...)
		for _, note := range row.Notes {
			for _, line := range Wrap("  ", note) {
				table.Note(line)
			}
		}
	}
	if t.Total != nil {
		table.Add(slices.Clone(t.Total)...)
	}
	out := table.Lines(indent)
	if hidden > 0 {
		out = append(out, indent+fmt.Sprintf(t.More, words.Comma(hidden)))
	}
	return out
}

// fold returns the items that fit within a limit, and the number of items left out.
func fold[T any](items []T, limit int) (shown []T, hidden int) {
	if limit == narrate.NoLimit || len(items) <= limit {
		return items, 0
	}
	return items[:limit], len(items) - limit
}
