package repairs

import (
	"kafsck/incident/model"
	"kafsck/verdict"
)

// PlanForks collects the points at which replicas diverge from their leader. A plan never chooses
// between the two histories by itself, so the text offers a command for each.
type PlanForks struct{ list []verdict.Fork }

// Add adds the lowest fork of each copy of a partition.
func (f *PlanForks) Add(p *model.Partition) { f.list = append(f.list, verdict.Forks(p)...) }
