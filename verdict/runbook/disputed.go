package runbook

import (
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/verdict"
)

// One replica can have values that another lacks, either because it has missed their tombstones or because the other has
// lost them. Each cure spreads the other fault to all replicas, so the steps save those values, and then ask.

func isDisputed(x verdict.Refetch) bool { return x.IsDisputed }

// saveDisputed adds the export of the disputed values, and reports whether one is due.
func (r *runbook) saveDisputed(list []verdict.Refetch) bool {
	saved := InAnyExport(r.Progress)
	var holders []model.BrokerRef
	for _, x := range list {
		if slices.ContainsFunc(x.Disputed, func(values model.RecordRange) bool { return saved.Lacks(&values) > 0 }) {
			holders = verdict.Union(holders, x.Broker)
		}
	}
	if len(holders) == 0 || len(r.futileExports()) >= maxFutileExports {
		return false
	}
	if !r.collectRecords(holders) {
		s := r.add(steps.Save, "save the disputed records", holders, "Save the disputed records of %s, so that their owners can look at them.", refetchedNames(list))
		r.runs(s, task.Export, "--lost", "--out", r.Out(lostFile))
		s.Continues = true
	}
	return true
}

// askAboutDisputed adds the choice between the two cures.
func (r *runbook) askAboutDisputed(list []verdict.Refetch) *steps.Step {
	var partitions, topics []string
	for _, x := range list {
		partitions = append(partitions, x.Name)
		topics = append(topics, x.Topic)
	}
	names := lists.Distinct(partitions)
	if len(names) > maxGone {
		names = lists.Distinct(topics)
	}
	choice := func(text, answer string) steps.Alternative {
		flags := []string{"--disputed", strings.Join(names, ",") + "=" + answer}
		return steps.Alternative{Text: text, Command: r.goOn("", flags...), Task: verdictTask(flags...)}
	}
	s := r.add(steps.Manual, "say whether they were deleted or lost", nil, "Ask the owners of %s whether the disputed records should exist. The export has them, "+
		"with the cause missed-tombstone or missed-marker.", refetchedNames(list))
	if len(names) > 1 {
		s.Text += " If the answers differ, give the flag once for each."
	}
	s.Question = true
	s.Instead = []steps.Alternative{
		choice("If they were deleted or aborted, get the steps that remove them from every replica:", "deleted"),
		choice("If they should exist, get the steps that bring them back to every replica:", "lost"),
	}
	return s
}

// offerChoiceBeforeStart saves a second stop if the answer is at hand. The start itself changes none of those records.
func (r *runbook) offerChoiceBeforeStart() {
	disputed := lists.Filter(r.restart.Refetches.List, isDisputed)
	isOnlyFault := len(r.restart.ToSave) == 0 && !r.restores() && !r.electsBest()
	if len(disputed) == 0 || len(r.toStart) == 0 || !isOnlyFault {
		return
	}
	r.saveDisputed(disputed)
	s := r.askAboutDisputed(disputed)
	s.Text += " Without an answer, go on. The start changes none of them."
	s.Optional = true
}
