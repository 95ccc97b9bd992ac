package runbook

import (
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// The steps of this file cure a replica that has missed a tombstone or a marker, or lacks its oldest segments. One that has missed nothing is
// elected, the broker is stopped, and its directory is moved aside, so that it fetches the partition again. New evidence
// follows the election and the stop, because the move is safe only while that other replica leads.

func refetchTitle(b model.BrokerRef) string {
	return "let " + b.Label() + " fetch the partitions again"
}

func refetchedNames(list []verdict.Refetch) string {
	var names []string
	for _, x := range list {
		names = lists.AppendNew(names, x.Name)
	}
	return words.Few(names, examples+1)
}

// hasSource reports whether a replica can fetch from an intact one that has missed nothing, and stays up.
func (r *runbook) hasSource(x verdict.Refetch) bool {
	return x.Source != nil && r.staysUp(*x.Source) && !r.Nodes.IsStopped(*x.Source)
}

// refetchRunning ends the list with the steps that lead to the cure of one running broker. They wait until no other step
// needs that broker.
func (r *runbook) refetchRunning() (ends bool) {
	all := lists.Filter(r.restart.Refetches.List, func(x verdict.Refetch) bool { return r.staysUp(x.Broker) })
	isBusy := r.list.Has(steps.Save, steps.Start, steps.Restore) || r.waitsForEvidence() || r.Folder.FromEarlier
	if len(all) == 0 || isBusy || len(r.damagedAndRunning()) > 0 {
		return false
	}
	curable := lists.Filter(all, r.hasSource)
	misled := lists.Filter(curable, func(x verdict.Refetch) bool { return !x.SourceLeads })
	disputed := lists.Filter(all, isDisputed)
	switch {
	case r.Unfiltered != "":
		s := r.add(steps.Inspect, "check all partitions", nil, "Get the steps that correct this from the verdict on all partitions.")
		s.Command = r.Unfiltered
		s.Continues = true
		return true
	case len(misled) > 0:
		r.electSources(misled)
		return r.copyAndRunAgain()
	case len(disputed) > 0:
		r.saveDisputed(disputed)
		r.askAboutDisputed(disputed)
		return true
	case len(curable) == 0:
		r.add(steps.Manual, "decide on the missed records", nil, "No intact in-sync replica of %s is known to have missed nothing, so no replica may fetch it again yet. "+
			"Add the missing replicas and metadata, or wait until such a replica is in sync. Do not elect one uncleanly. "+
			"If every replica has missed something, have the application delete or write those keys again.", refetchedNames(all))
		return r.copyAndRunAgain()
	}
	at := slices.IndexFunc(curable, func(x verdict.Refetch) bool { return !r.Attempts.HadNoEffect(stopOf(x.Broker)) })
	if at < 0 {
		r.add(steps.Manual, "decide on the missed records", nil, "Two stops have not corrected %s. Until that is done, the incident stays open.", refetchedNames(curable)).
			Instead = []steps.Alternative{r.replaceReplica()}
		return true
	}
	b := curable[at].Broker
	own := lists.Filter(curable, func(x verdict.Refetch) bool { return x.Broker == b })
	r.add(steps.Stop, refetchTitle(b), []model.BrokerRef{b}, "Stop %s. The next steps move its directories of %s aside, so that it fetches them again.%s",
		b.Label(), refetchedNames(own), r.stopCost(b, own)+ifUncopied(own))
	return r.copyAndRunAgain(Progress{Down: []int32{b.ID}}.Flags()...) // its files do not always show that it has stopped
}

// electSources adds the clean election of the replicas that have missed nothing.
func (r *runbook) electSources(list []verdict.Refetch) {
	var elections []preferredElection
	var sources []model.BrokerRef
	reorders := false
	for i, x := range list {
		if i > 0 && list[i-1].Name == x.Name {
			continue
		}
		e := preferredElection{ElectedPartition: x.ElectedPartition, wanted: x.Source.ID}
		if x.Replicas[0] != e.wanted {
			e.order = append([]int32{e.wanted}, lists.Without(x.Replicas, x.Source.Is)...)
			reorders = true
		}
		elections = append(elections, e)
		sources = verdict.Union(sources, *x.Source)
	}
	s := r.add(steps.Elect, "elect "+narrate.Brokers(sources), sources, "In %s, elect %s, which %s in sync and %s missed nothing.%s",
		refetchedNames(list), narrate.Brokers(sources), words.Plural(len(sources), "is", "are"), words.Plural(len(sources), "has", "have"),
		words.When(reorders, " This changes the preferred leader, which you can change back after the last step."))
	s.Command = inOrder(preferredCommands(elections, r.restart.Release, inlineFileAt(r.Out)))
}

// stopCost says what the clients meet while a broker is down, and until it has fetched some partitions again.
func (r *facts) stopCost(b model.BrokerRef, list []verdict.Refetch) (text string) {
	cost := r.restart.Refetches.StopCost(b)
	if cost.Offline > 0 {
		text = fmt.Sprintf(" While it is down, %s no leader.", words.Count(cost.Offline, "partition has", "partitions have"))
	}
	if cost.RefusesAcks == 0 {
		return text + acksCost(list)
	}
	return text + fmt.Sprintf(" Until it is in sync again, %s acks=all, because of min.insync.replicas.", words.Count(cost.RefusesAcks, "partition refuses", "partitions refuse"))
}

// ifUncopied states the condition that only the broker's own directories can show.
func ifUncopied(list []verdict.Refetch) string {
	unsure := lists.Filter(list, func(x verdict.Refetch) bool { return x.MayBeUncopied })
	return words.When(len(unsure) > 0, " If you have left out the oldest segments of "+refetchedNames(unsure)+" when you copied it, do not take this step, and give kafsck a complete copy. "+
		"If you have removed them to free space, give it --freed with that broker instead.")
}

// acksCost says whether some partitions refuse writes until one replica has fetched them again.
func acksCost(list []verdict.Refetch) string {
	if refusing := lists.Filter(list, func(x verdict.Refetch) bool { return x.RefusesAcks }); len(refusing) > 0 {
		return " Until it is in sync again, acks=all is refused in " + refetchedNames(refusing) + ", because of min.insync.replicas."
	}
	mayRefuse := slices.ContainsFunc(list, func(x verdict.Refetch) bool { return x.MayRefuseAcks })
	return words.When(mayRefuse, " If server.properties sets min.insync.replicas above 1, acks=all is refused until it is in sync again.")
}

// moveAside adds the steps that make the brokers which are about to start fetch some partitions again. Unlike refetchOwn, it
// chooses the logs by a comparison with the other replicas, which also shows that one of those runs and leads.
func (r *runbook) moveAside() {
	type place struct {
		broker model.BrokerRef
		logDir string
	}
	var places lists.Groups[place, verdict.Refetch]
	var uncured []verdict.Refetch
	for _, x := range r.restart.Refetches.List {
		// If no controller has seen this broker stop, the source may be down too. Kafka could then elect the empty replica.
		staysFollower := x.SourceLeads && !x.IsInSync
		switch {
		case r.staysUp(x.Broker):
		case r.hasSource(x) && staysFollower && !r.electsBest():
			places.Add(place{x.Broker, x.LogDir}, x)
		default:
			uncured = append(uncured, x)
		}
	}
	for at, list := range places.All {
		var logs []verdict.OwnLog
		var sources []model.BrokerRef
		for _, x := range list {
			// A bundle does not show whether the cleaner has an offset for it.
			logs = append(logs, verdict.OwnLog{ElectedPartition: x.ElectedPartition, OwnLog: model.OwnLog{IsCleaned: true, IsUnelectable: x.IsUnelectable}})
			sources = verdict.Union(sources, *x.Source)
		}
		text := fmt.Sprintf("On %s, while it is stopped, move the directories of %s aside, so that it fetches them again. LOGDIR is its log directory that the inputs have as %s. "+
			"Keep %s running until it has caught up.%s", at.broker.Label(), refetchedNames(list), at.logDir, narrate.Brokers(sources), acksCost(list)+ifUncopied(list))
		r.addMove(at.broker, refetchTitle(at.broker), text, at.logDir, entriesOf(logs), r.judgement().MayBeElected(logs))
	}
	if len(uncured) > 0 && len(r.toStart) > 0 {
		s := r.add(steps.Manual, "correct the replicas after the start", nil, "The start does not correct %s. That needs a running, intact leader that has missed no tombstone or marker, "+
			"so get the verdict on new copies afterwards.", refetchedNames(uncured))
		s.Optional = true
		s.Task = new(task.Notice)
	}
}
