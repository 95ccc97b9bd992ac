package narrate

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// LossSummary returns the rows below the headline for a class of missing records, most important first. They name at
// most the given number of causes, and omit an only cause that is in reported. The first two name the topics, and say who has the
// records.
func LossSummary(v *verdict.Case, k verdict.Class, reported []verdict.Event, causes int) (rows Lines) {
	rows.Add("topics", worstTopics(v, k))
	if k < verdict.MaybeLost {
		rows.Add("recoverable", RecoverableProse(*v.Totals(k)))
		return rows
	}
	rows.Add("recoverable", RecoverableProse(v.Gone)+otherDisks(v.Advice.AskFor))
	if span := Span(v.Times.Replay()); span != "" && !v.Gone.HoldsAll() {
		rows.Add("written", span+replayAdvice(v))
	} else if v.Gone.HoldsAll() {
		rows.Add("written", Span(v.Times.Held))
	}
	if events := v.Events(); len(events) != 1 || !slices.ContainsFunc(reported, events[0].Same) {
		rows = append(rows, CauseRows(events, causes)...)
	}
	rows.Add("keys", LostKeys(v.Gone))
	if before, onsetMs := v.GoneBefore(); before.Partitions > 0 {
		rows.Add("earlier", "of these, "+before.Phrase()+" went missing before the newest fault, which began at "+words.Time(onsetMs))
	}
	if v.Gone.HoldsAll() && v.Gone.InternalOnly > 0 {
		rows.Add("internal", "Kafka's own topics may have lost more, which no application has to send again")
	}
	readers := v.Restart.Readers()
	rows.Add("read by", words.Prefixed(words.Plural(len(readers), "consumer group ", "consumer groups "), words.Some(readers, 5)))
	rows.Add("plus", v.Gone.Apart())
	if !v.Known.Any() && v.Closing == nil { // those may be of earlier incidents
		for _, e := range lists.Head(v.OtherElections(), causes) {
			rows.Add("election", EventProse(&e)+": "+words.If(v.LeftOut > 0 || v.Crashes.Open(), unknownCost, "no loss is known from it"))
		}
	}
	return rows
}

const unknownCost = "its cost is unknown"

// CauseRows returns a row for each event, up to a limit. If there are several, each row says what its event has cost.
func CauseRows(events []verdict.Event, limit int) (rows Lines) {
	for i, e := range events {
		if i == limit && len(events) > limit+1 {
			rows.Add("cause", "… and "+words.Comma(len(events)-i)+" more (--full shows all)")
			break
		}
		rows.Add("cause", EventProse(&e)+words.When(len(events) > 1, ": "+Cost(&e)))
	}
	return rows
}

// Cost says how many records an event has taken.
func Cost(e *verdict.Event) string {
	return words.If(e.Totals.Lost().All() == 0, unknownCost, "it cost "+e.Totals.Lost().Phrase(""))
}

// replayAdvice names the topics whose producers have to send records again, unless another disk may still have them.
func replayAdvice(v *verdict.Case) string {
	topics := v.ToReplay()
	if len(topics) == 0 || len(v.Advice.AskFor) > 0 {
		return ""
	}
	lack := words.Some(topics, shownTopics) + words.If(v.Gone.Recoverable.Ranges > 0, " still", "") + words.Plural(len(topics), " lacks", " lack")
	return ": " + words.When(v.Gone.Recoverable.Ranges > 0, "after the restore, ") + "replay from upstream what " + lack
}

// worstTopics names the topics that lack most: "orders (4,336 records), ledger (20+) and 3 more".
func worstTopics(v *verdict.Case, k verdict.Class) string {
	var names []string
	for i, t := range v.TopicsOf(k) {
		lost := t.Lost()
		unit := words.When(i == 0, words.Plural(lost.Records, " record", " records"))
		names = append(names, visible.Clip(t.Name, verdict.LongestName)+words.When(lost.Records > 0, " ("+lost.Cell()+unit+")"))
	}
	return asManyAsFit(names)
}

// asManyAsFit lists the items that two lines of a summary have room for, and counts the others.
func asManyAsFit(items []string) string {
	const room = 140
	n, width := 0, 0
	for ; n < len(items) && width+visible.Width(items[n]) <= room; n++ {
		width += visible.Width(items[n] + ", ")
	}
	return words.Few(items, max(n, 1))
}

// EventProse names the cause of an event and counts its partitions.
func EventProse(e *verdict.Event) string {
	where := " in " + words.Partitions(max(e.Elected, e.Partitions))
	if e.Leader < 0 {
		return cmp.Or(Causes[e.Cause], e.Cause) + "," + where
	}
	where += words.Prefixed(", ", words.Period(e.FromMs, e.ToMs))
	if e.Cause == model.CauseUnclean {
		return fmt.Sprintf("unclean election of broker %d%s", e.Leader, where) + words.Prefixed("; ", lostShare(e))
	}
	return fmt.Sprintf("election of broker %d, which lacked these records,%s", e.Leader, where)
}

// RecoverableProse says how many of the lost records can be recovered, and from which brokers.
func RecoverableProse(t verdict.Totals) string {
	switch {
	case t.Recoverable.Ranges == 0:
		return "none from these inputs"
	case t.HoldsAll():
		isLowerBound := t.MayHaveMore || (t.Lost().AtLeast && t.InternalOnly == 0)
		return words.If(isLowerBound, "all that were counted", "all") + ", from " + Brokers(t.Holders)
	}
	return t.Recoverable.Phrase("") + ", from " + Brokers(t.Holders) + "; these inputs do not have the rest"
}
