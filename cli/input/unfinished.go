package input

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"kafsck/cli/console"
	"kafsck/internal/exit"
	"kafsck/internal/visible"
	"kafsck/logdir"
	"kafsck/repair/apply"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// writesData lists the verbs whose standard output may be read by a program even without --json.
var writesData = []string{"export", "dump", "grep", "report"}

// WarnOfUnfinishedRepairs warns of interrupted repairs. Call it before a verb prints anything else, because the rest of
// the output describes a half-changed directory.
func WarnOfUnfinishedRepairs(a *console.App, c *logdir.Case) {
	out := a.Stdout
	isData := a.JSON || a.CSV || (len(a.Verb) > 0 && slices.Contains(writesData, a.Verb[0]))
	if isData || a.Quiet {
		out = a.Stderr
	}
	for _, u := range UnfinishedRepairs(c) {
		a.Fail(exit.Findings)
		fmt.Fprintln(out, strings.Join(u.Warning(), "\n"))
	}
}

// UnfinishedRepairs returns the interrupted repairs of the inputs. One command finishes a repair in all its
// directories, so each broker is listed only once per repair.
func UnfinishedRepairs(c *logdir.Case) (list []runbook.Unfinished) {
	here, _ := os.Getwd() // if Getwd fails, the suggested command includes a cd to the repair's directory
	for _, found := range slices.CompactFunc(apply.FindUnfinished(c), func(a, b apply.Unfinished) bool { return a.Plan == b.Plan && a.LogDir.Broker == b.LogDir.Broker }) {
		u := runbook.Unfinished{Dir: Locate(c)(found.LogDir.Path), Here: found.HasJournal}
		if b := found.LogDir.Broker; b.IDKnown {
			u.Brokers = verdict.BrokerRefs(b.ID)
		}
		if !found.Undoing && len(found.Command) > 0 {
			if u.Repeat = visible.Command(found.Command...); found.WorkDir != here {
				u.Repeat = "(" + visible.Command("cd", found.WorkDir) + " && " + u.Repeat + ")"
			}
		}
		list = append(list, u)
	}
	return list
}
