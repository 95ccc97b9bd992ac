package runbook

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/replica/unnamed"
	"kafsck/verdict"
)

// Question is what a verb adds to the state of its inputs.
type Question struct {
	// Verb is "" for the verdict.
	Verb string
	// SavedInPart, Uncollected, Undetermined, Planned and Elections are as in State.
	SavedInPart               bool
	Uncollected, Undetermined []string
	Planned                   *Planned
	Elections                 *Elections
	// Replan is needed for a plan that adopts topics.
	Replan Replan
	// ElectionFlags are those with which the elections were predicted.
	ElectionFlags []string
	// Groups and Prediction are nil unless the verb has examined consumer groups, or has predicted starts.
	Groups     *Groups
	Prediction *Prediction
}

// Groups is what consumer groups need.
type Groups struct {
	// Resets move the groups past a loss, and WaysBack to the records that they may have skipped.
	Resets, WaysBack steps.List
	// IsBlocked is set if a group has a problem that no reset may cure.
	IsBlocked bool
}

// Prediction has the predicted start of each broker.
type Prediction struct {
	Starts  []*model.BrokerStart
	Effects verdict.StartEffects
}

// Answer is the result of a run, which every output only shows.
type Answer struct {
	Case  *verdict.Case
	Steps steps.List
	// StartWarning is the sentence for a verb that shows no steps, or "".
	StartWarning string
	// ClusterOffer says that the cluster can take over the checks of the steps, or is "".
	ClusterOffer string
	// HasRejoined is set if no step is left because the broker's start has truncated nothing.
	HasRejoined bool
	// LeftOnDisk says what a broker that is done still has from its recovery.
	LeftOnDisk []string
}

// NewState puts together the state of one piece of evidence, from the finished verdict on it.
func NewState(c *verdict.Case, commands Commands, m verdict.Metadata, hotCopies []model.HotCopy) State {
	return State{Case: c, Commands: commands, Metadata: m, Wait: c.Advice.Wait.Given(hotCopies, len(m.Controllers) > 0), HotCopies: hotCopies}
}

// With returns a state with what a verb has added.
func With(s State, q Question) State {
	s.IsForReport = q.Verb == "report"
	s.Verb = words.When(!s.IsForReport, q.Verb)
	s.SavedInPart = q.SavedInPart
	s.Uncollected = q.Uncollected
	s.Undetermined = q.Undetermined
	s.Planned = q.Planned
	s.Elections = q.Elections
	if q.Groups != nil {
		s.Resets = q.Groups.Resets
	}
	return s
}

// Decide returns the answer to a verb's question.
func Decide(s State, q Question) *Answer {
	s = With(s, q)
	list := saveOpenSegments(s)
	if list == nil {
		list = withUnreadProcesses(s, stepsFor(s, q))
	}
	a := &Answer{Case: s.Case, Steps: list, StartWarning: StartWarning(s, list), ClusterOffer: OfferCluster(list, s.Commands)}
	a.HasRejoined = len(list) == 0 && HasRejoined(s)
	a.LeftOnDisk = newFacts(s).leftOnDisk()
	hasFolder := s.Folder != nil && s.Case.Closing != nil
	if hasFolder && IsOpen(list) {
		a.Case = verdict.WithOpenSteps(s.Case)
	}
	a.Case = verdict.WithDoubt(a.Case, list.Doubt())
	if word, text := Warning(list); s.Verb == "" && word == doNotStart {
		a.Case = verdict.WithStartWarning(a.Case, verdict.StartWarning{Word: word, Text: text})
	}
	switch {
	case q.Verb != "":
	case ForbidsStart(list):
		a.Case = verdict.WithHeldStart(a.Case)
	case startsAfterUnjudgedElection(s.Case, list):
		a.Case = verdict.WithDoubt(a.Case, "whether a start deletes records: these inputs lack the leader's log")
	}
	return a
}

// LeavesDoubt reports whether a verb that ends with these steps must not exit with 0. A hold without a reason only says that
// the verb has not examined everything.
func LeavesDoubt(list steps.List) bool {
	return (ForbidsStart(list) && list[0].Why != "") || list.Doubt() != ""
}

// startsAfterUnjudgedElection reports whether a broker may be about to start, although only a missing disk shows what an
// unclean election has cost.
func startsAfterUnjudgedElection(c *verdict.Case, list steps.List) bool {
	return c.Seen.Unclean > 0 && list.Has(steps.KeepStopped, steps.Start)
}

func stepsFor(s State, q Question) steps.List {
	switch {
	case len(s.Case.Disks.LostFound) > 0:
		return forUnnamedLogs(s)
	case q.Planned != nil && q.Planned.Plan.Inseparable() != nil:
		return Secured(AfterReinstatePlan(s, q.Replan), s.CommandConfig)
	case q.Groups != nil:
		return Secured(slices.Concat(ForGroups(s, q.Groups.IsBlocked), q.Groups.WaysBack), s.CommandConfig)
	case q.Prediction != nil:
		return AfterPrediction(s, q.Prediction.Starts, q.Prediction.Effects)
	}
	list := Steps(s)
	if q.Elections != nil && q.Elections.Needed() && list.Next() < 0 {
		return append(list, ToElections(&s.Commands, q.ElectionFlags...))
	}
	return list
}

// CompleteContinuation stores in the plan of a state what the steps after it have to know.
func CompleteContinuation(s State) {
	p := s.Planned
	c := p.Plan.Continuation
	if c == nil {
		return
	}
	c.Needless = p.Needless
	c.Diverged = len(p.Forks) > 0
	if p.Plan.Inseparable() == nil {
		c.Running = LeftRunning(s)
	}
}

// forUnnamedLogs returns the steps of a merge whose shards have seen logs in lost+found.
func forUnnamedLogs(s State) steps.List {
	r := newRunbook(s)
	r.toStart = r.Nodes.Stopped()
	r.list = steps.List{Repeat(words.Few(s.Case.Disks.LostFound, examples)+" has logs of Kafka, which only one run on all partitions can put back. Run this without --shard.", r.Again(""))}
	return r.withDecisions(slices.Concat(r.keepStopped(true), r.list))
}

// TrialPlan makes the plan that Decide would ask Commands.TryPlan for, for a caller that must not read logs at that time.
// It returns nil if none is needed.
func TrialPlan(s State) (p *plan.Plan) {
	try := s.TryPlan
	if try == nil {
		return nil
	}
	s.TryPlan = func(partitions []string) *plan.Plan {
		p = try(partitions)
		return p
	}
	newFacts(s).judgement()
	return p
}

// KeptStopped returns the nodes that must not be started yet: those that have to stay stopped, and those whose start follows
// other steps. c names the nodes that have no id.
func KeptStopped(list steps.List, c *verdict.Case) []model.BrokerRef {
	var nodes []model.BrokerRef
	for _, d := range list.Decisions() {
		waits := d.Answer == decision.StayStopped
		switch {
		case d.Node == nil && waits:
			nodes = verdict.Union(nodes, lists.Without(c.Restart.Stopped, func(b model.BrokerRef) bool { return b.Known })...)
		case d.Node != nil && (waits || slices.Contains(list.Brokers(steps.KeepStopped), *d.Node)):
			nodes = verdict.Union(nodes, verdict.BrokerRefs(*d.Node)...)
		}
	}
	return nodes
}

// LostFolders returns the lost+found folders that the steps for a state look into.
func LostFolders(s State) []unnamed.Folder { return newFacts(s).lostFound() }
