package report

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"kafsck/incident"
	"kafsck/internal/verdict"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// bodyPad indents what stands below a headline.
const (
	bodyPad    = "       "
	bodyIndent = len(bodyPad)
)

const (
	shownEvents = 3
	shownNames  = 5 // in one sentence
)

// headed wraps prose behind the word of a headline.
func headed(word, prose string) []string { return indented(fmt.Sprintf("%-6s ", word), prose) }

// caseHeadline is the headline of one class, with the records that it does not count.
func caseHeadline(c *verdict.Case, k verdict.Class) []string {
	out := headed(k.Word(), c.Headline(k))
	if k >= verdict.Repairable {
		out = append(out, apartRow(*c.Totals(k))...)
	}
	return out
}

func apartRow(t verdict.Totals) []string {
	if t.Apart() == "" {
		return nil
	}
	return labelled(bodyIndent, "not counted", t.Apart())
}

// lossSummary is the headline of what is gone and its causes, or nothing if nothing is gone.
func (p *Paths) lossSummary(c *verdict.Case) []string {
	if c.Class() < verdict.MaybeLost {
		return nil
	}
	out := append(caseHeadline(c, c.Class()), p.eventRows(c.Events())...)
	if ids := c.Advice.AskFor; len(ids) > 0 {
		out = append(out, labelled(bodyIndent, "keep stopped", idList(ids)+", not among these inputs, may hold the records: take a copy before any start")...)
	}
	return out
}

// eventRows says of each event what happened, what can be recovered and who had read it.
func (p *Paths) eventRows(events []verdict.Event) []string {
	var out []string
	row := func(label, prose string) { out = append(out, labelled(bodyIndent, label, prose)...) }
	for i, e := range events {
		if i == shownEvents && !p.full() {
			row("cause", "… and "+words.Count(len(events)-i, "smaller event", "smaller events")+" (--full shows all)")
			break
		}
		prose := eventProse(&e)
		if len(events) > 1 && e.Totals.Partitions > 0 {
			prose += ": " + e.Totals.Phrase()
		}
		row("cause", prose)
		if e.Totals.Partitions > 0 {
			row("recoverable", recoverableProse(e.Totals))
		}
		if len(e.Groups) > 0 {
			row("read by", words.Count(len(e.Groups), "consumer group", "consumer groups")+": "+visible.Clip(visible.Escape(words.Some(e.Groups, shownNames)), 2*maxCell))
		}
	}
	return out
}

func eventProse(e *verdict.Event) string {
	where := " in " + words.Count(e.Partitions, "partition", "partitions")
	if e.Leader < 0 {
		return cmp.Or(causes[e.Cause], e.Cause) + "," + where
	}
	where += words.Prefixed(", ", words.Period(e.FromMs, e.ToMs))
	if e.Cause == incident.CauseUnclean {
		return fmt.Sprintf("unclean election of broker %d%s", e.Leader, where)
	}
	return fmt.Sprintf("election of broker %d, which lacked these records,%s", e.Leader, where)
}

func recoverableProse(t verdict.Totals) string {
	switch t.Recoverable.Ranges {
	case 0:
		return "none: no copy among these inputs holds them"
	case t.Lost().Ranges:
		return "all, from " + brokers(t.Holders)
	}
	return t.Recoverable.Phrase("") + ", from " + brokers(t.Holders) + "; no copy among these inputs holds the rest"
}

// lossTable is what is gone by topic, between empty lines. Kafka's own topics stand in
// parentheses, so that the other rows add up to the headline.
func (p *Paths) lossTable(c *verdict.Case) []string {
	tab := table{header: []string{"TOPIC", ">PARTITIONS", ">LOST", ">RECOVERABLE", "FROM"}, wrap: true}
	for _, t := range c.Topics() {
		from := "-"
		if len(t.Holders) > 0 {
			from = brokers(t.Holders)
		}
		tab.add(visible.Escape(t.Name), words.Comma(t.Partitions), t.Lost().Cell(), t.Recoverable.Cell(), from)
	}
	if len(tab.rows) == 0 {
		return nil
	}
	rows := tab.top(bodyPad, "topic", "topics")
	if p.full() {
		rows = tab.lines(bodyPad)
	}
	return slices.Concat([]string{""}, rows, []string{""})
}

// exportCommand saves the lost records, or is "" if no directory among the inputs holds any.
func (p *Paths) exportCommand(t verdict.Totals) string {
	if every(t.Holders, incident.BrokerRef.IsRemoteTier) {
		return ""
	}
	return p.Again("export", "--lost", "--out", filepath.Join(p.OutDir, "lost.jsonl"))
}

// electCommand chooses leaders, or is "" if no loss depends on an election.
func (p *Paths) electCommand(c *verdict.Case) string {
	if k := c.Classes(); slices.Contains(k, verdict.NoLeader) || slices.Contains(k, verdict.LosesAnyway) {
		return p.Again("predict", "leader")
	}
	return ""
}

// nextSteps labels the commands that are not empty with Next and Then.
func nextSteps(commands ...string) []string {
	var out []string
	label := "Next: "
	for _, c := range slices.Compact(commands) {
		if c != "" {
			out, label = append(out, label+c), "Then: "
		}
	}
	return out
}

// undeterminedProse names a range that a hot copy lacks.
func undeterminedProse(u incident.Undetermined) string {
	return "broker " + visible.Escape(u.Broker.Name) + " lacks " + words.Offsets(u.From, u.To) + words.Prefixed(": ", visible.Escape(u.Why))
}

// betterCopy says how to settle undetermined ranges, if there are any.
func betterCopy(c *verdict.Case) []string {
	if c.TornCopies == 0 {
		return nil
	}
	return indented("", verdict.BetterCopy)
}

// tornHeadline reports undetermined ranges in a verb that does not list them.
func tornHeadline(c *verdict.Case) []string {
	if c.TornCopies == 0 {
		return nil
	}
	return headed(verdict.Undetermined.Word(), "whether anything is lost in "+words.Count(c.TornCopies, "partition", "partitions")+". "+verdict.BetterCopy)
}
