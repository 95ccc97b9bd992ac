package shard

import (
	"slices"

	"kafsck/internal/lists"
	"kafsck/repair/plan"
)

// trial is what the decision on a start reads of the plan that a shard has tried for its own logs.
type trial struct {
	// Tried are the partitions of the plan, and Repaired has the partition of each action.
	Tried, Repaired []string
	Left            []leftFinding
}

type leftFinding struct {
	Code, Partition, Next string
	Broker                *int32
}

func saveTrial(partitions []string, p *plan.Plan) *trial {
	if p == nil {
		return nil
	}
	t := &trial{Tried: partitions}
	for _, a := range p.Actions {
		t.Repaired = append(t.Repaired, a.Partition)
	}
	t.Repaired = lists.Distinct(t.Repaired)
	for _, l := range p.Left {
		x := leftFinding{Code: l.Code, Partition: l.Partition, Next: l.Next}
		if l.Root != nil {
			x.Broker = p.Roots[*l.Root].Broker
		}
		t.Left = append(t.Left, x)
	}
	return t
}

// joinTrials returns one plan for the trials of all shards, or nil unless they have covered some partitions.
func joinTrials(trials []*trial, partitions []string) *plan.Plan {
	p := new(plan.Plan)
	wasTried := map[string]bool{}
	for _, t := range trials {
		for _, name := range t.Tried {
			wasTried[name] = true
		}
		for _, name := range t.Repaired {
			p.Actions = append(p.Actions, plan.Action{Partition: name})
		}
		for _, l := range t.Left {
			p.Left = append(p.Left, plan.Left{Code: l.Code, Partition: l.Partition, Next: l.Next, Root: new(len(p.Roots))})
			p.Roots = append(p.Roots, plan.Root{Broker: l.Broker})
		}
	}
	if slices.ContainsFunc(partitions, func(name string) bool { return !wasTried[name] }) {
		return nil
	}
	return p
}
