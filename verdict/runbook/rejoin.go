package runbook

import (
	"maps"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/starts"
)

// The steps of this file bring one broker back without the files of the others: repair, check, keep, move, start. One disk
// cannot show what happened after its broker went down. So the operator asks the cluster, and kafsck prestart keeps what the
// start can truncate.

// ownLogs returns the logs that an obstacle of some kind concerns.
func (r *facts) ownLogs(kind decision.Obstacle) []verdict.OwnLog { return r.obstacles().Logs(kind) }

func fewLogs(list []verdict.OwnLog) string { return words.Few(starts.Names(list), examples) }

// rejoin adds the steps from a repaired disk to the verdict after the start.
func (r *runbook) rejoin(b model.BrokerRef) {
	r.makeRoom(b)
	r.checkConditions(b, r.judgement().StartConditions()...)
	r.offerComparison()
	r.settleSuspicions()
	disks := r.formatNewDisks(r.toStart)
	r.keepBeforeStart(b)
	r.copyTruncated(b)
	r.refetchOwn(b)
	r.offerRefetch(b)
	r.refetchMetadata(b)
	endsWithStart := r.endsWithStart()
	r.startFetching(b, func() {
		s := r.addStart(r.toStart, "Start %s%s, and wait until it is in sync.", b.Label(), words.When(!r.isKnownDown(b), " if it is down"))
		if r.hasAnswer() && r.Case.Gone.Recoverable.Ranges > 0 {
			s.Instead = append(s.Instead, r.recoverAll("If it cannot return, or the kept ends lack lost records, the restore needs the leaders' disks."))
		}
		if endsWithStart {
			s.GoOn("kafsck --quick on its log directories then shows whether it has truncated any saved records.")
		}
	})
	r.replaceVoters(disks)
	if r.hasAnswer() {
		r.abortSavedCommits()
		r.restoreAndCheck()
		return
	}
	r.adviseAfterLoss(false)
	if endsWithStart {
		return
	}
	s := r.add(steps.Inspect, "check the start", r.toStart, "Check that nothing was truncated.")
	s.GoOn(words.When(!r.list.Has(steps.Keep), r.explainOwnDirs()))
	s.GoOn("If prestart had --out DIR, add DIR.")
	s.Command = r.quickVerdictOn(r.ownDirs())
	s.OnBroker = true
	s.Task = new(task.Notice)
	if moved := r.ownLogs(decision.Refetch); len(entriesOf(moved)) > 0 {
		s.GoOn("If a moved partition does not get in sync, give kafsck the leader's log directory and ASIDE.")
	}
	r.recordOwnCrash()
}

// endsWithStart reports whether the start needs no step that checks it. Such a check prevents nothing, because the file of kafsck
// prestart stays if it has truncated records. So it is a step only if the disk, or a step that changes it, gives a reason for one.
func (r *runbook) endsWithStart() bool {
	hasOtherStep := slices.ContainsFunc(r.list, func(s steps.Step) bool { return s.Condition == nil })
	return !r.hasAnswer() && !hasOtherStep && r.judgement().IsOrdinaryRestart()
}

// keepBeforeStart adds the keeping of the ends. If the leaders are known to have them, the start does not depend on its result.
func (r *runbook) keepBeforeStart(b model.BrokerRef) {
	kept := decision.Condition{Kind: decision.EndsKept}
	switch {
	case r.judgement().Test(kept).Result != starts.Holds:
		r.checkConditions(b, kept)
	case !r.Online.Kept.WasTried && len(r.Case.Asked.Replicas) > 0:
		r.addPrestart(b)
	}
}

// makeRoom comes before a refetch onto a disk that was full. Whatever has freed the space comes back with it.
func (r *runbook) makeRoom(b model.BrokerRef) {
	if len(r.Case.Disks.Full) > 0 && r.obstacles().Has(decision.Refetch) {
		s := r.add(steps.Inspect, "make room", []model.BrokerRef{b}, "The disk was full, and the refetch brings the deleted segments back. First enlarge the volume, or lower the retention as this shows.")
		s.GoOn(r.explainOwnDirs())
		s.Command = OnPaths(r.ownDirs()...)("usage")
		s.OnBroker = true
	}
}

// longestRestartMs is how long a broker may be down in a rolling restart, which no short delete.retention.ms must stop.
const longestRestartMs = 3600_000

// offerComparison names the compacted logs that may have missed tombstones. Only the broker's own directories prove a long
// absence. An old copy looks the same, so the comparison is optional there.
func (r *runbook) offerComparison() {
	disk := &r.Metadata.OneDisk
	logs := r.judgement().MayHaveMissedTombstones(disk.DownForMs)
	isProved := len(logs) > 0 && disk.DownForMs > longestRestartMs
	if !isProved && disk.StoppedMs > 0 {
		logs = r.judgement().MayHaveMissedTombstones(r.NowMs - disk.StoppedMs)
	}
	if len(logs) == 0 {
		return
	}
	names := words.Few(starts.Names(ofUsersFirst(logs)), 1)
	s := r.add(steps.Inspect, "compare the compacted logs", nil, "After an outage longer than delete.retention.ms, deleted keys of %s can return. Compare:", names)
	s.GoOn("LEADERS are copies of the leaders' files.")
	s.Command = OnPaths(append(slices.Clone(r.Paths), "LEADERS")...)("", r.Lasting...)
	s.Optional = !isProved
	s.Task = new(task.Notice)
	if isProved {
		s.Doubt = "whether this broker has missed tombstones of " + names + ": it has been down for longer than delete.retention.ms"
	}
}

func ofUsersFirst(logs []verdict.OwnLog) []verdict.OwnLog {
	isInternal := func(x verdict.OwnLog) bool { return verdict.IsInternal(x.Topic) }
	return slices.Concat(lists.Without(logs, isInternal), lists.Filter(logs, isInternal))
}

func (r *runbook) isKnownDown(b model.BrokerRef) bool {
	return r.Nodes.IsStopped(b) || r.list.Has(steps.Stop) || r.hasAnswer()
}

// askForOwnMetadata adds the request for a metadata log, without which the start of an only node makes strays of all partitions.
func (r *runbook) askForOwnMetadata() {
	s := r.add(steps.AddInput, "add the metadata", r.toStart, "No input has __cluster_metadata-0, so add it to check the start.")
	s.GoOn("METADATA is this node's metadata.log.dir, or a controller's bundle.")
	s.Command = r.goOn("", append(Progress{Down: ids(r.toStart)}.Flags(), "METADATA")...)
	s.Continues = true
	s.Instead = r.rebuild("If no node has the metadata any more", "rebuild them from all brokers. ID is each controller's node.id")
}

// ownDirs returns the broker's log directories, or a placeholder if the inputs may be copies or only a part.
func (r *facts) ownDirs() []string {
	x := &r.Metadata.OneDisk
	if !x.IsWhole() && r.inPlace != nil { // a repair in place is of use only on the directories that the broker will start with
		return r.inPlace.LogDirs
	}
	if !x.IsWhole() {
		return []string{anyLogDir}
	}
	dirs := slices.Collect(maps.Values(x.Own))
	for _, d := range r.Metadata.EmptyDisks {
		if d.IsNew {
			dirs = append(dirs, d.Origins...)
		}
	}
	slices.Sort(dirs)
	return dirs
}

const anyLogDir = "LOGDIR"

// holdForMissing adds the decision on the missing directories that no in-sync replica can replace, and reports whether there are any.
func (r *runbook) holdForMissing() (ends bool) {
	missing := lists.Filter(r.ownLogs(decision.Comparison), func(x verdict.OwnLog) bool { return x.IsMissing })
	if len(missing) == 0 || r.Unfiltered != "" || r.Nodes.IsProvedRunning(missing[0].Broker) {
		return false
	}
	r.toStart = []model.BrokerRef{missing[0].Broker}
	s := r.add(steps.Manual, "put the directories back", r.toStart, "No other replica of %s was in sync, and a start would begin that log again at offset 0. "+
		"Put its directory back from a backup or another disk, and run this again.", fewLogs(missing))
	if slices.ContainsFunc(missing, func(x verdict.OwnLog) bool { return x.Standing == model.LastInSync }) {
		s.Text += " If it is gone, add the other brokers, which would otherwise empty their replicas too."
	} else {
		s.Instead = []steps.Alternative{r.alternative("Only if it is gone for good:", task.Verdict, "--gone", goneNames(starts.Names(missing)))}
	}
	return true
}

// stopForOwnDamage adds the stop of a running broker whose files need more than a start.
func (r *runbook) stopForOwnDamage(b model.BrokerRef) {
	r.checkConditions(b, r.judgement().StopConditions()...)
	r.add(steps.Stop, "stop "+b.Label(), r.toStart, "Stop %s, so that intact replicas lead.%s%s", b.Label(), r.stopCost(b, nil),
		words.When(r.Metadata.OneDisk.Voting.IsNeeded(), " No controller quorum exists without it, so no leader can change until it is back."))
}

// startBesideLeaders ends the list with the start of the one stopped broker, if running leaders have all that it lacks.
func (r *runbook) startBesideLeaders() (ends bool) {
	stopped := r.Nodes.Stopped()
	if len(stopped) != 1 || !r.hasOnlyToStart(stopped[0]) || !r.take(starts.BesideLeaders, stopped...) {
		return false
	}
	b := stopped[0]
	r.toStart = stopped
	r.isOnOneMachine = true
	if slices.Contains(holdersOf(r.restart.Unkept), b) {
		r.checkConditions(b, decision.Condition{Kind: decision.EndsKept})
	}
	why := "The leaders have all committed records, and it fetches what it lacks."
	isOnly := func(x verdict.OwnLog) bool { return x.Broker == b && x.Standing == model.OnlyReplica }
	if only := lists.Filter(r.restart.OwnLogs, isOnly); len(only) > 0 {
		why = "It has the only replica of " + fewLogs(only) + ". What it lacks of other partitions, it fetches from their leaders."
	}
	s := r.addStart(stopped, "Start %s. %s", b.Label(), why)
	if !slices.ContainsFunc(r.Case.Seen.Brokers, r.Nodes.IsProvedRunning) {
		s.Instead = []steps.Alternative{r.alternative("That assumes that the others run. If all are down, start none, and run:", task.Verdict, "--stopped")}
	}
	r.recordOwnCrash()
	return true
}

// needsOnlyRecordOfCrash reports whether no other step is needed after a crash of only replicas.
func (r *facts) needsOnlyRecordOfCrash() bool {
	hasBegun := r.Folder.isOnDisk() || r.FolderExists || r.Case.Closing != nil || r.givesFlags()
	isAtWork := len(r.Nodes.Stopped()) == 0 && len(r.deletedByUsers()) == 0 && len(r.restart.Hanging) == 0
	return r.Case.HasOnlyKilledReplicas() && isAtWork && !hasBegun && r.Unfiltered == ""
}

// recordOwnCrash adds the step that ends the doubt about a crashed broker's only replicas, for a list that leads to no closing check.
func (r *runbook) recordOwnCrash() {
	if !slices.ContainsFunc(r.Case.Crashes.List(), func(e verdict.CrashEvent) bool { return e.Single > 0 }) {
		return
	}
	known := visible.Word(r.Out(knownFile))
	s := r.add(steps.Close, closeTitle, nil, "Record the crash of the only replicas, and give later runs --known %s.", known)
	s.Command = r.Again("loss", "--json") + " > " + known
	s.Task = new(task.Notice)
}

// hasOnlyToStart reports whether the later phases would have no step but the start of one broker.
func (r *facts) hasOnlyToStart(b model.BrokerRef) bool {
	x := r.restart
	hasFolder := r.Folder.isOnDisk() || r.FolderExists
	hasBegun := hasFolder || r.Case.Closing != nil || len(r.Exports)+len(r.plans()) > 0
	otherWork := len(x.Hanging) + len(x.MayHang) + len(x.Blocked) + len(x.Failed) + len(r.deletedByUsers())
	isOtherDamaged := slices.ContainsFunc(x.OwnLogs, func(l verdict.OwnLog) bool { return l.Broker != b && l.AtStart != model.FindsIntact })
	hasOtherFinding := slices.ContainsFunc(x.Unrepaired, func(f finding.Finding) bool { return !check.Has(f.Code, check.ShortLog) })
	hasWork := otherWork > 0 || isOtherDamaged || hasOtherFinding
	isAmongOthers := len(r.Case.Seen.Brokers) > 1 && !r.Nodes.HasProcess(b)
	isFirstVerdict := r.Verb == "" && !hasBegun
	return isFirstVerdict && isAmongOthers && !hasWork
}
