package runbook

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/starts"
)

// This file explains an outage that the steps prolong. It never advises a start, which only the gate does.

// maxAwaited is how many steps are named as the reason for an outage.
const maxAwaited = 3

const deletesUnsaved = "a start can delete records that are not saved yet"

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
	_, _, isOrdered := x.StartOrder()
	add(r.mayFail(), "fail")
	add(r.hasUnkept(), "delete records that are not saved yet")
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

// whyStopped words the main reason of the decision on some brokers. A harm that is certain comes before a doubt.
func (r *runbook) whyStopped(brokers []model.BrokerRef) string {
	own := r.obstacles().For(brokers...)
	last := r.lastInSync()
	refetched := own.Logs(decision.Refetch)
	switch {
	case len(last) > 0 && len(brokers) == 1 && brokers[0] == last[0].Broker:
		return "it was the last in-sync replica of " + words.Few(starts.Names(ofUsersFirst(last)), 1) + ", so a start can delete the only copy"
	case own.Has(decision.Unmet) && !r.hasOnlyCopies():
		return "a condition of the start does not hold"
	case own.Has(decision.Election) && len(r.restart.NoDirectory) > 0:
		empty := r.restart.NoDirectory[0]
		return fmt.Sprintf("broker %d can lead %s with an empty log, which empties the other replicas", empty.Broker, empty.Partition)
	case own.Has(decision.Unsaved) && r.hasUnkept():
		return deletesUnsaved
	case own.Has(decision.Election) || r.needsExtension():
		return "Kafka can elect a replica that lacks records"
	case own.Has(decision.NewDisk, decision.EmptyDisk):
		return "a log directory is empty"
	case r.mayFail():
		return "a start can fail, or put records out of reach"
	case r.isOnOneMachine && slices.ContainsFunc(refetched, func(x verdict.OwnLog) bool { return !x.IsMissing }):
		return "a start would keep the damage in " + words.Few(starts.Names(refetched), 1)
	case r.isOnOneMachine && len(refetched) > 0:
		return "it could lead " + words.Few(starts.Names(refetched), 1) + " with an empty log"
	case len(r.repaired()) > 0 || own.Has(decision.Repair):
		return "the files need a repair first"
	case len(r.Case.Seen.LacksOldest) > 0 && len(r.judgement().Weightiest(brokers...)) == 0:
		return "its oldest segments are missing"
	}
	weightiest := r.judgement().Weightiest(brokers...)
	if r.exportsLater { // the folder has those records
		weightiest = weightiest.Without(decision.Unsaved)
	}
	return mainReason(weightiest)
}

// lastInSync returns the logs of which the one broker among the inputs was the last in-sync replica.
func (r *facts) lastInSync() []verdict.OwnLog {
	if !r.isOneDisk() {
		return nil
	}
	return r.judgement().LogsOf(model.LastInSync)
}

// missingDirectories returns the doubt about the partitions that only the checkpoints of that broker list, or "". Without
// metadata, they may have been lost, deleted on purpose, or left out of a copy.
func (r *facts) missingDirectories() string {
	names := starts.Names(r.Metadata.OneDisk.Missing)
	if len(names) == 0 {
		return ""
	}
	return "what became of " + words.Few(names, examples) + ": the checkpoints list records, but these inputs have no such directory"
}

func (r *runbook) hasUnkept() bool { return len(r.unkept()) > 0 || (r.hasUnsaved() && !r.exportsLater) }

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
		s.Why = ""
		s.Text = "Keep " + s.Nodes + " stopped. " + words.Plural(len(s.Brokers), "It waits", "They wait") + " for " + awaited + ". " + s.StartCost
	}
	return warnings
}

// explainsOutage reports whether a list has to give those reasons itself. That is so if no command leads on from it, or if
// the brokers are down because an earlier step has said so.
func (r *runbook) explainsOutage() bool {
	wasStopped := func(b model.BrokerRef) bool { return r.Attempts.Count(stopOf(b)) > 0 }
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
