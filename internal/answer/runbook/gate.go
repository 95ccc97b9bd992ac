package runbook

import (
	"fmt"
	"slices"

	"kafsck/incident"
	"kafsck/internal/answer/starts"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/decision"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/task"
	"kafsck/internal/base/words"
)

// judgement returns all that stands in the way of a start.
func (r *runbook) judgement() *starts.Judgement {
	if r.judged != nil {
		return r.judged
	}
	f := starts.Facts{Case: r.Case, Metadata: &r.Metadata, IsOneDisk: r.isOneDisk(), IsFiltered: r.Unfiltered != "", LacksPartitions: r.LacksPartitions,
		HasUnreadPaths: len(r.UnreadPaths) > 0, IsDenied: r.IsDenied, Dead: r.Dead}
	f.HasUnsaved = r.hasOnlyCopies()
	f.Kept = r.Online.Kept
	f.MovesToOtherDisk = r.Online.MovesToOtherDisk
	if r.Planned != nil {
		f.Plan = starts.NewPlan(r.Planned.Plan, r.inPlace != nil && r.inPlace.Done != nil)
	} else if r.ownRoute() != starts.NoRoute {
		f.TryPlan = r.TryPlan
	}
	r.judged = new(starts.Judge(f))
	return r.judged
}

func (r *runbook) obstacles() starts.Obstacles { return r.judgement().Obstacles }

// take is the gate of every start. It reports whether the disks, as they are, and the steps of a route show that the start of
// some nodes destroys no record that is not saved.
func (r *runbook) take(route starts.Route, nodes ...incident.BrokerRef) bool {
	if r.list.Has(steps.Plan, steps.Repair) || !r.judgement().Allows(route, nodes...) {
		return false
	}
	r.route = route
	return true
}

// addStart adds a start. A stage that calls it while the gate is shut has a bug, which must not become advice.
func (r *runbook) addStart(brokers []incident.BrokerRef, format string, args ...any) *steps.Step {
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

// refuseStart ends the list with the first obstacle that a route leaves, and for which no earlier stage had a step.
func (r *runbook) refuseStart(route starts.Route) (ends bool) {
	left := r.obstacles().For(r.toStart...).After(route)
	switch {
	case r.holdForCluster(), r.correctFinding(decision.Finding, decision.MetadataRefetch):
	case left.Has(decision.Unread, decision.MissingDirectory, decision.Denied):
		r.addUnread()
	case left.Has(decision.Filtered):
		s := r.add(steps.Inspect, "check all partitions", r.toStart, "Only some partitions were judged, so the start is not checked. Get the remaining steps from all of them.")
		s.Command = r.Unfiltered
		s.Continues = true
	case len(left) > 0:
		r.add(steps.Manual, "decide on the start", r.toStart, "These inputs do not prove that a start is safe (%s). Give kafsck all log directories of all nodes.", left[0].Kind)
	}
	return true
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

func (r *runbook) decide(ids []int32, route starts.Route, conditions []decision.Condition) (list []decision.Start) {
	nodes := verdict.BrokerRefs(ids...)
	if len(nodes) == 0 {
		nodes = []incident.BrokerRef{{}}
	}
	for _, node := range nodes {
		list = append(list, r.judgement().Decide(node, route, conditions))
	}
	return list
}
