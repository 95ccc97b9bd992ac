package runbook

import (
	"fmt"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
)

// Unfinished is a repair in place, or its undo, that was interrupted.
type Unfinished struct {
	Brokers []incident.BrokerRef // none if its id is unknown
	// Dir is the log directory. Here is set if its journal is on this machine, and not only its copy or bundle.
	Dir  string
	Here bool
	// Repeat is the command that finishes the repair. It is empty if it is unknown, or if an undo has begun.
	Repeat string
}

func (u Unfinished) undo() string {
	return visible.Command("kafsck", "repair", "undo", words.If(u.Here, u.Dir, "LOGDIR"))
}

// UnfinishedWord is the label before Unfinished.Sentence.
const UnfinishedWord = "UNFINISHED REPAIR"

// Sentence is what every verb, the report and the browser say first.
func (u Unfinished) Sentence() string {
	who := words.If(len(u.Brokers) > 0, narrate.Brokers(u.Brokers), "its broker")
	return fmt.Sprintf("Do not start %s. A repair of %s was interrupted.", who, u.Dir)
}

// Warning returns the lines with which a verb begins in a terminal.
func (u Unfinished) Warning() []string {
	lines := steps.Wrap(UnfinishedWord+"  ", u.Sentence())
	return append(lines, "  Repeat that command, or revert it with "+visible.Escape(u.undo()))
}

// finishRepairs comes first, because nothing can be concluded from a directory that is half changed.
func (r *runbook) finishRepairs() {
	for _, u := range r.Unfinished {
		s := r.add(steps.Repair, "end the interrupted repair", u.Brokers, "Revert the interrupted repair of %s%s.", u.Dir, words.If(u.Here, "", " on its broker, and copy or collect that again"))
		s.Command, s.OnBroker, r.toStart = u.undo(), !u.Here, verdict.Union(r.toStart, u.Brokers...)
		if u.Repeat != "" {
			s.Text, s.Command, s.Instead = "Finish the interrupted repair of "+u.Dir+".", u.Repeat, []steps.Alternative{{Text: "Or revert it:", Command: u.undo()}}
		}
	}
	if len(r.Unfinished) > 0 {
		r.runAgain()
	}
}

// AfterInterruption is the list of a verb that does nothing while a repair is unfinished.
func AfterInterruption(c Commands) steps.List {
	r := &runbook{State: State{Commands: c}}
	r.finishRepairs()
	return r.list
}
