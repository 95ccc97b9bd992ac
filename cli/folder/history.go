package folder

import (
	"cmp"
	"math"
	"path/filepath"
	"slices"

	"kafsck/cli/console"
	"kafsck/cli/statement"
	"kafsck/format/incidentdir"
	"kafsck/verdict/attempts"
	"kafsck/verdict/runbook"
)

// place is where a file stands in the history of an incident.
type place struct {
	// round is the number of the newest evidence when the file was written.
	round int
	// number counts the entries of the history from 1. It is 0 if the round is only a guess.
	number int
}

func (p place) compare(other place) int {
	return cmp.Or(cmp.Compare(p.round, other.round), cmp.Compare(p.number, other.number))
}

// placeOf returns the recorded place of a file. A receipt is written again by each restore, and its last entry counts.
func (r *Run) placeOf(file string) (at place, isRecorded bool) {
	if r == nil || !console.Within(file, r.Path) {
		return place{}, false
	}
	for i, e := range slices.Backward(r.history) {
		if e.File == filepath.Base(file) {
			return place{e.Round, i + 1}, true
		}
	}
	return place{}, false
}

func (r *Run) placeOfPlan(p runbook.Planned) place {
	if at, isRecorded := r.placeOf(p.File); isRecorded {
		return at
	}
	return place{round: guessRoundOfPlan(p.Plan)}
}

func (r *Run) placeOfExport(file string) place {
	at, _ := r.placeOf(file)
	return at
}

// Record adds a plan or an export that this command has written to the history of the folder that it lies in. r may be nil.
func (r *Run) Record(a *console.App, file string) {
	if err := incidentdir.Record(file); err != nil {
		a.Complain("warning: the incident's folder has not recorded when %s was written: %v", file, err)
	}
	if r != nil {
		r.history = incidentdir.History(r.Path)
	}
}

// IsNewerThan reports whether the inputs were taken after a file of the folder was written. Directories outside the
// folder can change within a round, so that is known for them only as long as they have not. r may be nil.
func (r *Run) IsNewerThan(file string) (isNewer, isKnown bool) {
	at, isRecorded := r.placeOf(file)
	if !isRecorded {
		return false, false
	}
	latest := r.Latest()
	if latest.number > at.round {
		return true, true
	}
	return false, !latest.IsOutside() || latest.Moment == r.Moment
}

// No entry records these events, so they have fixed places before and after the files of their round.
const (
	numberOfRound      = -2
	numberOfStop       = -1
	numberOfSupplement = math.MaxInt
)

// listAttempts puts all that the operator has done into one order.
func (p *Progress) listAttempts() {
	type event struct {
		place
		attempts.Attempt
	}
	var events []event
	for _, x := range p.Applied {
		events = append(events, event{p.run.placeOfPlan(x), runbook.RepairAttempt(x.Plan)})
	}
	for i, x := range p.Exports {
		at, isRecorded := p.run.placeOf(x.File)
		if !isRecorded {
			at = p.guessPlaceOfExport()
		}
		events = append(events, event{at, runbook.ExportAttempt(p.Exports[:i+1])})
	}
	if r := p.run; r != nil {
		for _, round := range r.Rounds {
			if round.isOlder {
				continue
			}
			events = append(events, event{place{round.number, numberOfRound}, attempts.NewEvidence})
			for range round.supplements() {
				events = append(events, event{place{round.number, numberOfSupplement}, attempts.Supplement})
			}
		}
		for _, s := range r.stops() {
			events = append(events, event{place{s.Round, numberOfStop}, attempts.Stop(s.BrokerID())})
			if slices.Contains(p.refusedIn, s.Round) {
				events = append(events, event{place{s.Round, numberOfStop}, attempts.RefusedRepair(s.BrokerID())})
			}
		}
	}
	slices.SortStableFunc(events, func(a, b event) int { return a.compare(b.place) })
	p.Attempts = nil
	for _, e := range events {
		p.Attempts = append(p.Attempts, e.Attempt)
	}
}

// stops returns a statement for each time that a broker was down after the first evidence.
func (r *Run) stops() (list []Stored) {
	for _, s := range r.Statements {
		isRepeated := slices.ContainsFunc(list, func(old Stored) bool { return old.Statement == s.Statement && old.Moment == s.Moment })
		if s.Flag == statement.Down && s.Moment != r.Rounds[0].seen.Moment && !isRepeated {
			list = append(list, s)
		}
	}
	return list
}

// WasStopped reports whether the operator has stated that a broker, or all of them, were down after the first evidence.
func (r *Run) WasStopped(broker int32) bool {
	return slices.ContainsFunc(r.Statements, func(s Stored) bool {
		namesBroker := s.Flag == statement.Down && s.BrokerID() == broker
		namesAll := s.Flag == statement.Stopped && s.Value == statement.On
		return (namesBroker || namesAll) && s.Moment != r.Rounds[0].seen.Moment
	})
}
