package page

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/terminal"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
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

// CaseHeadline returns the headline of one class, and a row for the records that the headline does not count.
func CaseHeadline(c *verdict.Case, k verdict.Class) []string {
	out := Headline(k.Word(), c.Headline(k))
	if k >= verdict.Repairable {
		out = append(out, ApartRow(*c.Totals(k))...)
	}
	return out
}

// ApartRow returns the row for the lost records that a headline does not count, such as transaction markers.
func ApartRow(t verdict.Totals) []string {
	if t.Apart() == "" {
		return nil
	}
	return LabelRow(BodyIndent, "plus", t.Apart())
}

// LossSummary returns the headline of the lost records and their causes, or nothing if none are lost.
func LossSummary(p *Paths, c *verdict.Case) []string {
	if c.Class() < verdict.MaybeLost {
		return nil
	}
	out := append(CaseHeadline(c, c.Class()), EventRows(p, c.Events())...)
	if ids := c.Advice.AskFor; len(ids) > 0 {
		out = append(out, LabelRow(BodyIndent, "keep stopped", BrokerIDs(ids)+" may have the records. Copy each disk before the broker starts, and add the copy to these inputs")...)
	}
	return out
}

// EventRows says for each event what happened, what can be recovered, and which groups had read the records.
func EventRows(p *Paths, events []verdict.Event) []string {
	var out []string
	row := func(label, prose string) { out = append(out, LabelRow(BodyIndent, label, prose)...) }
	for i, e := range events {
		if i == shownEvents && !ShowsAll(p) {
			row("cause", "… and "+words.Count(len(events)-i, "smaller event", "smaller events")+" (--full shows all)")
			break
		}
		prose := EventProse(&e)
		if len(events) > 1 && e.Totals.Partitions > 0 {
			prose += ": " + e.Totals.Phrase()
		}
		row("cause", prose)
		if e.Totals.Partitions > 0 {
			row("recoverable", RecoverableProse(e.Totals))
		}
		if len(e.Groups) > 0 {
			row("read by", words.Count(len(e.Groups), "consumer group", "consumer groups")+": "+visible.Clip(visible.Escape(words.Some(e.Groups, ShownNames)), 2*MaxCell))
		}
	}
	return out
}

// EventProse names the cause of an event and counts its partitions.
func EventProse(e *verdict.Event) string {
	where := " in " + words.Count(e.Partitions, "partition", "partitions")
	if e.Leader < 0 {
		return cmp.Or(narrate.Causes[e.Cause], e.Cause) + "," + where
	}
	where += words.Prefixed(", ", words.Period(e.FromMs, e.ToMs))
	if e.Cause == incident.CauseUnclean {
		return fmt.Sprintf("unclean election of broker %d%s", e.Leader, where)
	}
	return fmt.Sprintf("election of broker %d, which lacked these records,%s", e.Leader, where)
}

// RecoverableProse says how many of the lost records can be recovered, and from which brokers.
func RecoverableProse(t verdict.Totals) string {
	switch t.Recoverable.Ranges {
	case 0:
		return "none from these inputs"
	case t.Lost().Ranges:
		return words.If(t.Lost().AtLeast, "all that were counted", "all") + ", from " + Brokers(t.Holders)
	}
	return t.Recoverable.Phrase("") + ", from " + Brokers(t.Holders) + "; these inputs do not have the rest"
}

// LossTable returns the lost records by topic, between empty lines. Counts that are not part of the headline's
// total are in parentheses.
func LossTable(p *Paths, c *verdict.Case) []string {
	tab := Table{Header: []string{"TOPIC", ">PARTITIONS", ">LOST", ">RECOVERABLE", "FROM"}, Wrap: true}
	for _, t := range c.Topics() {
		from := "-"
		if len(t.Holders) > 0 {
			from = Brokers(t.Holders)
		}
		tab.Add(visible.Escape(t.Name), words.Comma(t.Partitions), t.Lost().Cell(), t.Recoverable.Cell(), from)
	}
	if len(tab.Rows) == 0 {
		return nil
	}
	rows := tab.Top(BodyPad, "topic", "topics")
	if ShowsAll(p) {
		rows = tab.Lines(BodyPad)
	}
	return slices.Concat([]string{""}, rows, lossLegend(c), []string{""})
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
	signs := []string{words.If(atLeast, "N+: at least N", ""), words.If(unknown, "?: unknown", ""), words.If(apart, "(N): not in the total", "")}
	if signs = slices.DeleteFunc(signs, func(s string) bool { return s == "" }); len(signs) == 0 {
		return nil
	}
	return Wrap(BodyPad, words.Join(signs, "; "))
}

// LossPointer returns one sentence about lost records, for a verb that has found some although its subject is not
// loss. It returns nothing if no records are lost.
func LossPointer(c *verdict.Case) []string {
	if c.Class() < verdict.MaybeLost {
		return nil
	}
	return Wrap("", "Lost: "+c.Gone.Phrase()+". kafsck loss shows the cause and what can be recovered.")
}

// ExportCommand returns the command that saves the lost records, or "" if no directory among the inputs has any.
func ExportCommand(p *Paths, t verdict.Totals) string {
	if !slices.ContainsFunc(t.Holders, func(b incident.BrokerRef) bool { return !b.IsRemoteTier() }) {
		return ""
	}
	lacking := slices.DeleteFunc(slices.Clone(t.Holders), func(b incident.BrokerRef) bool { return !slices.Contains(p.WithoutRecords, b.Name) })
	if len(lacking) > 0 {
		return "kafsck collect LOGDIR... " + words.If(p.QuickBundles, "--quick ", "") + "--with-records --out NEW.kafsck  # on " + Brokers(lacking) + "; replace the old bundles and run again"
	}
	return p.Again("export", "--lost", "--out", filepath.Join(p.OutDir, "lost.jsonl"))
}

// ElectCommand returns the command that recommends leaders, or "" if no loss depends on an election. It also
// returns "" if there are records to export and starting the brokers elects leaders that lose nothing.
func ElectCommand(p *Paths, c *verdict.Case) string {
	if c.Gone.Recoverable.Ranges > 0 && !c.Advice.ChooseLeader {
		return ""
	}
	if k := c.Classes(); slices.Contains(k, verdict.NoLeader) || slices.Contains(k, verdict.LosesAnyway) {
		return p.Again("predict", "leader")
	}
	return ""
}

// NextSteps labels the commands that are not empty with Next and Then.
func NextSteps(commands ...string) []string { return terminal.Render(NextBlocks(commands...)) }

// NextBlocks is NextSteps before it is laid out.
func NextBlocks(commands ...string) (out narrate.Blocks) {
	for _, c := range slices.Compact(commands) {
		if c != "" {
			out.Command(0, words.If(len(out) == 0, "Next: ", "Then: "), c)
		}
	}
	return out
}

// BetterCopy says which further input would resolve the undetermined ranges, if there are any.
func BetterCopy(c *verdict.Case) []string {
	if c.CopyAdvice() == "" {
		return collectLines(c)
	}
	return append(Wrap("", c.CopyAdvice()), collectLines(c)...)
}

func collectLines(c *verdict.Case) []string {
	advice, commands := c.CollectAdvice()
	if advice == "" {
		return nil
	}
	lines := Wrap("", advice)
	for _, command := range commands {
		lines = append(lines, "  "+visible.Escape(command))
	}
	return lines
}

// TornHeadline reports undetermined ranges in a verb that does not list them.
func TornHeadline(c *verdict.Case) []string {
	if c.TornCopies == 0 {
		return nil
	}
	prose := "whether anything is lost in " + words.Count(c.TornCopies, "partition", "partitions") + ". " + cmp.Or(c.CopyAdvice(), "The bundles lack the detail to decide.")
	return append(Headline(verdict.Undetermined.Word(), prose), collectLines(c)...)
}

// PartHeadline is narrate.LossHeadline with the partition's label.
func PartHeadline(p *Paths, x *incident.Partition, part verdict.Part) string {
	return narrate.LossHeadline(PartitionLabel(p, x), x, part)
}
