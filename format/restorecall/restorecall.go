// Package restorecall defines what kafsck-restore answers when kafsck calls it. Both programs are of one build,
// so the format is neither stored nor stable.
package restorecall

import (
	"kafsck/internal/steps"
	"kafsck/internal/task"
)

// Flag is the hidden flag of kafsck-restore that selects an answer in JSON. With it, the end of the standard input
// interrupts the program, so that it does not outlive its caller.
const Flag = "answer"

// The values of Flag.
const (
	WantResult  = "result"
	WantCluster = "cluster"
)

// Cluster is the state of the running cluster.
type Cluster struct {
	ID string
	// Up are the brokers that answer.
	Up []int32
	// Unreachable has the advertised address and the error of each broker that the metadata list, and that does not answer.
	Unreachable map[int32]string
	// These count partitions.
	Leaderless, UnderReplicated int
}

// Result is what a run would have printed.
type Result struct {
	Text  []string
	Steps []Step
}

// Step is a step with its tasks, which the JSON of a step leaves out.
type Step struct {
	steps.Step
	Call         *task.Restore
	InsteadCalls map[int]*task.Restore
}

// NewResult returns the result for a text and its steps.
func NewResult(text []string, list steps.List) Result {
	r := Result{Text: text}
	for _, s := range list {
		x := Step{Step: s, InsteadCalls: map[int]*task.Restore{}}
		x.Call, _ = s.Task.(*task.Restore)
		for i, a := range s.Instead {
			x.InsteadCalls[i], _ = a.Task.(*task.Restore)
		}
		r.Steps = append(r.Steps, x)
	}
	return r
}

// List returns the steps with their tasks.
func (r Result) List() (list steps.List) {
	for _, s := range r.Steps {
		if s.Call != nil {
			s.Task = s.Call
		}
		for i := range s.Instead {
			if call := s.InsteadCalls[i]; call != nil {
				s.Instead[i].Task = call
			}
		}
		list = append(list, s.Step)
	}
	return list
}
