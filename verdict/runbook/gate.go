package runbook

import (
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/verdict/starts"
)

// take is the gate of every start. It reports whether the disks, as they are, and the steps of a route show that the start of
// some nodes destroys no record that is not saved.
func (r *runbook) take(route starts.Route, nodes ...model.BrokerRef) bool {
	awaitsResult := r.list.Has(steps.Plan, steps.Repair) || (route == starts.AllDisks && r.waitsForEvidence())
	if awaitsResult || len(r.unremoved) > 0 || !r.judgement().Allows(route, nodes...) {
		return false
	}
	r.route = route
	return true
}

// addStart adds a start. A stage that calls it while the gate is shut has a bug, which must not become advice.
func (r *runbook) addStart(brokers []model.BrokerRef, format string, args ...any) *steps.Step {
	if r.route == starts.NoRoute {
		panic("runbook: a start that nothing has checked")
	}
	title := "start " + words.If(len(brokers) == 0, "the broker", r.nodes(brokers))
	if r.Metadata.Journal {
		title = "start Graylog"
	}
	s := appendStep(&r.list, steps.Start, title, brokers, fmt.Sprintf(format, args...))
	s.Task = &task.AwaitStart{Until: task.InSync}
	return s
}

// findUnremoved returns the obstacles to a cluster's starts that no step of its finished list removes. The gate opens before
// those steps exist, so only this shows that they do.
func (r *runbook) findUnremoved(list steps.List) starts.Obstacles {
	due := steps.List(lists.Without(list, func(s steps.Step) bool { return s.IsLater }))
	first := slices.IndexFunc(due, func(s steps.Step) bool { return s.Kind == steps.Start })
	if first < 0 || !r.route.IsOfCluster() {
		return nil
	}
	taken := starts.Steps{
		Keeps:     due[:first].Has(steps.Keep) || r.needsNoFolder(),
		Exports:   due[:first].Has(steps.Save) || r.exportsLater,
		Formatted: due.Brokers(steps.Format),
		Started:   due.Brokers(steps.Start),
	}
	return r.judgement().Unremoved(r.route, taken, r.toStart...)
}

// withDecisions puts the decision on each node into the step that starts it or, if there is none, keeps it stopped.
func (r *runbook) withDecisions(list steps.List) steps.List {
	var conditions []decision.Condition
	var started []int32
	for s := range lists.Pointers(list) {
		isAction := s.Kind != steps.KeepStopped && !s.Optional && !s.IsPremise
		isListed := slices.ContainsFunc(conditions, func(c decision.Condition) bool { return c.Kind == decision.StepsTaken })
		if s.Kind == steps.Start && !s.IsLater {
			s.Decisions = r.decide(s.Brokers, r.route, slices.Clone(conditions))
			started = append(started, s.Brokers...)
		}
		if s.Condition != nil {
			conditions = append(conditions, *s.Condition)
		} else if isAction && !isListed {
			conditions = append(conditions, decision.Condition{Kind: decision.StepsTaken})
		}
	}
	for s := range lists.Pointers(list) {
		waiting := lists.Without(s.Brokers, func(id int32) bool { return slices.Contains(started, id) })
		if s.Kind == steps.KeepStopped && (len(waiting) > 0 || len(s.Brokers)+len(started) == 0) {
			s.Decisions = r.decide(waiting, starts.NoRoute, nil)
		}
	}
	return list
}
