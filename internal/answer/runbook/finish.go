package runbook

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/repair"
)

const (
	// examples is how many partitions, ids or groups a sentence names.
	examples = 3
	// newCopies stands for the folder into which the operator copies the log directories again.
	newCopies = "NEW-COPIES"
)

// byHand adds the advice of a finding that no plan repairs.
func (r *runbook) byHand(f *finding.Finding) {
	advice := cmp.Or(f.ByHand, f.Next)
	if advice == "" {
		return
	}
	place := f.At.Partition + words.Prefixed(words.If(f.At.Partition == "", "broker ", " on broker "), f.At.Broker)
	r.add(steps.Manual, "correct "+string(f.Code), verdict.BrokerNamed(f.At.Broker), "For %s%s: %s.", f.Code, words.Prefixed(" of ", place), strings.TrimSuffix(advice, "."))
}

// correctByHand adds steps for the problems that no plan has repaired, and for work that can wait until the brokers are
// running.
func (r *runbook) correctByHand() {
	x := r.restart
	if p := r.Planned; p != nil && p.Plan.AfterCrash != nil {
		r.list = append(r.list, abortSteps(p.Plan.AfterCrash.Transactions)...)
	}
	hot := slices.DeleteFunc(slices.Clone(x.Damaged), func(b incident.BrokerRef) bool { return !r.isRunning(b) })
	if len(hot) > 0 && !r.list.Has(steps.Repair) {
		r.add(steps.Stop, "repair "+narrate.Brokers(hot), hot, "A repair needs the files of a stopped broker. Stop %s%s, and run kafsck on its own log directories or on a new copy.",
			narrate.Brokers(hot), words.If(len(hot) > 1, " one at a time", ""))
	}
	switch {
	// A warning may need no action, so it must not appear as a required step between the start and the restore.
	case x.UnrepairedCount == 1 && r.Verb != "check" && (x.Unrepaired[0].Severity > finding.Warning || r.export == ""):
		r.byHand(&x.Unrepaired[0])
	case len(x.Unrepaired) == 1 && x.Unrepaired[0].Code == incident.HangingTransaction:
		r.add(steps.Abort, "end hanging transactions", nil, "End the hanging transactions with the commands that this prints, and then go on with this list.").Command = r.Again("txns")
	case x.UnrepairedCount > 0:
		r.inspect("check", fmt.Sprintf("See what to do about the %s that no plan repairs.", words.Count(x.UnrepairedCount, "finding", "findings")))
	}
	if len(r.list) == 0 && slices.Contains(r.Case.Headlines(), verdict.Differs) {
		r.inspect("diff", "See how the replicas differ.")
	}
}

// inspect adds a step that runs verb to show details, unless that verb is the one that just ran.
func (r *runbook) inspect(verb, text string) {
	if verb != r.Verb {
		r.list = append(r.list, Inspect(text, r.Again(verb)))
	}
}

// abortSteps returns the steps that end the transactions that would hang.
func abortSteps(open []repair.CrashTxn) (list steps.List) {
	for _, t := range open {
		if t.EndedBy != repair.ByOperator {
			continue
		}
		place := fmt.Sprintf("%s-%d at offset %d", t.Topic, t.Partition, t.First)
		if t.Committed() { // an abort would hide committed records
			addTo(&list, steps.Manual, "end hanging transactions", nil, "The committed transaction in %s hangs, and no Kafka tool can commit it. "+
				"kafsck txns on the copies from before the repair prints how to save its records, abort it, and send them again.", place)
			continue
		}
		addTo(&list, steps.Abort, "end hanging transactions", nil, "Abort the transaction in %s, which the coordinator no longer knows. No disk shows a commit, so this hides its %s from read_committed consumers.",
			place, words.Count(t.Records, "record", "records")).
			Command = visible.Command(append(kafkacmd.Transactions("abort", t.Topic, t.Partition), "--start-offset", fmt.Sprint(t.First))...)
	}
	return list
}

// restore adds the steps that produce the saved records again.
func (r *runbook) restore() {
	if r.export != "" {
		r.list = append(r.list, restoreSteps(r.export, r.restart.Readers)...)
	}
}

// restoreSteps returns the steps that send an export to the cluster. readers are the groups that had read its records.
func restoreSteps(file string, readers []string) (list steps.List) {
	if strings.HasPrefix(file, "-") {
		file = "./" + file
	}
	command := visible.Command("kafsck-restore", file, "--bootstrap-server", kafkacmd.Broker)
	addTo(&list, steps.Restore, "restore the records", nil, "Check what would be sent to the cluster. HOST:9092 is any broker.").Command = command
	addTo(&list, steps.Restore, "restore the records", nil, "Send the saved records again. They get new offsets.").Command = command + " --execute"
	if len(readers) > 0 {
		addTo(&list, steps.ResetGroups, "reset the groups", nil, "Stop the consumers of %s, and move %s back so that no record is skipped. This sends nothing twice.", words.Few(readers, examples), words.Plural(len(readers), "that group", "those groups")).
			Command = command + " --execute --reset-groups"
	}
	return list
}

// resetGroups adds the steps that rewind the groups that had read permanently lost records.
func (r *runbook) resetGroups() {
	var after *repair.AfterCrash
	if r.Planned != nil {
		after = r.Planned.Plan.AfterCrash
	}
	switch readers := r.restart.Readers; {
	case after != nil:
		r.list = append(r.list, crashResets(after, r.files())...)
	case r.Case.Extension.Needed && r.Planned == nil:
		r.add(steps.ResetGroups, "reset any group that the plan names", nil, "Reset the consumer groups that the plan names, if any.")
	case len(readers) > 0 && r.export == "":
		r.add(steps.ResetGroups, "reset the groups", nil, "%s had read lost records, and may skip new ones. Run the resets that this prints, and then go on with this list.",
			words.Plural(len(readers), "Group ", "Groups ")+words.Few(readers, examples)).Command = r.Again("groups")
	}
	if r.Case.Extension.Needed && r.list.Has(steps.Start) {
		r.list = append(r.list, clientsAfterCrash(after))
	}
}

// clientsAfterCrash returns the step that starts the clients again. after may be nil.
func clientsAfterCrash(after *repair.AfterCrash) steps.Step {
	var stale []string
	if after != nil {
		for _, s := range after.StaleIDs {
			if !s.Expired {
				stale = append(stale, s.TransactionalID)
			}
		}
	}
	return steps.Step{Kind: steps.Clients, Brokers: []int32{}, Title: "start the clients",
		Text: "Start the clients. Restart any that kept running: the brokers may have lost a producer's sequence numbers, and a consumer may be beyond the log end." + staleIDAdvice(stale)}
}

func staleIDAdvice(ids []string) string {
	if len(ids) == 0 {
		return ""
	}
	return " The partitions would reject the transaction markers of " + words.Few(ids, examples) + ", so give those producers a new transactional.id."
}

// close adds the steps that record the permanent losses, so that later runs report only new ones.
func (r *runbook) close() {
	c := r.Case
	unrestored := c.Gone.Recoverable.Ranges < c.Gone.Lost().Ranges || c.Crashes.Open() || c.Extension.Needed || len(r.restart.Dead) > 0
	if !unrestored && r.export == "" || r.Unfiltered != "" {
		return
	}
	again := r.Again
	if r.list.Has(steps.Start, steps.Restore) {
		r.add(steps.Copy, "close the incident", nil, "Copy the log directories of every node into a new folder, %s, or collect their bundles there.%s", newCopies,
			words.If(r.Case.Extension.Needed && r.Case.Class() >= verdict.MaybeLost, " Keep the first copies, because only they show which records are lost.", ""))
		again = OnPaths(newCopies)
	}
	r.list = append(r.list, closeSteps(again, words.If(r.export == "", "", r.export+".receipt"), words.If(unrestored, r.Out(knownFile), ""))...)
}

// closeSteps returns the steps that record the losses in the file named by known, and confirm that nothing else is
// lost. If known is "", no file is written.
func closeSteps(again func(string, ...string) string, receipt, known string) (list steps.List) {
	var flags []string
	if receipt != "" {
		flags = []string{"--known", receipt}
	}
	if known != "" {
		addTo(&list, steps.Close, "close the incident", nil, "Record what is lost or undetermined, so that it is not reported again.").
			Command = again("loss", append([]string{"--json"}, flags...)...) + " > " + visible.Word(known)
		flags = append(flags, "--known", known)
	}
	addTo(&list, steps.Close, "close the incident", nil, "Check that nothing else is lost.").Command = again("", flags...)
	return list
}

// OnPaths returns a function like Commands.Again that runs on the given paths.
func OnPaths(paths ...string) func(verb string, extra ...string) string {
	return func(verb string, extra ...string) string {
		return visible.Command(slices.Concat([]string{"kafsck"}, strings.Fields(verb), extra, paths)...)
	}
}
