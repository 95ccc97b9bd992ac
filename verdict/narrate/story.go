package narrate

import (
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// sameTimeMs is the longest pause between brokers that count as going down together. The controller
// notices them at their heartbeats, which are two seconds apart.
const sameTimeMs = 3000

// WhatHappened says in a sentence or two what led to the present state. It returns the events that it has named.
func WhatHappened(c *verdict.Case) (text string, told []verdict.Event) {
	events := c.Events()
	candidates := slices.Concat(events, c.Unjudged())
	var election verdict.Event
	if at := slices.IndexFunc(candidates, verdict.Event.IsUncleanElection); at >= 0 {
		election = candidates[at]
		text = ElectionStory(&election)
		told = append(told, election)
	}
	crashes := c.Crashes.List()
	if len(crashes) == 0 {
		return text, told
	}
	crash := &crashes[0]
	if crash.MaybeRestored && !c.Extension.Needed {
		return "ZooKeeper's data is older than the disks. It was restored from a backup, or copied before the brokers." + words.Prefixed(" ", text), told
	}
	if !crash.Pending {
		return text, told
	}
	told = append(told, lists.Without(events, func(e verdict.Event) bool { return e.Cause != model.CauseCrash })...)
	differ := c.Extension.Possible || len(c.Extension.Running) > 0
	crashed := Crashed(crash) + words.If(differ, ", and the replicas differ in length.", ".")
	switch {
	case text == "":
		return crashed, told
	case election.ToMs < crash.ToMs && election.Totals.Partitions > 0 && !IsCertain(election.Totals):
		return crashed, told[1:] // nothing is left of that election but its record
	case election.ToMs < crash.ToMs:
		return text + " " + crashed, told
	case len(election.Down) > 0: // the story of the election begins with this crash
		return text, told
	}
	return crashed + " " + text, told
}

// Crashed says who crashed and when, as a sentence without a full stop.
func Crashed(e *verdict.CrashEvent) string {
	return words.Capital(crashOf(e, words.If(e.MayBeSnapshot(), "may have crashed", "crashed")))
}

// WentDown is Crashed for brokers that may have been stopped on purpose.
func WentDown(e *verdict.CrashEvent) string { return words.Capital(crashOf(e, "went down")) }

// crashOf gives an order only if the metadata show it.
func crashOf(e *verdict.CrashEvent, verb string) string {
	who := brokerIDs(e.Brokers()) + " " + verb
	switch order := e.InOrder(); {
	case e.NoticedLate:
		return who + " between " + words.Time(e.FromMs) + ", when last seen running, and " + words.Time(e.ToMs+999)
	case len(e.Brokers()) == 1 || e.ToMs-e.FromMs <= sameTimeMs:
		return who + words.Prefixed(" at ", words.TimeOr(e.FromMs, ""))
	case order != nil:
		return inTurn(order, verb)
	}
	return who + words.Prefixed(" during ", Span(model.Period{FromMs: e.FromMs, ToMs: e.ToMs}))
}

// inTurn says when some brokers went down, which are given in that order. Those that went down together get no order.
func inTurn(down []model.Downtime, verb string) string {
	var turns [][]int32
	for i, x := range down {
		if i == 0 || x.TimeMs-down[i-1].TimeMs > sameTimeMs {
			turns = append(turns, nil)
		}
		last := &turns[len(turns)-1]
		*last = lists.Distinct(append(*last, x.Broker))
	}
	firstMs := down[0].TimeMs
	if len(turns) == len(down) && len(down) > 1 {
		return words.Named("broker", words.Each(slices.Concat(turns...)), shownTurns) + " " + verb + " one after the other, from " + words.Time(firstMs)
	}
	text := brokerIDs(turns[0]) + " " + verb + words.Prefixed(" at ", words.TimeOr(firstMs, ""))
	for i, ids := range turns[1:] {
		if i == shownTurns-1 {
			return text + ", then others"
		}
		text += ", then " + brokerIDs(ids)
	}
	return text
}

const shownTurns = 5

// ElectionStory describes an unclean election in the order of cause and effect: which brokers went down, and which then
// took over.
func ElectionStory(e *verdict.Event) (text string) {
	if len(e.Down) > 0 {
		text = words.Capital(inTurn(e.Down, "went down")) + ". "
	}
	return text + fmt.Sprintf("Broker %d was elected uncleanly in %s%s%s.", e.Leader, words.Partitions(max(e.Elected, e.Partitions)),
		words.Prefixed(" at ", words.Period(e.FromMs, e.ToMs)), words.Prefixed(", and ", lostShare(e)))
}

// lostShare says how many partitions of an election lost records, unless all did.
func lostShare(e *verdict.Event) string {
	return words.If(e.Elected > e.Partitions && e.Totals.Partitions > 0, words.Comma(e.Partitions)+" of them lost records", "")
}

// Span formats the period in which records were written, or returns "" if it is unknown. The end is rounded up, so
// that the text covers the last record.
func Span(p model.Period) string {
	return words.If(p.FromMs > 0, words.Period(p.FromMs, p.ToMs+999), "")
}
