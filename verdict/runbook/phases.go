package runbook

import (
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// A stage checks one part of a phase's exit condition on the evidence. If that part does not hold, it adds the steps
// that make it hold. It ends the list if no later step can be determined before those are taken.
type stage func(*runbook) (ends bool)

// always makes a stage of a method that never ends the list.
func always(add func(*runbook)) stage {
	return func(r *runbook) bool {
		add(r)
		return false
	}
}

// A phase has met its exit condition if none of its stages has a step to take. The steps of any other phase end with a
// request for inputs, or with the command that observes their result.
type phase []stage

// phases are those of every incident, in their order.
var phases = []phase{evidencePhase, keepPhase, repairPhase, startPhase, restorePhase, closePhase}

// Steps returns the steps of the first phase whose exit condition does not hold, followed by the names of later ones.
func Steps(s State) steps.List { return afterLostFound(s, stepsOfPhase(s)) }

func stepsOfPhase(s State) steps.List {
	s = withPlanInForce(s)
	r := newRunbook(s)
	list := r.build()
	if left := r.findUnremoved(list); len(left) > 0 {
		r = newRunbook(s)
		r.unremoved = left
		return r.build()
	}
	return list
}

// withPlanInForce returns a state whose Planned is the plan that the steps have to apply, or nil.
func withPlanInForce(s State) State {
	if s.Planned == nil && !newFacts(s).predatesRepair() {
		s.Planned = s.Pending
	}
	if newRunbook(s).planIsOptional() {
		s.Planned = nil
	}
	return s
}

func (r *runbook) build() steps.List {
	switch {
	case r.Folder.FromEarlier && r.leavesNoRestore():
		return ToVerdict(r.Commands)
	case r.Folder.FromEarlier || r.Folder.Started: // newer evidence or a receipt has shown that the brokers run
		r.run(restorePhase, closePhase)
		return r.current()
	case r.hasOnlyRenamedLogs():
		return r.nameCopies()
	case r.Verb == "" && r.forOwnEmptyDisk() != nil:
		return r.forOwnEmptyDisk()
	case r.hasOnlyNamedFiles():
		return r.withDecisions(r.leadToLogDirectory())
	case r.hasNoBroker():
		return r.withDecisions(r.repairWithoutBroker())
	case r.needsOnlyRecordOfCrash():
		r.recordOwnCrash()
		return r.withDecisions(r.list)
	case r.isIncident():
		r.toStart = r.downOrRepaired()
	case r.Case.Class() == verdict.OK && slices.Contains([]string{"check", "diff", "export", "predict leader"}, r.Verb):
		return nil // these verbs do not claim that the cluster is healthy, so they need not ask for more evidence
	case r.orderMatters():
		r.toStart = r.downOrRepaired()
	}
	ended := r.run(phases...)
	ended = r.leaveClosedFolder() || ended
	ended = r.adviseOnFailedStarts() || ended
	ended = r.keepFirst() || ended
	if at := slices.IndexFunc(r.list, asksForFiles); at >= 0 {
		r.list[at].Text += r.inputsPlace()
	}
	r.addWayOn()
	warnings := r.keepStopped(ended)
	if r.explainsOutage() {
		warnings = Hold(warnings, r.list)
	}
	r.list = slices.Concat(warnings, r.premise(), r.list)
	return r.current()
}

// addWayOn gives the command that follows if the steps of a folder stop at something that a person has to supply or correct.
func (r *runbook) addWayOn() {
	end := slices.IndexFunc(r.list, func(s steps.Step) bool { return s.IsLater || s.Continues })
	if !r.Folder.isOnDisk() || (end >= 0 && !r.list[end].IsLater) {
		return
	}
	if end < 0 {
		end = len(r.list)
	}
	for s := range lists.Pointers(r.list[:end]) {
		hasWayOn := slices.ContainsFunc(s.Instead, func(a steps.Alternative) bool { return a.Command == r.Again("") })
		isCorrection := s.Kind == steps.Manual && s.Command == "" && len(s.Instead) == 0
		if (asksForFiles(*s) || isCorrection) && !hasWayOn {
			s.Instead = slices.Insert(s.Instead, 0, steps.Alternative{Text: "Once that is done:", Command: r.Again(""), Repeats: true})
		}
	}
}

// run adds the steps of some phases, and reports whether a stage has ended the list.
func (r *runbook) run(phases ...phase) (ended bool) {
	for _, p := range phases {
		first := len(r.list)
		waits := r.list.Has(steps.Start) || r.lacksEvidence
		ended = slices.ContainsFunc(p, func(run stage) bool { return run(r) })
		for i := first; i < len(r.list); i++ {
			r.list[i].IsLater = waits
		}
		if ended {
			break
		}
	}
	return ended
}

// current returns the list with only the names of the later steps, because newer evidence may change their commands.
func (r *runbook) current() steps.List {
	r.saveUnprovedFirst()
	end := slices.IndexFunc(r.list, func(s steps.Step) bool { return s.IsLater || s.Continues })
	if end < 0 {
		return r.withDecisions(r.secured(r.list))
	}
	if r.list[end].IsLater {
		r.offerToGoOn(end)
	} else {
		end++
		if end < len(r.list) && r.list[end].IsEpilogue {
			end++
		}
	}
	list := r.list[:end:end]
	for _, s := range r.list[end:] {
		if s.ChecksStart || s.IsEpilogue {
			continue
		}
		list = append(list, steps.Step{Kind: s.Kind, Brokers: s.Brokers, Title: s.Title, Text: words.Capital(s.Title) + ".", IsLater: true, Doubt: s.Doubt})
	}
	return r.withDecisions(r.secured(list))
}

// offerToGoOn gives a request for files a way on for the operator who cannot get them. That way never leads to a start,
// because the gate asks for the files too, or to a repair that gives up what they may have. end is the index of the first later step.
func (r *runbook) offerToGoOn(end int) {
	at := slices.IndexFunc(r.list[:end], asksForFiles)
	next := slices.IndexFunc(r.list[end:], func(s steps.Step) bool { return s.Continues })
	if at < 0 || next < 0 {
		return
	}
	s := r.list[end+next]
	if (s.Kind == steps.Plan || s.Kind == steps.Repair) && r.repairMayDrop() {
		return
	}
	// Until the correction is made, another run gives the same answer.
	if s.Kind == steps.Inspect && r.list[end:end+next].Has(steps.Manual) {
		return
	}
	// The steps in between write the files that the closing check reads, or save the records that it would give up.
	if s.Kind == steps.Close && (r.Case.Truncated > 0 || r.list[end:end+next].Has(steps.Save, steps.Close)) {
		return
	}
	if !slices.ContainsFunc(r.list[at].Instead, func(a steps.Alternative) bool { return a.Command == s.Command }) {
		r.list[at].Instead = append(r.list[at].Instead, steps.Alternative{Text: "Until you have that, you can " + s.Title + ":", Command: s.Command})
	}
}
