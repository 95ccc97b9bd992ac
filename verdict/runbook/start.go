package runbook

import (
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/starts"
)

// startPhase ends when evidence shows that every broker runs.
var startPhase = phase{(*runbook).askAboutFenced, (*runbook).checkStart, always((*runbook).correctBeforeStart), always((*runbook).offerChoiceBeforeStart), always((*runbook).moveAside), (*runbook).start, always((*runbook).observeStart)}

// askAboutFenced ends the list if nothing is to be started, although the newest metadata show a broker as down.
func (r *runbook) askAboutFenced() (ends bool) {
	fenced := r.Nodes.FencedSinceCopy()
	mayClose := r.check() != nil && !r.Case.Closing.Closed
	if !mayClose || len(fenced) == 0 || len(r.toStart) > 0 {
		return false
	}
	named := words.Join(ids(fenced), ",")
	s := r.add(steps.AddInput, whoRunsTitle, fenced, "Say whether %s running now. The newest cluster metadata say no.", narrate.Brokers(fenced)+words.Plural(len(fenced), " is", " are"))
	s.Question = true
	s.Instead = []steps.Alternative{r.alternative("If not:", task.Verdict, "--down", named), r.alternative("If so:", task.Verdict, "--running", named)}
	return true
}

// checkStart ends the list unless the inputs show that a start keeps all of their records.
func (r *runbook) checkStart() (ends bool) {
	x := r.restart
	if r.correctFinding(decision.Finding, decision.MetadataRefetch) {
		return true
	}
	if len(r.toStart)+len(x.Dead) == 0 && !r.electsBest() && !r.forcesElections() {
		// Without a start, missing evidence only matters to the restore, which needs the leaders to be certain.
		needsLeaders := r.restores() || r.Wait.Forbids() || len(r.decisiveDisks()) > 0
		if r.waitsForEvidence() && needsLeaders {
			return true
		}
		return !r.restores() && r.addLateEvidence()
	}
	route := starts.AllDisks
	if r.electsBest() {
		route = starts.ChosenLeaders
	}
	if !r.take(route, r.toStart...) {
		return r.refuseStart(route)
	}
	return r.stopEarlyStarts()
}

// stopEarlyStarts ends the list if a broker that must not be elected has started already. It can lead as soon as the
// others give it a quorum.
func (r *runbook) stopEarlyStarts() (ends bool) {
	_, later, _ := r.restart.StartOrder()
	early := lists.Filter(later, r.Nodes.HasProcess)
	if len(early) == 0 || r.electsBest() {
		return false
	}
	r.add(steps.Stop, "stop "+narrate.Brokers(early), early, "Stop %s, or Kafka may elect a replica that lacks records once the others start.", narrate.Brokers(early))
	return r.copyAndRunAgain("--down", words.Join(ids(early), ","))
}

const inSync = "wait until no partition is under-replicated"

// start adds the steps that start the stopped brokers, and then the brokers with new disks.
func (r *runbook) start() (ends bool) {
	r.prepareVoters()
	if !r.electsBest() {
		r.startInOrder()
	} else if r.electBest() {
		return true
	}
	r.replaceDead()
	return false
}

// observeStart ends the steps of a start with the verdict on new evidence. Without a folder on disk, that is left out
// if the start leaves nothing to do.
func (r *runbook) observeStart() {
	if !r.list.Has(steps.Start) && !r.forcesElections() {
		return
	}
	r.list = append(r.list, r.undo...)
	r.undo = nil
	later := *r
	later.list = slices.Clone(r.list)
	later.run(restorePhase, closePhase)
	if len(later.list) == len(r.list) && !r.restart.LacksKeys {
		return
	}
	const title = "check the start"
	s := r.addCopy(title, nil, r.newEvidence())
	s.Task = new(task.Collect)
	s.ChecksStart = true
	s = r.add(steps.Inspect, title, nil, "See what the running cluster lacks. This prints the remaining steps.")
	s.ChecksStart = true
	s.Command = r.verdictOnNextEvidence()
	s.Continues = true
	s.Task = verdictTask()
}

func (r *runbook) startInOrder() {
	x := r.restart
	later := r.startingLast()
	first := slices.DeleteFunc(slices.Clone(r.toStart), func(b model.BrokerRef) bool { return slices.Contains(later, b) })
	if len(first) > 0 {
		// After a crash, clients that reconnect early would write at offsets that groups have already read.
		endsOutage := r.check() == nil || !slices.ContainsFunc(r.Case.Seen.Brokers, r.staysUp)
		holdsClients := r.afterOutage() && endsOutage && !r.endsPlannedStop()
		clients := words.When(holdsClients, "Stop any client that runs, and let none reconnect yet. ")
		wait := inSync
		goal := &task.AwaitStart{Until: task.InSync}
		leaderless := x.WaitingFor(later)
		// Every partition can wait for a broker with a new disk, if that was the last one to leave the ISRs.
		noneGetsLeader := leaderless > 0 && leaderless == r.Case.Seen.Partitions-r.Case.Seen.Removed
		if len(x.Elections) > 0 || noneGetsLeader {
			goal.Until = task.Up
		} else if len(later)+len(x.Dead) > 0 {
			goal = &task.AwaitStart{Until: task.Leaders, Leaderless: leaderless}
		}
		switch {
		case goal.Until == task.Up:
			wait = "wait until " + words.Plural(len(first), "it has", "they have") + " started"
		case len(later)+len(x.Dead) == 0:
		case goal.Leaderless > 0:
			wait = "wait until all but " + words.Partitions(goal.Leaderless) + " have a leader. The rest need " + narrate.Brokers(later)
		default:
			wait = "wait until every partition has a leader"
		}
		r.startOnDisks(first, goal, "%s%sStart %s, and %s.", clients, r.controllersFirst(), r.nodes(first)+words.If(len(first) > 1, " in any order", ""), wait)
	}
	if len(x.Elections) > 0 {
		// The short command covers all partitions, including any that were not checked or that must wait for a later
		// broker.
		all := len(later)+len(r.Case.Seen.Absent) == 0
		elect := forceElections(x.Elections, x.Release, all, inlineFileAt(r.Out), r.forcedElectionText())
		elect[0].Task = &task.AwaitStart{Until: task.Leaders}
		r.list = append(r.list, elect...)
	}
	if n := len(x.OneByOne); n > 2 {
		for i, b := range x.OneByOne[1 : n-1] {
			goal := &task.AwaitStart{Until: task.Leaders, Leaderless: x.WaitingFor(x.OneByOne[i+2:])}
			r.startOnDisks([]model.BrokerRef{b}, goal, "Only then start %s, and wait until it has started.", b.Label())
		}
		later = x.OneByOne[n-1:]
	}
	if len(later) > 0 {
		goal := &task.AwaitStart{Until: task.InSync}
		if len(x.Dead) > 0 {
			goal.Until = task.Up
		}
		followsOthers := len(first)+len(x.Elections) > 0 || len(r.withNewDisk(later)) == 0
		r.startOnDisks(later, goal, "%s %s%s.", words.If(followsOthers, "Only then start", "Start"), narrate.Brokers(later), words.If(len(x.Dead) == 0, ", and "+inSync, ""))
		if stop := r.Case.OrderlyStop; stop.IsAll && stop.LacksUncleanSetting {
			lists.LastOrNil(r.list).Text += " No controller's server.properties was given, and it may enable unclean elections, so keep this order."
		}
	}
}

func (r *facts) forcedElectionText() string {
	return "Force an unclean election for " + namesOf(r.restart.Elections) + ", and repeat it until every partition has a leader. " +
		"Kafka takes the first running replica. The others truncate what that one lacks, and records that are on none of these disks are lost for good."
}

// endsPlannedStop reports whether the brokers were stopped for a repair after a restore. Their logs are then no shorter,
// and the restore has dealt with the applications.
func (r *runbook) endsPlannedStop() bool {
	isRestored := slices.ContainsFunc(r.Exports, func(x verdict.Export) bool { return x.Restored }) ||
		slices.ContainsFunc(r.Applied, func(p Planned) bool { return p.Restored })
	wentDownUnasked := func(b model.BrokerRef) bool { return r.Attempts.Count(stopOf(b)) == 0 }
	return isRestored && !slices.ContainsFunc(r.toStart, wentDownUnasked)
}

// controllersFirst returns the sentence on the separate controllers, which an outage of all brokers may have stopped too.
// Their files do not show that.
func (r *runbook) controllersFirst() string {
	seen := &r.Case.Seen
	if !r.afterOutage() && slices.ContainsFunc(seen.Brokers, r.staysUp) {
		return ""
	}
	if r.restart.ZooKeeper {
		return "If ZooKeeper is down, start it first. "
	}
	brokers := slices.Concat(ids(seen.Brokers), ids(r.toStart), seen.Absent, r.restart.Dead)
	separate := slices.DeleteFunc(ids(verdict.Union(r.Metadata.Controllers, verdict.BrokerRefs(r.restart.Voters...)...)), func(id int32) bool {
		return slices.Contains(brokers, id) || r.quorumPlan() != nil // that plan names all nodes to start
	})
	switch {
	case len(separate) == 1:
		return fmt.Sprintf("If controller %d is down, start it first. ", separate[0])
	case len(separate) > 1:
		return "If the separate controllers are down, start them first. "
	}
	return ""
}

// AfterPrediction returns the steps to follow after kafsck predict start. If a start fails with the given release or
// configuration, that must be corrected first.
func AfterPrediction(s State, predicted []*model.BrokerStart, effects verdict.StartEffects) (list steps.List) {
	const again = "After the correction above, predict the start again."
	r := newRunbook(s)
	keepStopped := func(b *model.BrokerStart) {
		r.add(steps.KeepStopped, "keep stopped", []model.BrokerRef{b.Broker}, "Keep broker %s stopped for now.", b.Broker.Name)
	}
	if i := slices.IndexFunc(predicted, func(b *model.BrokerStart) bool { return b.Advice != "" }); i >= 0 {
		b, flags := predicted[i], []string{"start"}
		if b.OldestRelease.Major > 0 {
			flags = append(flags, "--kafka", b.OldestRelease.String())
		}
		keepStopped(b)
		return r.withDecisions(append(r.list, Inspect(again, s.Again("predict", flags...))))
	}
	if i := slices.IndexFunc(predicted, func(b *model.BrokerStart) bool { return b.BlockedBy != nil }); i >= 0 {
		keepStopped(predicted[i])
		r.byHand(predicted[i].BlockedBy)
		return r.withDecisions(append(r.list, Inspect(again, s.Again("predict", "start"))))
	}
	list = Steps(s)
	switch {
	case effects&verdict.StartExpires != 0 && list.Next() >= 0 && !list.Has(steps.Plan, steps.Repair):
		// No further input prevents this loss, so its repair comes first.
		list = slices.Insert(list, list.Next(), Inspect("See how to repair the time index before the start.", s.Again("check")))
	case list.Next() >= 0:
	case effects&verdict.StartEmpties != 0:
		list = append(list, Inspect("See what retention deletes, and how to keep it.", s.Again("usage")))
	case effects.Findings():
		list = append(list, Inspect("See what causes this, and what to do about it.", s.Again("check")))
	}
	return list
}
