package page

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/report/terminal"
	"kafsck/verdict/narrate"
)

// Wrap is terminal.Wrap.
func Wrap(first, prose string) []string { return terminal.Wrap(first, prose) }

// LabelRow is terminal.LabelRow.
func LabelRow(indent int, label, prose string) []string {
	return terminal.LabelRow(indent, label, prose)
}

// LabelWidth is the width of the label column in LabelRow.
const LabelWidth = terminal.LabelWidth

// WideLabelRow is LabelRow with a wider label column.
func WideLabelRow(indent int, label, prose string) []string {
	return Wrap(strings.Repeat(" ", indent)+fmt.Sprintf("%-18s ", label), prose)
}

// Headline is terminal.Headline.
func Headline(word, prose string) []string { return terminal.Headline(word, prose) }

// ShortName shortens a name in a table.
func ShortName(name string) string { return visible.Clip(name, 44) }

// Paragraphs joins blocks of lines with an empty line, leaving out empty blocks.
func Paragraphs(blocks ...[]string) (out []string) {
	for _, b := range blocks {
		if len(out) > 0 && len(b) > 0 {
			out = append(out, "")
		}
		out = append(out, b...)
	}
	return out
}

// Write prints lines. Where two parts both bring an empty line, it prints one.
func Write(w io.Writer, lines []string) error {
	lines = slices.CompactFunc(slices.Clone(lines), func(a, b string) bool { return a == "" && b == "" })
	_, err := io.WriteString(w, strings.Join(lines, "\n")+"\n")
	return err
}

// LabelRows prints up to limit items under one label. It counts the others and says where to find them.
func LabelRows(label string, items []string, limit int, where string) (out []string) {
	for i, item := range items {
		if i == limit && len(items) > limit+1 {
			return append(out, LabelRow(2, "", "… and "+words.Comma(len(items)-i)+" more, all in "+where)...)
		}
		out, label = append(out, LabelRow(2, label, item)...), ""
	}
	return out
}

// Brokers is narrate.Brokers, escaped.
func Brokers(refs []model.BrokerRef) string { return visible.Escape(narrate.Brokers(refs)) }

// Narration lays out labelled lines.
func Narration(indent int, lines narrate.Lines) (out []string) {
	for _, l := range lines {
		out = append(out, LabelRow(indent, visible.Escape(l.Label), l.Text)...)
	}
	return out
}

// BrokerIDs names brokers by id.
func BrokerIDs(ids []int32) string { return narrate.BrokerIDs(ids) }

// CopyName names a copy by its broker and its moment, and adds its state unless it is live.
func CopyName(c *model.Copy) string {
	return words.If(c.Broker.Known || c.Moment() == "", visible.Escape(c.Broker.Name)+words.Prefixed(" ", c.Moment()), c.Moment()) +
		words.If(c.State == replica.Live, "", " ("+string(c.State)+")")
}

// Lines collects the lines of a text. Like Wrap, the methods that lay out prose escape it.
type Lines []string

// Add appends lines as they are.
func (l *Lines) Add(lines ...string) { *l = append(*l, lines...) }

// Wrap appends a paragraph.
func (l *Lines) Wrap(first, prose string) { l.Add(Wrap(first, prose)...) }

// Wrapf is Wrap with a format.
func (l *Lines) Wrapf(first, format string, args ...any) { l.Wrap(first, fmt.Sprintf(format, args...)) }

// Row appends a LabelRow.
func (l *Lines) Row(indent int, label, prose string) { l.Add(LabelRow(indent, label, prose)...) }

// WideRow appends a WideLabelRow.
func (l *Lines) WideRow(indent int, label, prose string) {
	l.Add(WideLabelRow(indent, label, prose)...)
}
