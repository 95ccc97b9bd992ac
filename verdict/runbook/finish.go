package runbook

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/starts"
)

const (
	// examples is how many partitions, ids or groups a sentence names.
	examples = 3
	// newCopies stands for the folder into which the operator copies the log directories again.
	newCopies = "NEW-COPIES"
)

// byHand adds the advice of a finding that no plan repairs.
func (r *runbook) byHand(f *finding.Finding) {
	if f.Code == finding.LogStartsDiffer {
		r.chooseStart(f)
		return
	}
	advice := cmp.Or(f.ByHand, f.Next)
	if advice == "" || r.readmitVoter(f) {
		return
	}
	place := narrate.Place(f.At.Partition, f.At.Broker, r.Metadata.Controllers)
	s := r.add(steps.Manual, "correct "+string(f.Code), verdict.BrokerNamed(f.At.Broker), "For %s%s: %s.", f.Code, words.Prefixed(" of ", place), strings.TrimSuffix(advice, "."))
	s.Finding = identify(f)
	if f.Content != nil {
		s.Text = fmt.Sprintf("Write %s anew with these lines, owned by the broker's user. Keep any old file elsewhere, and do not format the disk.", metaFileOf(f))
		s.Content = f.Content
	}
	if f.Code == finding.CheckpointNotAFile {
		s.Text = "Move " + f.At.File + " of " + narrate.Place("", f.At.Broker, r.Metadata.Controllers) + " out of its log directory, because it is not a file."
	}
	if verdict.IsOptionalRepair(f) {
		s.Text += " This step is optional, because Kafka works without that repair."
		s.Optional = true
	}
	if f.Code == finding.OldestSegmentRemoved && f.Severity == finding.Warning && len(s.Brokers) > 0 {
		s.Instead = []steps.Alternative{r.alternative("If they were removed on purpose, and all replicas may delete those records:", task.Verdict, "--freed", f.At.Broker)}
	}
}

// identify returns what a step tells a program about its finding.
func metaFileOf(f *finding.Finding) string {
	const name = "meta.properties"
	if path.Base(f.At.File) == name {
		return f.At.File
	}
	return path.Join(f.At.File, name)
}

func identify(f *finding.Finding) *steps.Finding {
	x := &steps.Finding{Code: string(f.Code), Partition: f.At.Partition, Unrepairable: f.Unrepairable}
	if f.At.From >= 0 && f.At.To > f.At.From {
		x.From, x.To = new(f.At.From), new(f.At.To)
	}
	return x
}

// onlyCorrection returns the finding that no plan repairs, if there is exactly one. A warning may need no action, so it
// must not appear as a required step among others.
func (r *runbook) onlyCorrection() *finding.Finding {
	if r.restart.UnrepairedCount != 1 || r.Verb == "check" {
		return nil
	}
	f := &r.restart.Unrepaired[0]
	if f.Severity <= finding.Warning && (r.route != starts.NoRoute || len(r.list)+len(r.damagedAndRunning()) > 0) {
		return nil
	}
	if f.Severity <= finding.Warning && r.Folder.Closes && !isMarkedForDeletion(f) { // its advice came before --close, and has not removed it
		return nil
	}
	return f
}

func isMarkedForDeletion(f *finding.Finding) bool {
	name, err := logdir.ParseDirName(path.Base(f.At.File))
	return f.Code == finding.LeftoverDirectory && err == nil && name.State == logdir.Delete
}

// isCorrectedByStart reports whether a broker removes a directory by itself, after the folder has kept its records.
func (r *runbook) isCorrectedByStart(f *finding.Finding) bool {
	return isMarkedForDeletion(f) && r.keepsRecords() && (len(r.toStart) > 0 || r.list.Has(steps.Save))
}

// isStopped reports whether a finding is on a broker that waits for its start.
func (r *runbook) isStopped(f *finding.Finding) bool {
	return r.route != starts.NoRoute && slices.ContainsFunc(r.toStart, func(b model.BrokerRef) bool { return b.Name == f.At.Broker })
}

// correctBeforeStart adds the advice on a stopped broker, for which it may be too late after the start.
func (r *runbook) correctBeforeStart() {
	f := r.onlyCorrection()
	if f == nil || !r.isStopped(f) || r.isCorrectedByStart(f) {
		return
	}
	if f.Code == finding.VoterDirectoryMismatch { // only a node that runs can become a voter
		return
	}
	first := len(r.list)
	r.byHand(f)
	if len(r.list) > first && r.keepsRecords() {
		s := &r.list[first]
		s.Text += " If that is not possible, go on. The start was checked with these files, and the verdict after it shows whether the finding remains."
		s.Optional = true
	}
}

// correctByHand adds steps for the problems that no plan repairs.
func (r *runbook) correctByHand() {
	x := r.restart
	f := r.onlyCorrection()
	r.retryFailedPartitions()
	switch {
	case f != nil:
		r.correctAfterStart(f)
	case len(x.Unrepaired) == 1 && x.Unrepaired[0].Code == txns.HangingTransaction:
		r.add(steps.Abort, "end hanging transactions", nil, "End the hanging transactions with the commands that this prints, and then go on with this list.").Command = r.Again("txns")
	case x.UnrepairedCount > len(r.withNewDisk(r.toStart)): // the start corrects the finding about a new disk
		r.inspect("check", fmt.Sprintf("See what to do about the %s that no step repairs.", words.Count(x.UnrepairedCount, "finding", "findings")))
	}
	if len(r.list)+len(r.damagedAndRunning())+len(x.Refetches.List) == 0 && slices.Contains(r.Case.Headlines(), verdict.Differs) {
		r.inspect("diff", "See how the replicas differ.")
	}
}

// correctAfterStart adds the step for a finding, unless the start corrects it or correctBeforeStart has added one.
func (r *runbook) correctAfterStart(f *finding.Finding) {
	switch {
	case r.isCorrectedByStart(f):
	case isMarkedForDeletion(f) && r.check() != nil:
		s := r.addCopy("copy again", nil, r.newInputs())
		s.Text = fmt.Sprintf("Wait until broker %s has removed %s, which takes a minute by default. %s", f.At.Broker, path.Base(f.At.File), s.Text)
		s.Finding = identify(f)
		s.Awaits = steps.Removal
		s.Task = &task.Collect{After: time.Minute}
	case !r.isStopped(f):
		first := len(r.list)
		r.byHand(f)
		if len(r.list) > first && r.Folder.isOnDisk() {
			r.offerWayAround(&r.list[first], f)
		}
	}
}

// offerWayAround completes a correction by hand, so that an operator who cannot make it is not left there.
func (r *runbook) offerWayAround(s *steps.Step, f *finding.Finding) {
	switch {
	case r.restores():
		s.Text += " If that is not possible now, go on with the restore. The incident stays open until it is done."
		s.Optional = true
	case f.At.Partition != "" && f.At.Broker != "":
		s.Instead = []steps.Alternative{r.onceRenewed("That correction needs new evidence."), r.replaceReplica()}
	}
}

// replaceReplica is the choice to let Kafka copy a damaged replica again.
func (r *runbook) replaceReplica() steps.Alternative {
	return r.onceRenewed("If the leader's replica is intact, you can reassign the partition without that broker, and then with it again. That copies all of it over the network.")
}

// inspect adds a step that runs verb to show details, unless that verb is the one that just ran.
func (r *runbook) inspect(verb, text string) {
	if verb != r.Verb {
		s := Inspect(text, r.Again(verb))
		s.Task = new(task.Notice)
		r.list = append(r.list, s)
	}
}

// OnPaths returns a function like Commands.Again that runs on the given paths.
func OnPaths(paths ...string) func(verb string, extra ...string) string {
	return func(verb string, extra ...string) string {
		return visible.Command(slices.Concat([]string{"kafsck"}, strings.Fields(verb), extra, paths)...)
	}
}
