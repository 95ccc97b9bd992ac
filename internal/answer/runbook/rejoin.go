package runbook

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"kafsck/check"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/starts"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/decision"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/task"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
)

// The steps of this file bring one broker back without the files of the others: repair, check, keep, move, start. One disk
// cannot show what happened after its broker went down. So the operator asks the cluster, and kafsck prestart keeps what the
// start can truncate.

// AllKept is what kafsck prestart says if it has kept all records that are known to be at risk.
const AllKept = "no end is left out"

// IfNotAllKept says what to do otherwise.
const IfNotAllKept = "repeat it with a larger --max-size or --timeout, or with --out on another disk. If that fails too, give kafsck the other replicas before the start"

// ownLogs returns the logs that an obstacle of some kind concerns.
func (r *runbook) ownLogs(kind decision.Obstacle) []verdict.OwnLog { return r.obstacles().Logs(kind) }

func (r *runbook) logsOf(standing incident.Standing) []verdict.OwnLog {
	return lists.Filter(r.restart.OwnLogs, func(x verdict.OwnLog) bool { return x.Standing == standing })
}

func logNames(list []verdict.OwnLog) (names []string) {
	for _, x := range list {
		names = append(names, x.Name)
	}
	return names
}

func fewLogs(list []verdict.OwnLog) string { return words.Few(logNames(list), examples) }

// needsOwnRepair reports whether the broker has files that neither its start nor a refetch corrects.
func (r *runbook) needsOwnRepair() bool { return r.obstacles().Has(decision.Repair) }

// describeLogs returns the command that shows the leaders of some logs. The tool takes a regular expression.
func (r *runbook) describeLogs(list []verdict.OwnLog) string {
	var topics []string
	for _, x := range list {
		topics = append(topics, x.Topic)
	}
	if topics = lists.Distinct(topics); len(topics) > maxGone {
		return visible.Command(kafkacmd.Describe(r.restart.Release)...)
	}
	return visible.Command(kafkacmd.Describe(r.restart.Release, "--topic", strings.Join(topics, "|"))...)
}

// rejoin adds the steps from a repaired disk to the verdict after the start.
func (r *runbook) rejoin() {
	if r.Metadata.Absent {
		r.askForOwnMetadata()
		return
	}
	b := r.toStart[0]
	refetched := r.ownLogs(decision.Refetch)
	r.checkOthersServe(b, refetched)
	r.checkLastInSync(b)
	r.keepEnds(b)
	r.refetchOwn(b, refetched)
	s := r.addStart(r.toStart, "Start %s%s, and wait until it is in sync.", b.Label(), words.When(!r.isKnownDown(b), " if it is down"))
	if doubtful := lists.Filter(r.restart.OwnLogs, func(x verdict.OwnLog) bool { return x.MayLackOldest }); len(doubtful) > 0 {
		s.Text += " If segments of " + fewLogs(doubtful) + " were deleted by hand, first move that directory aside, and run kafsck again."
	}
	r.adviseAfterLoss(false)
	s = r.add(steps.Inspect, "check the start", r.toStart, "See whether the start has truncated anything.")
	s.Command = visible.Command(slices.Concat([]string{"kafsck", "--quick"}, r.ownDirs())...)
	s.OnBroker = true
	s.Task = new(task.Notice)
}

func (r *runbook) isKnownDown(b incident.BrokerRef) bool {
	return r.Nodes.IsStopped(b) || r.list.Has(steps.Stop)
}

// askForOwnMetadata adds the request for a metadata log, without which the start of an only node makes strays of all partitions.
func (r *runbook) askForOwnMetadata() {
	s := r.add(steps.AddInput, "add the metadata", r.toStart, "No input has __cluster_metadata-0, so the start cannot be checked. Add it: METADATA is this node's metadata.log.dir, or a controller's bundle.")
	s.Command = OnPaths(append(slices.Clone(r.Paths), "METADATA")...)("", Progress{Down: ids(r.toStart)}.Flags()...)
	s.Continues = true
	s.Instead = r.rebuild("If no node has the metadata any more", "rebuild them from all brokers. ID is each controller's node.id")
}

// checkOthersServe adds the check that every partition has a leader, apart from those that only this broker can lead.
func (r *runbook) checkOthersServe(b incident.BrokerRef, refetched []verdict.OwnLog) {
	last := r.logsOf(incident.LastInSync)
	isUnknown := r.Case.Seen.WithoutMetadata
	hasLostEnds := slices.ContainsFunc(r.restart.OwnLogs, func(x verdict.OwnLog) bool { return x.AtStart == incident.FindsShort })
	var allowed []string
	switch {
	case isUnknown && !hasLostEnds:
		allowed = append(allowed, `lines with "Isr: `+b.Name+`" alone`)
	case isUnknown || len(r.logsOf(incident.OnlyReplica)) > 0:
		allowed = append(allowed, `lines with "Replicas: `+b.Name+`" alone`)
	}
	if len(last) > 0 {
		allowed = append(allowed, "the partitions of the next step")
	}
	s := r.add(steps.Inspect, "check that the other brokers serve", nil, "%s this must answer, and list nothing%s. "+
		"Otherwise start no broker, and run kafsck recover, or give kafsck the disks of all nodes.",
		words.If(isUnknown, "If there are other brokers, check that they serve:", "Check that the others serve:"), words.Prefixed(" but ", words.List(allowed)))
	s.Command = visible.Command(kafkacmd.Describe(r.restart.Release, "--unavailable-partitions")...)
	if len(refetched) == 0 {
		return
	}
	s = r.add(steps.Inspect, "check that another replica leads", nil, "Go on only if this shows another broker as Leader of %s, and no %s in Isr.", fewLogs(refetched), b.Name)
	s.Command = r.describeLogs(refetched)
	if isUnknown {
		s.Instead = []steps.Alternative{{Text: "Only if there is no other replica, repair this one instead:", Command: r.Again("repair")}}
	}
}

// checkLastInSync reverses the check for the logs that no other replica had in full.
func (r *runbook) checkLastInSync(b incident.BrokerRef) {
	last := r.logsOf(incident.LastInSync)
	if len(last) == 0 {
		return
	}
	s := r.add(steps.Inspect, "check the last in-sync replicas", nil, `%s was the last in-sync replica of %s. If this shows "Leader: none" or -1 there, the start is the cure.`,
		words.Capital(b.Label()), fewLogs(last))
	s.Command = r.describeLogs(last)
	s.Instead = []steps.Alternative{{Text: "If another broker leads, the start can truncate the only copy. Save the records first:",
		Command: r.Again("export", "--partition", strings.Join(logNames(last), ","), "--out", r.Out("last-copy.jsonl"))}}
}

// ownDirs returns the broker's log directories, or a placeholder if the inputs may be copies or only a part.
func (r *runbook) ownDirs() []string {
	if x := &r.Metadata.OneDisk; x.Dirs > 0 && len(x.Own) == x.Dirs {
		return slices.Sorted(maps.Values(x.Own))
	}
	return []string{anyLogDir}
}

const anyLogDir = "LOGDIR"

// keepEnds adds kafsck prestart, whose exit code is always 0.
func (r *runbook) keepEnds(b incident.BrokerRef) {
	dirs := r.ownDirs()
	s := r.add(steps.Keep, "keep the ends of the logs", []incident.BrokerRef{b}, "On %s, keep the ends of its logs. Go on if this says %q.%s", b.Label(), AllKept,
		words.When(dirs[0] == anyLogDir, " LOGDIR stands for all its own log directories, never for a copy."))
	s.Command = visible.Command(slices.Concat([]string{"kafsck", "prestart"}, dirs)...)
	s.OnBroker = true
}

func hasBadBatch(x verdict.OwnLog) bool { return x.AtStart == incident.KeepsDamage }

// refetchOwn adds one move for each log directory.
func (r *runbook) refetchOwn(b incident.BrokerRef, all []verdict.OwnLog) {
	var byDir lists.Groups[string, verdict.OwnLog]
	for _, x := range all {
		if !x.IsMissing || x.IsCleaned || x.HasCleanMarker {
			byDir.Add(x.LogDir, x)
		}
	}
	for dir, list := range byDir.All {
		present := lists.Without(list, func(x verdict.OwnLog) bool { return x.IsMissing })
		var bytes int64
		var costs []verdict.Refetch
		for _, x := range present {
			bytes += x.Bytes
			costs = append(costs, verdict.Refetch{ElectedPartition: x.ElectedPartition, RefusesAcks: x.RefusesAcks, MayRefuseAcks: x.MayRefuseAcks})
		}
		text := fmt.Sprintf("Move %s aside, to be fetched again (%s). After a plain start, consumers would %s once it leads.", fewLogs(present), words.Bytes(bytes),
			words.If(slices.ContainsFunc(present, hasBadBatch), "stop at the damage", "lose those records"))
		if len(present) == 0 {
			text = "Make Kafka forget the state of " + fewLogs(list) + ", which it fetches again."
		}
		moved := logNames(present)
		if slices.ContainsFunc(list, func(x verdict.OwnLog) bool { return x.IsCleaned }) {
			moved = append(moved, cleanerOffsets)
		}
		path := cmp.Or(r.Metadata.OneDisk.Own[dir], anyLogDir)
		text += words.When(len(moved) > 0, " ASIDE is the full path of a new folder outside all log directories; keep it.")
		text += words.When(path == anyLogDir && r.Metadata.OneDisk.Dirs > 1, " Here LOGDIR is only "+dir+".")
		text += words.When(slices.ContainsFunc(present, hasBadBatch), " For a patch instead, give kafsck the other replicas.")
		s := r.add(steps.Manual, refetchTitle(b), []incident.BrokerRef{b}, "%s%s", text, acksCost(costs))
		s.Command = moveCommand(path, moved)
		s.OnBroker = true
	}
}

// holdForMissing adds the decision on the missing directories that no in-sync replica can replace, and reports whether there are any.
func (r *runbook) holdForMissing() (ends bool) {
	missing := lists.Filter(r.Metadata.OneDisk.Missing, func(x verdict.OwnLog) bool { return x.Need() == verdict.NeedsOthers })
	if len(missing) == 0 || r.Unfiltered != "" || r.Nodes.IsProvedRunning(missing[0].Broker) {
		return false
	}
	r.toStart = []incident.BrokerRef{missing[0].Broker}
	s := r.add(steps.Manual, "put the directories back", r.toStart, "No other replica of %s was in sync, and a start would begin that log again at offset 0. "+
		"Put its directory back from a backup or another disk, and run this again.", fewLogs(missing))
	if slices.ContainsFunc(missing, func(x verdict.OwnLog) bool { return x.Standing == incident.LastInSync }) {
		s.Text += " If it is gone, add the other brokers, which would otherwise empty their replicas too."
	} else {
		s.Instead = []steps.Alternative{r.alternative("Only if it is gone for good:", task.Verdict, "--gone", goneNames(logNames(missing)))}
	}
	return true
}

// stopForOwnDamage adds the stop of a running broker whose logs need more than a start.
func (r *runbook) stopForOwnDamage(b incident.BrokerRef) {
	s := r.add(steps.Inspect, "check that the others are in sync", nil, "Check that the others can take over: this must list nothing that lacks another broker in Isr.")
	s.Command = visible.Command(kafkacmd.Describe(r.restart.Release, "--under-replicated-partitions")...)
	r.add(steps.Stop, "stop "+b.Label(), r.toStart, "Stop %s, so that intact replicas lead.%s", b.Label(), r.stopCost(b, nil))
}

// startBesideLeaders ends the list with the start of the one stopped broker, if running leaders have all that it lacks.
func (r *runbook) startBesideLeaders() (ends bool) {
	x := r.restart
	c := r.Case
	stopped := r.Nodes.Stopped()
	hasBegun := r.Folder.isOnDisk() || c.Closing != nil || len(r.Exports)+len(r.plans()) > 0
	isFirstVerdict := r.Verb == "" && !hasBegun
	otherWork := len(x.Hanging) + len(x.MayHang) + len(x.Blocked) + len(x.Failed) + len(r.deletedByUsers())
	isSimple := isFirstVerdict && len(stopped) == 1 && otherWork == 0
	if !isSimple || !r.isOpen(starts.BesideLeaders) {
		return false
	}
	b := stopped[0]
	needsMore := slices.ContainsFunc(x.OwnLogs, func(l verdict.OwnLog) bool {
		isHealed := l.Broker == b && l.AtStart == incident.FindsShort && l.Need() == verdict.NeedsNothing
		return (l.AtStart != incident.FindsIntact && !isHealed) || (l.Broker == b && l.NeedsComparison)
	})
	hasOtherFinding := slices.ContainsFunc(x.Unrepaired, func(f finding.Finding) bool { return !check.Has(f.Code, check.ShortLog) })
	isAmongOthers := len(c.Seen.Brokers) > 1 && !r.FolderExists && !r.Nodes.HasProcess(b)
	if needsMore || hasOtherFinding || !isAmongOthers {
		return false
	}
	r.toStart = stopped
	r.isPredicted = true
	r.isOnOneMachine = true
	if slices.Contains(holdersOf(x.Unkept), b) {
		r.keepEnds(b)
	}
	s := r.addStart(stopped, "Start %s. The leaders have all committed records, and it fetches what it lacks.", b.Label())
	if !slices.ContainsFunc(c.Seen.Brokers, r.Nodes.IsProvedRunning) {
		s.Instead = []steps.Alternative{r.alternative("That assumes that the others run. If all are down, start none, and run:", task.Verdict, "--stopped")}
	}
	return true
}
