package runbook

import (
	"cmp"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/verdict"
	"kafsck/verdict/starts"
)

// The steps of this file take files out of a log directory, so that its broker fetches them again, or cannot remove them.

// cleanerOffsets has to leave with a compacted log. With its old offset, the cleaner would skip the fetched records, and remove
// their tombstones without the values that those delete (LogCleanerManager.cleanableOffsets).
const cleanerOffsets = "cleaner-offset-checkpoint"

// emptyMarker empties the marker of a clean shutdown, if there is one. The broker then registers as unclean, which takes
// it out of the eligible leader replicas. The file itself stays, so Kafka recovers no log.
const emptyMarker = "truncate -c -s 0 .kafka_cleanshutdown"

// moveCommand returns the command that moves some entries out of a log directory.
func moveCommand(dir string, names []string, emptiesMarker bool) string {
	command := "cd " + visible.Word(dir) + words.When(emptiesMarker, " && "+emptyMarker)
	if len(names) > 0 {
		return withFolder("ASIDE", command+" && "+visible.Command(slices.Concat([]string{"mv", "--"}, names, []string{"ASIDE/."})...))
	}
	return "(" + command + ")"
}

// withFolder returns a command that first creates ASIDE, or a folder in it. It refuses a relative ASIDE, which could become a
// folder in the log directory, and stop the start.
func withFolder(folder, command string) string {
	return "(case ASIDE in /*) mkdir -p " + folder + " && " + command + ";; *) echo 'Give the full path.' >&2; false;; esac)"
}

// addMove adds the move out of one log directory. Every refetch by hand is such a step.
func (r *runbook) addMove(b model.BrokerRef, title, text, dir string, names []string, emptiesMarker bool) *steps.Step {
	s := r.addInLogDir(b, title, text, dir, len(names) > 0)
	s.Command = moveCommand(r.pathOfLogDir(dir), names, emptiesMarker)
	return s
}

func (r *facts) pathOfLogDir(dir string) string {
	return cmp.Or(r.Metadata.OneDisk.Own[dir], anyLogDir)
}

// addInLogDir adds a step on one log directory, and explains its placeholders.
func (r *runbook) addInLogDir(b model.BrokerRef, title, text, dir string, usesAside bool) *steps.Step {
	if usesAside && !r.namesAside {
		text += " ASIDE is the full path of a new folder outside all log directories; keep it. On another disk, it needs room for those files."
		r.namesAside = true
	}
	text += words.When(r.pathOfLogDir(dir) == anyLogDir && r.Metadata.OneDisk.Dirs > 1, " Here LOGDIR is only "+dir+".")
	s := r.add(steps.Manual, title, []model.BrokerRef{b}, "%s", text)
	s.OnBroker = true
	return s
}

// copyTruncated adds the copy of the .deleted files that a truncation has left, in case kafsck prestart cannot keep them. One disk
// cannot show whether those records were committed. A log that is moved aside takes them along, and the cluster's answer leads to an export of what is lost.
func (r *runbook) copyTruncated(b model.BrokerRef) {
	const folder = "ASIDE/truncated"
	if r.hasAnswer() {
		return
	}
	moved := entriesOf(r.leftToMove())
	groups := byLogDir(lists.Filter(r.restart.OwnLogs, func(x verdict.OwnLog) bool {
		return len(x.TruncatedFiles) > 0 && !slices.Contains(moved, x.Name)
	}))
	for dir, logs := range groups.All {
		var files []string
		for _, x := range logs {
			for _, name := range x.TruncatedFiles {
				files = append(files, x.Name+"/"+name)
			}
		}
		isNeeded := !r.list.Has(steps.Keep) || slices.ContainsFunc(logs, func(x verdict.OwnLog) bool { return x.AreTruncatedLeftOut })
		text := words.If(isNeeded, "Copy", "Only if prestart could not keep everything, copy") + " the segments that Kafka has truncated from " + fewLogs(logs) + ". The start removes them, and they can be the last copy of records. " +
			"kafsck dump --records shows them. If Kafka has already removed them, go on."
		s := r.addInLogDir(b, "copy the truncated segments", text, dir, true)
		s.Optional = !isNeeded
		s.Command = copyCommand(r.pathOfLogDir(dir), folder, files)
	}
}

// copyCommand returns the command that copies some files of a log directory into a folder, with their directories.
func copyCommand(dir, folder string, files []string) string {
	return withFolder(folder, "cd "+visible.Word(dir)+" && "+visible.Command(slices.Concat([]string{"cp", "-p", "--parents", "--"}, files, []string{folder})...))
}

func byLogDir(logs []verdict.OwnLog) (groups lists.Groups[string, verdict.OwnLog]) {
	for _, x := range logs {
		groups.Add(x.LogDir, x)
	}
	return groups
}

// entriesOf returns what has to leave a log directory with some of its logs.
func entriesOf(logs []verdict.OwnLog) []string {
	logs = lists.Without(logs, func(x verdict.OwnLog) bool { return x.StaysInPlace })
	names := starts.Names(lists.Without(logs, func(x verdict.OwnLog) bool { return x.IsMissing }))
	if slices.ContainsFunc(logs, func(x verdict.OwnLog) bool { return x.IsCleaned }) {
		return append(names, cleanerOffsets)
	}
	return names
}

// refetchOwn adds one move for each log directory in which logs have to be fetched again.
func (r *runbook) refetchOwn(b model.BrokerRef) {
	groups := byLogDir(r.leftToMove())
	for dir, logs := range groups.All {
		emptiesMarker := r.judgement().EmptiesMarker(logs)
		present := lists.Without(logs, func(x verdict.OwnLog) bool { return x.IsMissing || x.StaysInPlace })
		hasBadBatch := slices.ContainsFunc(present, func(x verdict.OwnLog) bool { return x.AtStart == model.KeepsDamage })
		var costs []verdict.Refetch
		for _, x := range present {
			costs = append(costs, verdict.Refetch{ElectedPartition: x.ElectedPartition, RefusesAcks: x.RefusesAcks, MayRefuseAcks: x.MayRefuseAcks})
		}
		text := "Move " + fewLogs(present) + " aside, to be fetched again. After a plain start, consumers would " + words.If(hasBadBatch, "stop at the damage", "lose those records") + " once it leads."
		if len(present) == 0 {
			text = "Remove the state that Kafka has of " + fewLogs(logs) + ", which it fetches again."
		}
		hasMarker := logs[0].HasCleanMarker && (!r.hasAnswer() || r.Metadata.OneDisk.RegistersAsClean)
		if names := entriesOf(logs); len(names) > 0 || (emptiesMarker && hasMarker) {
			r.addMove(b, refetchTitle(b), text+acksCost(costs), dir, names, emptiesMarker)
		}
	}
}

// offerRefetch adds the move of the logs whose oldest segments may have been deleted by hand. The files do not show that.
func (r *runbook) offerRefetch(b model.BrokerRef) {
	groups := byLogDir(r.judgement().MayLackOldest())
	for dir, logs := range groups.All {
		text := "Only if old segments of " + fewLogs(logs) + " were deleted by hand, move that log aside. Otherwise, once this broker leads, all replicas delete those records."
		names := entriesOf(logs)
		if len(logs) > maxGone {
			text += " PARTITION... are those directories."
			names = slices.Replace(names, 0, len(logs), "PARTITION...")
		}
		r.addMove(b, refetchTitle(b), text, dir, names, r.judgement().EmptiesMarker(logs)).Optional = true
	}
}

// refetchMetadata adds the move of the node's damaged metadata files.
func (r *runbook) refetchMetadata(b model.BrokerRef) {
	if names := r.judgement().MovedMetadata(); len(names) > 0 && !r.hasMoved(logdir.MetadataDir) {
		text := "Move " + words.Few(names, examples) + " aside. The node gets the metadata from the controllers again."
		r.addMove(b, "move the damaged metadata aside", text, r.Metadata.OneDisk.Voting.LogDir, names, false)
	}
}
