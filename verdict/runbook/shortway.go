package runbook

import (
	"slices"
	"strings"

	"kafsck/broker/kafkacmd"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/verdict"
)

// This file shortens the steps in a text. JSON and --full have all of them.

// ShortWay returns the steps to show after a repair that changes no log, and leaves no finding.
func (x *InPlace) ShortWay(list steps.List) steps.List {
	p := x.Planned.Plan
	if p.Findings() > 0 || slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return a.ChangesLogs() }) {
		return list
	}
	short, _ := shortWay(list, x.Commands, x.Repeat(strings.Fields(kafkacmd.Connection)...), x.Repeat("--full"))
	return short
}

// WithShortWay returns the answer to show if a verb has found nothing. The steps that guard a start against a loss would be
// most of its text.
func WithShortWay(a *Answer, c Commands, verb string) *Answer {
	if a.Case.Class() > verdict.Undetermined || ForbidsStart(a.Steps) {
		return a
	}
	first, rest, _ := strings.Cut(verb, " ")
	listing := c.Again(first, append(strings.Fields(rest), "--full")...)
	list, isShort := shortWay(a.Steps, c, c.Again("", strings.Fields(kafkacmd.Connection)...), listing)
	if !isShort {
		return a
	}
	short := *a
	short.Steps = list
	short.ClusterOffer = ""
	return &short
}

// shortWay replaces the steps that check and prepare the start of one broker by the command that does all that, if another broker
// may answer. The command that lists them is its alternative.
func shortWay(list steps.List, c Commands, asking, listing string) (shown steps.List, isShort bool) {
	needsPerson := list.Has(steps.Manual, steps.Format, steps.Stop, steps.AddInput, steps.Plan, steps.Repair, steps.Save, steps.Setting)
	mayAsk := c.Online.Address == "" && OfferCluster(list, c) != ""
	if !list.Has(steps.Start) || needsPerson || !mayAsk {
		return list, false
	}
	s := steps.Step{Kind: steps.Inspect, Brokers: list.Brokers(steps.Start), Title: "ask the cluster", Command: asking, Continues: true,
		Text:    "Before the start, let kafsck ask the cluster whether it is safe.",
		Instead: []steps.Alternative{{Text: "Without an address, this lists the steps to take by hand:", Command: listing}}}
	s.GoOn(words.If(c.CommandConfig == "", kafkacmd.Hint, kafkacmd.HostHint))
	return append(slices.Clone(lists.Head(list, list.Next())), s), true
}
