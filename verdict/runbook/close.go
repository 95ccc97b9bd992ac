package runbook

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/broker/kafkacmd"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/receipt"
	"kafsck/verdict"
	"kafsck/verdict/closing"
)

const closeTitle = "close the incident"

// closePhase ends when the closing check has accounted for every record of all earlier evidence.
var closePhase = phase{(*runbook).unblockProducers, (*runbook).refetchRunning, (*runbook).deleteRevived, (*runbook).settleTornLast, (*runbook).compareKeys, always((*runbook).repeatDeletions), always((*runbook).close), (*runbook).repairRunning}

// recoverMissing ends the list with the step that saves what the closing check has missed, unless an earlier step may
// still bring it back.
func (r *runbook) recoverMissing() (ends bool) {
	x := r.check()
	if x == nil || !x.Fails() || r.list.Has(steps.Start, steps.Restore, steps.Save) {
		return false
	}
	if x.Outdated {
		r.closeOnNewInputs("These inputs are from before the restore. ")
		return true
	}
	topics := slices.Sorted(maps.Keys(x.Topics()))
	var s *steps.Step
	switch gone := slices.IndexFunc(x.Gaps, func(g closing.Gap) bool { return g.Gone }); {
	case len(x.Gaps) == 0:
		s = r.add(steps.CreateTopic, "create the topics", nil, "Create %s again, and take new copies or bundles.", words.Few(x.NotBack, examples))
		s.Instead = []steps.Alternative{{Text: "Once that is done:", Command: r.verdictOnNextEvidence(), Repeats: true}}
	case r.wereNeverCollected(x.Gaps):
		s = r.add(steps.Manual, "decide on the missing records", nil, "The missing records cannot be saved, because the earlier bundles list them but do not hold them. "+
			"Only a backup or their producers can still have them.")
		s.Instead = []steps.Alternative{r.onceResent()}
	case r.Folder.isOnDisk() && slices.ContainsFunc(x.Gaps, func(g closing.Gap) bool { return g.LostAgain }):
		s = r.add(steps.Restore, restoreTitle, nil, "Restored records were lost again. Stop their applications, and send them once more.")
		s.Command = restoreCommand(r.Folder.Path) + " --execute"
		s.Task = &task.Restore{Path: r.Folder.Path}
	case r.isSaved(x.Gaps):
		s = r.add(steps.Manual, "decide on the missing records", nil, "%s", r.whyNotRestored(x.Gaps))
		s.Instead = []steps.Alternative{r.onceResent()}
	case gone >= 0:
		g := x.Gaps[gone]
		topics = []string{g.Partition.Topic}
		s = r.add(steps.Save, "save the records", nil, "Save the records of the deleted topic from the first evidence.")
		flags := []string{"--topic", g.Partition.Topic, "--out", r.Out("deleted") + string(filepath.Separator)}
		if id := g.Partition.TopicID; id != "" {
			flags = append(flags, "--topic-id", id)
		}
		s.Command = OnPaths(r.Before[g.Evidence]...)("export", flags...)
		s.Task = &task.Run{Verb: task.Export, Flags: flags, Paths: r.Before[g.Evidence], Ask: true}
	case r.exportHadNoEffect():
		s = r.add(steps.Manual, "decide on the missing records", nil, "Two exports could not read the missing records of %s from the earlier evidence. A file of it may be damaged, or a bundle may lack them.", gapNames(x.Gaps))
		s.Instead = []steps.Alternative{r.alternative("If you have repaired or added such a file, export again:", task.Export, "--missing", "--out", r.Out(lostFile))}
	default:
		s = r.add(steps.Save, "save the missing records", nil, "Save the missing records from the first evidence. The restore sends only those that the cluster lacks.")
		r.runs(s, task.Export, "--missing", "--out", r.Out(lostFile))
	}
	s.Text += gradeSentence(x.Gaps)
	s.Continues = s.Command != ""
	s.Instead = append(s.Instead, r.acceptLoss("Or, if the owners of the data give them up for good:", topics))
	return true
}

// verdictOnNextEvidence returns the command that judges the next round of evidence.
func (r *runbook) verdictOnNextEvidence() string {
	return r.onNewEvidence(r.Folder.NextEvidence)("", r.progressFlags()...)
}

// onceResent is the choice to get records back in some other way than by a restore.
func (r *runbook) onceResent() steps.Alternative {
	return steps.Alternative{Text: "If their producers can send them again, with the same keys, values and timestamps, have them do that. " + askFor(r.newEvidence()) + " Then run:",
		Command: r.verdictOnNextEvidence()}
}

func gapNames(gaps []closing.Gap) string {
	var names []string
	for _, g := range gaps {
		names = lists.AppendNew(names, g.Partition.Name)
	}
	return words.Few(names, examples)
}

// whyNotRestored says why records are missing that the exports account for.
func (r *facts) whyNotRestored(gaps []closing.Gap) string {
	exported := verdict.Saved{}
	for _, x := range r.Exports {
		exported.Merge(x.Records)
	}
	var byReason lists.Groups[string, closing.Gap]
	for _, g := range gaps {
		reason := "are in an export, but no receipt lists them as sent or as left out"
		switch {
		case !overlaps(exported, &g):
			reason = "are in no export, because the evidence has them only as damaged bytes, or not at all"
		case slices.Contains(g.Outcomes, receipt.Uncommitted) || slices.Contains(g.Outcomes, receipt.Aborted):
			reason = "were not sent, because the restore found their transaction aborted or without a commit, although the first evidence does not show an abort"
		case g.Producer != nil:
			reason = "are in the log, but an abort hides them, and the restore has not sent them again"
		}
		byReason.Add(reason, g)
	}
	var sentences []string
	for reason, list := range byReason.All {
		sentences = append(sentences, "The missing records of "+gapNames(list)+" "+reason+".")
	}
	return strings.Join(sentences, " ")
}

// overlaps reports whether a set has any record of a gap.
func overlaps(saved verdict.Saved, g *closing.Gap) bool {
	lacking := saved.Lacks(&model.RecordRange{Partition: g.Partition.Name, TopicID: g.Partition.TopicID, Epochs: []int32{g.Epoch}, From: g.From, To: g.To})
	return lacking < g.To-g.From
}

// gradeSentence says how many of the missing records were never committed, since their owners may not want those back.
func gradeSentence(gaps []closing.Gap) string {
	var all, uncommitted int64
	for _, g := range gaps {
		all += g.Records
		uncommitted += g.Uncommitted
	}
	if uncommitted == 0 {
		return ""
	}
	which := words.If(uncommitted == all, "They were", words.Comma(uncommitted)+" of them "+words.Plural(uncommitted, "was", "were"))
	return " " + which + " never committed, so a producer with acks=all got an error."
}

// acceptLoss returns the explicit choice to close the incident without the records of some topics.
func (r *facts) acceptLoss(text string, topics []string) steps.Alternative {
	return r.alternative(text, task.Verdict, repeated("--accept-loss", topics)...)
}

// close adds the steps that compare new copies with the first evidence, and that record the permanent losses, so that
// later runs report only new ones.
func (r *runbook) close() {
	x := r.check()
	hasEarlierEvidence := r.Case.Closing != nil
	isOpen := r.Folder.isOnDisk() && hasEarlierEvidence && !r.Case.Closing.Closed
	hasNothingToClose := !hasEarlierEvidence && !r.needsClosing() && len(r.exports()) == 0
	changesCluster := r.list.Has(steps.Start, steps.Restore) || r.Folder.FromEarlier || r.forcesElections()
	switch {
	case r.Unfiltered != "" || hasNothingToClose:
		// This run has judged only some partitions, or no record was ever in danger.
	case changesCluster:
		// A start or a restore comes first, or this is an export from earlier evidence. These inputs cannot show the result.
		r.closeOnNewInputs("")
	case !hasEarlierEvidence && r.Case.Truncated > 0:
		// A broker has restarted, and prestart has kept what it truncated. Only the leaders' logs, which the inputs lack,
		// show which of those records must be saved.
	case !hasEarlierEvidence && r.abortsHanging():
		// These inputs would show the transaction as hanging again.
		r.closeOnNewInputs("")
	case !hasEarlierEvidence:
		// The cluster was running again before the first evidence was taken, and nothing is left to send.
		r.addClosingCheck(r.Again)
		r.endWithReport()
	case len(r.damagedAndRunning()) > 0:
		// A broker that kept running still has damaged files. The check cannot pass before repairRunning has had it repaired.
	case r.list.Has(steps.Abort, steps.ResetGroups), x == nil && r.Folder.Started:
		// An abort or a reset comes first, or a restore has run since the only evidence was taken.
		r.closeOnNewInputs("")
	case x != nil && len(x.Open) > 0:
		// A transaction of the earlier evidence has no marker in the new copies, so the fate of its records is still open.
		t := x.Open[0]
		r.add(steps.Abort, "end hanging transactions", nil, "The transaction at offset %d of %s-%d is still open. If this does not list it, wait until its coordinator ends it. "+
			"Otherwise "+endWithTxns, t.First, t.Topic, t.Partition).
			Command = visible.Command(kafkacmd.Transactions("find-hanging", t.Topic, t.Partition)...)
		r.closeOnNewInputs("")
	case x != nil && len(x.Unchecked) > 0:
		// The new copies were taken before every partition had a leader, or they leave out a leader.
		r.closeOnNewInputs("The inputs have no leader of " + words.Few(x.Unchecked, examples) + ". Wait for one, if there is none yet. ")
	case isOpen && x != nil && r.hasPermanentLoss():
		// A second fault has happened during the recovery. The check accounts for it once this evidence is an earlier round.
		// That takes copies, because the brokers' own directories add no round.
		r.closeOn(steps.Evidence{Folder: r.Folder.NextEvidence}, "The later fault is now part of this incident. ")
	case isOpen && r.hasFailedToClose() && r.restart.AwaitsTruncation:
		// This cannot repeat for long, because a follower that does not truncate leaves the ISR.
		r.closeOnNewInputs("A follower was copied just after a change of leader. It truncates its log by itself. ")
	case isOpen && r.hasFailedToClose():
		// The operator has run --close, and it has failed on damage for which there is no step. It would fail again.
		r.add(steps.Manual, "decide on the remaining damage", nil, "No step of kafsck removes what the verdict names above, and the incident stays open until it is gone. Correct it by hand. %s", askFor(r.newEvidence()))
	case isOpen && r.Case.Class() == verdict.Warning && r.list.Has(steps.Inspect):
		// Only warnings are left, which no plan repairs. They would fail every closing check.
		s := r.add(steps.Close, closeTitle, nil, "If those warnings need no action, close the incident with them.")
		r.runs(s, task.Verdict, "--close", "--fail-on", "damage").Ask = true
		s.Continues = true
	case isOpen, r.recordsLosses(), r.savesUnproved(), r.collectsUnproved():
		// These inputs are from after the recovery, and nothing is left but to close it.
		r.addClosingCheck(r.onNewEvidence(r.Paths...))
	}
}

// hasFailedToClose reports whether the closing check of this run has failed, and no step would change its result.
func (r *runbook) hasFailedToClose() bool {
	changesSomething := func(s steps.Step) bool {
		_, isNotice := s.Task.(*task.Notice)
		return !isNotice
	}
	return r.Folder.Closes && r.Case.Class() > verdict.Warning && !slices.ContainsFunc(r.list, changesSomething)
}

// addClosingCheck adds the check on the inputs of again. A folder in memory needs the receipts and losses as flags.
func (r *runbook) addClosingCheck(again func(verb string, extra ...string) string) {
	flags := []string{"--close"}
	if !r.Folder.isOnDisk() {
		flags = nil
		for _, x := range r.exports() {
			flags = append(flags, "--known", receipt.Beside(x.File))
		}
		flags = append(flags, repeated("--saved", r.unprovedFiles())...)
	}
	if r.recordsLosses() {
		known := r.Out(knownFile)
		r.add(steps.Close, closeTitle, nil, "Record what is lost or undetermined, so that it is not reported again.").
			Command = again("loss", append([]string{"--json"}, flags...)...) + " > " + visible.Word(known)
		flags = append(flags, "--known", known)
	}
	s := r.add(steps.Close, closeTitle, nil, "Check that every record of the first evidence is accounted for, and that nothing else is lost.")
	s.Command = again("", flags...)
	s.Continues = true
	s.Task = verdictTask("--close")
}

// closeOnNewInputs adds the steps that run the closing check on new copies.
func (r *runbook) closeOnNewInputs(why string) { r.closeOn(r.newEvidence(), why) }

func (r *runbook) closeOn(e steps.Evidence, why string) {
	s := r.addCopy(closeTitle, nil, e)
	s.Text = why + s.Text
	s.Task = new(task.Collect)
	r.addClosingCheck(r.onNewEvidence(r.Folder.NextEvidence))
}

// IsOpen reports whether steps are left that have to be taken before an incident can be closed.
func IsOpen(list steps.List) bool {
	return slices.ContainsFunc(list, func(s steps.Step) bool {
		_, isNotice := s.Task.(*task.Notice)
		onlyShows := s.IsEpilogue || (isNotice && s.Kind == steps.Inspect) // no later evidence could show it as taken
		return !onlyShows && s.Title != deletionTitle && !slices.Contains([]steps.Kind{steps.KeepStopped, steps.Clients, steps.UndoSetting, steps.Close}, s.Kind)
	})
}
