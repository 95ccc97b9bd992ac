package starts

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
)

// Judgement is what stands in the way of a start in one run. The zero value has no obstacle.
type Judgement struct {
	Obstacles Obstacles
	facts     Facts
	// isOfEmptyDisk is set by JudgeEmptyDisk.
	isOfEmptyDisk bool
}

// Judge finds all obstacles to the start of any node.
func Judge(f Facts) Judgement {
	inLogs := f.inLogs()
	// Only a plan shows whether a repair can do anything, and asking for one that cannot would never end.
	if awaited := inLogs.Logs(decision.Repair); len(awaited) > 0 && f.Plan == nil && f.TryPlan != nil {
		if p := f.TryPlan(Names(awaited)); p != nil {
			tried := f
			tried.Plan = NewPlan(p, false)
			inLogs = tried.judgeAgain(inLogs)
		}
	}
	j := Judgement{Obstacles: slices.Concat(f.inInputs(), f.ofNodes(), inLogs, f.inCluster()), facts: f}
	j.Obstacles = append(j.Obstacles, j.inAnswer()...)
	return j
}

// judgeAgain replaces the repairs among some obstacles by what the plan shows.
func (f Facts) judgeAgain(old Obstacles) (l Obstacles) {
	for _, o := range old {
		if o.Kind == decision.Repair {
			o = f.ofLog(o.Log)
		}
		if o.Kind != "" {
			l = append(l, o)
		}
	}
	return l
}

// Allows reports whether the steps of a route remove every obstacle to the start of some nodes.
func (j *Judgement) Allows(route Route, nodes ...model.BrokerRef) bool {
	return route != NoRoute && len(j.Left(route, nodes...)) == 0
}

// Decide returns the decision on a node. route is NoRoute if its start has to wait for newer evidence, and conditions are those
// that the steps of the route have before the start.
func (j *Judgement) Decide(node model.BrokerRef, route Route, conditions []decision.Condition) decision.Start {
	d := decision.Start{Answer: decision.MayStart, Reasons: []decision.Reason{}, Conditions: []decision.Condition{}}
	if node.Known {
		d.Node = &node.ID
	}
	switch {
	case !j.Allows(route, node):
		d.Answer = decision.StayStopped
		d.Reasons = j.reasons(node)
	case len(conditions) > 0:
		d.Answer = decision.OnConditions
		d.Conditions = conditions
	}
	return d
}

// Against returns the obstacles that are the reasons of the decision on some nodes. On one disk, those that its conditions would
// remove are no reason.
func (j *Judgement) Against(nodes ...model.BrokerRef) Obstacles {
	own := j.Obstacles.For(nodes...)
	if left := own.After(OneDisk); j.facts.IsOneDisk && len(left) > 0 {
		return left
	}
	return own
}

// Weightiest returns those of Against that the other disks have not shown to be harmless. If none is left, it returns the loss
// and the divergence, which the earlier steps are for.
func (j *Judgement) Weightiest(nodes ...model.BrokerRef) Obstacles {
	own := j.Against(nodes...)
	if j.facts.Case.LacksReplicas() {
		return own
	}
	if standing := j.standing(AllDisks, nodes); len(standing) > 0 {
		return standing
	}
	return own.Of(decision.Loss, decision.Divergence, decision.Undetermined, decision.Refetch, decision.Repair)
}

// reasons sums up the obstacles of a node.
func (j *Judgement) reasons(node model.BrokerRef) (list []decision.Reason) {
	own := j.Against(node)
	type key struct {
		kind decision.Obstacle
		code string
	}
	var groups lists.Groups[key, Obstacle]
	for _, o := range own {
		k := key{kind: o.Kind}
		if o.Finding != nil {
			k.code = string(o.Finding.Code)
		}
		groups.Add(k, o)
	}
	for k, obstacles := range groups.All {
		list = append(list, decision.Reason{Kind: k.kind, Code: k.code, Partitions: Names(Obstacles(obstacles).Logs(k.kind))})
	}
	if len(list) == 0 {
		return []decision.Reason{{Kind: decision.EarlierStep}}
	}
	return list
}
