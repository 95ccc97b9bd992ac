package runbook

import (
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/words"
)

// This file explains an outage that the steps prolong. It never advises a start, which only the gate does.

// maxAwaited is how many steps are named as the reason for an outage.
const maxAwaited = 3

const unknownCost = "What a start now would cost is not known. It may delete the last copy of some records."

// startCost says what the inputs show about a start before the steps are taken.
func (r *runbook) startCost() string {
	x := r.restart
	var costs []string
	add := func(applies bool, cost string) {
		if applies {
			costs = append(costs, cost)
		}
	}
	isUnkept := len(r.unkept()) > 0 || (r.hasUnsaved() && !r.exportsLater)
	_, _, isOrdered := x.StartOrder()
	mayFail := len(x.Blocking) > 0 || r.Metadata.Quorum.Outage != nil || len(r.Unfinished) > 0
	add(mayFail, "fail")
	add(isUnkept, "delete records that are not saved yet")
	add(r.needsExtension() || !isOrdered, "elect a replica that lacks records")
	add(len(r.repaired()) > 0, "truncate or spread the damage")
	add(len(x.Blocked) > 0, "leave "+words.Few(x.Blocked, examples)+" unable to commit")
	isChecked := !r.waitsForEvidence() && r.Case.Unread == 0
	switch {
	case len(costs) == 0 && isChecked:
		return "A start now has not been checked, and the steps would have to begin again."
	case len(costs) == 0:
		return unknownCost
	}
	return "A start now can " + words.List(costs) + words.If(isChecked, ".", ". More may be at risk.")
}

// Hold returns the warnings against a start, with what the brokers wait for and what a start before that would cost.
// remaining are the steps that are still to be taken. It adds nothing once those have a start.
func Hold(warnings, remaining steps.List) steps.List {
	var titles []string
	for _, s := range remaining {
		if s.Kind == steps.Start && !s.IsLater {
			return warnings
		}
		if s.Kind == steps.Start || s.IsLater {
			break
		}
		if s.Kind != steps.Clients {
			titles = lists.AppendNew(titles, s.Title)
		}
	}
	warnings = slices.Clone(warnings)
	for s := range lists.Pointers(warnings) {
		if s.StartCost == "" {
			continue
		}
		awaited := "a check of new evidence"
		if len(titles) > 0 {
			awaited = words.Plural(len(titles), "this step: ", "these steps: ") + strings.Join(lists.Head(titles, maxAwaited), "; ")
		}
		s.Text = "Keep " + s.Nodes + " stopped. " + words.Plural(len(s.Brokers), "It waits", "They wait") + " for " + awaited + ". " + s.StartCost
	}
	return warnings
}

// explainsOutage reports whether a list has to give those reasons itself. That is so if no command leads on from it, or if
// the brokers are down because an earlier step has said so.
func (r *runbook) explainsOutage() bool {
	wasStopped := func(b incident.BrokerRef) bool { return r.Attempts.Count(stopOf(b)) > 0 }
	needsPerson := len(r.list) > 0 && r.list[0].Task == nil && r.list[0].Command == ""
	return r.Folder.isOnDisk() && (needsPerson || slices.ContainsFunc(r.toStart, wasStopped))
}

// AfterStop returns the warning that holds from a stop until the verdict on new evidence.
func AfterStop(stop steps.Step) (list steps.List) {
	brokers := verdict.BrokerRefs(stop.Brokers...)
	who := words.If(len(brokers) == 0, "the brokers", narrate.Brokers(brokers))
	s := addTo(&list, steps.KeepStopped, "keep stopped", brokers, "Keep %s stopped for now.", who)
	s.Nodes = who
	s.StartCost = "A start now has not been checked, and would leave undone what the stop was for: " + stop.Title + "."
	return list
}
