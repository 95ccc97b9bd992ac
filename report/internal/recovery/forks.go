package recovery

import (
	"kafsck/incident"
	"kafsck/internal/answer/verdict"
)

// PlanForks collects the points at which replicas diverge from their leader. A plan never chooses
// between the two histories by itself, so the text offers a command for each.
type PlanForks struct{ list []verdict.Fork }

// Add takes in the forks of one partition, of each copy the lowest.
func (f *PlanForks) Add(p *incident.Partition) { f.list = append(f.list, verdict.Forks(p)...) }
