package runbook

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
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

// correctByHand adds steps for the problems that no plan repairs.
func (r *runbook) correctByHand() {
	x := r.restart
	switch {
	// A warning may need no action, so it must not appear as a required step among others.
	case x.UnrepairedCount == 1 && r.Verb != "check" && (x.Unrepaired[0].Severity > finding.Warning || len(r.list)+len(r.damagedAndRunning()) == 0):
		r.byHand(&x.Unrepaired[0])
	case len(x.Unrepaired) == 1 && x.Unrepaired[0].Code == incident.HangingTransaction:
		r.add(steps.Abort, "end hanging transactions", nil, "End the hanging transactions with the commands that this prints, and then go on with this list.").Command = r.Again("txns")
	case x.UnrepairedCount > 0:
		r.inspect("check", fmt.Sprintf("See what to do about the %s that no plan repairs.", words.Count(x.UnrepairedCount, "finding", "findings")))
	}
	if len(r.list)+len(r.damagedAndRunning()) == 0 && slices.Contains(r.Case.Headlines(), verdict.Differs) {
		r.inspect("diff", "See how the replicas differ.")
	}
}

// inspect adds a step that runs verb to show details, unless that verb is the one that just ran.
func (r *runbook) inspect(verb, text string) {
	if verb != r.Verb {
		r.list = append(r.list, Inspect(text, r.Again(verb)))
	}
}

// close adds the steps that record the permanent losses, so that later runs report only new ones.
func (r *runbook) close() {
	c := r.Case
	unrestored := c.Gone.Recoverable.Ranges < c.Gone.Lost().Ranges || c.Crashes.Open() || r.afterOutage() || len(r.restart.Dead) > 0
	if !unrestored && r.export == "" || r.Unfiltered != "" {
		return
	}
	again, first := r.Again, len(r.list)
	if r.list.Has(steps.Start, steps.Restore) {
		r.add(steps.Copy, "close the incident", nil, "Copy the log directories of every node into a new folder, %s, or collect their bundles there.%s", newCopies,
			words.If(r.needsExtension() && r.Case.Class() >= verdict.MaybeLost, " Keep the first copies, because only they show which records are lost.", ""))
		again = OnPaths(newCopies)
	}
	r.list = append(r.list, closeSteps(again, r.exports(), words.If(unrestored, r.Out(knownFile), ""))...)
	r.closingCheck = r.list[len(r.list)-1].Command
	// After a repair, the logs no longer show that records were saved. A new export would get another name.
	if len(r.exports()) == 0 && c.Gone.Lost().Ranges > 0 && filepath.Base(r.Out(lostFile)) != lostFile {
		r.list[first].Instead = []steps.Alternative{{Text: "If you have exported records of this incident and not restored them yet, get the steps from:", Command: r.Again("", "--saved", "FILE")}}
	}
}

// closeSteps returns the steps that record the losses in the file named by known, and confirm that nothing else is
// lost. If known is "", no file is written.
func closeSteps(again func(string, ...string) string, exports []string, known string) (list steps.List) {
	var flags []string
	for _, file := range exports {
		flags = append(flags, "--known", file+".receipt")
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
