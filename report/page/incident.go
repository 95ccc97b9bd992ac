package page

import (
	"slices"

	"kafsck/internal/words"
	"kafsck/verdict"
)

// BodyPad indents the rows below a headline.
const (
	BodyPad    = "       "
	BodyIndent = len(BodyPad)
)

const (
	shownEvents = 3
	ShownNames  = 5 // the most names that one sentence lists
)

// LossTable returns the lost records by topic. Counts that are not part of the headline's
// total have a unit of their own.
func LossTable(p *Paths, c *verdict.Case) []string {
	tab := Table{Header: []string{"TOPIC", ">PARTITIONS", ">RECORDS LOST", ">RECOVERABLE", "FROM"}, Wrap: true}
	for _, t := range c.Topics() {
		from := "-"
		if len(t.Holders) > 0 {
			from = Brokers(t.Holders)
		}
		tab.Add(t.Name, words.Comma(t.Partitions), t.Lost().Cell(), t.Recoverable.Cell(), from)
	}
	if len(tab.Rows) == 0 {
		return nil
	}
	const from = 4
	hasSameHolders := !slices.ContainsFunc(tab.Rows, func(row []string) bool { return row[from] != tab.Rows[0][from] })
	if hasSameHolders && len(tab.Rows) > 1 { // the row on what is recoverable names them
		tab.Header = tab.Header[:from]
		tab.Wrap = false
		for i := range tab.Rows {
			tab.Rows[i] = tab.Rows[i][:from]
		}
	}
	rows := tab.Top(BodyPad, "topic", "topics")
	if ShowsAll(p) {
		rows = tab.Lines(BodyPad)
	}
	return append(rows, lossLegend(c)...)
}

// lossLegend explains the signs that the cells of LossTable use.
func lossLegend(c *verdict.Case) []string {
	var atLeast, unknown, apart bool
	for _, t := range c.Topics() {
		lost := t.Lost()
		unknown = unknown || lost.AtLeast && lost.All() == 0
		atLeast = atLeast || lost.AtLeast && lost.All() > 0
		apart = apart || lost.Records == 0 && lost.Internal+lost.Unclassified > 0
	}
	signs := []string{words.If(atLeast, "N+: at least N", ""), words.If(unknown, "?: unknown", ""), words.If(apart, "the total leaves out Kafka's internal records and offsets of unknown kind", "")}
	if signs = slices.DeleteFunc(signs, func(s string) bool { return s == "" }); len(signs) == 0 {
		return nil
	}
	return Wrap(BodyPad, words.Join(signs, "; "))
}

// LossPointer returns one sentence about lost records, for a verb whose main subject is not loss. It returns nothing if
// no records are lost.
func LossPointer(c *verdict.Case) []string {
	if c.Class() < verdict.MaybeLost {
		return nil
	}
	return Wrap("", "Lost: "+c.Gone.Phrase()+". kafsck loss shows the cause and what can be recovered.")
}

// TornHeadline reports undetermined ranges in a verb that does not list them.
func TornHeadline(c *verdict.Case) []string {
	if c.TornCopies == 0 && c.Seen.Uncopied > 0 {
		return Headline(verdict.Undetermined.Word(), "later segments may not have been copied in "+words.Partitions(c.Seen.Uncopied)+": other files name offsets after the last segment")
	}
	if why := c.Seen.WhyLacksOldest(); c.TornCopies == 0 && why != "" {
		return Headline(verdict.Undetermined.Word(), "whether anything is lost: "+why)
	}
	if c.TornCopies == 0 {
		return nil
	}
	return Headline(verdict.Undetermined.Word(), "whether anything is lost in "+words.Partitions(c.TornCopies)+". "+
		words.If(c.TornCopies > c.NeedDetail, "A copy of a running broker can lack records that were never lost.", "The bundles lack the detail to decide."))
}
