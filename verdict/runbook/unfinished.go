package runbook

import (
	"fmt"

	"kafsck/incident/model"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// Unfinished describes an interrupted in-place repair, or an interrupted undo of one.
type Unfinished struct {
	Brokers []model.BrokerRef // empty if the broker id is unknown
	// Dir is the log directory. Here is set if its journal is on this machine, and false if the input is only a copy or
	// a bundle.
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

// Sentence returns the warning that every verb, the report and the browser show first.
func (u Unfinished) Sentence() string {
	who := words.If(len(u.Brokers) > 0, narrate.Brokers(u.Brokers), "its broker")
	return fmt.Sprintf("Do not start %s. A repair of %s was interrupted.", who, u.Dir)
}

// Warning returns the lines that a verb prints first in a terminal.
func (u Unfinished) Warning() []string {
	lines := steps.Wrap(UnfinishedWord+"  ", u.Sentence())
	return append(lines, "  Repeat that command, or revert it with "+visible.Escape(u.undo()))
}

// finishRepairs adds the steps that finish interrupted repairs. They come first, because nothing can be concluded from
// a half-changed directory.
func (r *runbook) finishRepairs() (ends bool) {
	for _, u := range r.Unfinished {
		if !RepairsInPlace {
			u.Here = false
			u.Repeat = ""
		}
		s := r.add(steps.Repair, "end the interrupted repair", u.Brokers, "Revert the interrupted repair of %s%s.", u.Dir, words.If(u.Here, "", " on its broker, and copy or collect that again"))
		s.Command, s.OnBroker, r.toStart = u.undo(), !u.Here, verdict.Union(r.toStart, u.Brokers...)
		if u.Repeat != "" {
			s.Text, s.Command, s.Instead = "Finish the interrupted repair of "+u.Dir+".", u.Repeat, []steps.Alternative{{Text: "Or revert it:", Command: u.undo()}}
		}
	}
	return len(r.Unfinished) > 0 && r.runAgain()
}

// AfterInterruption returns the steps for a verb that refuses to run while a repair is unfinished.
func AfterInterruption(c Commands) steps.List {
	r := newRunbook(State{Case: new(verdict.Case), Commands: c})
	r.finishRepairs()
	return r.list
}
