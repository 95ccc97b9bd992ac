package runbook

import (
	"kafsck/internal/answer/starts"
	"kafsck/internal/answer/verdict"
)

// facts answers what a state alone shows. Its methods change nothing, and cannot see the steps so far, so their results do not
// depend on the order of the stages. Those that only word a step stand beside that step.
type facts struct {
	State
	restart *verdict.Restart
	// inPlace is nil unless kafsck repair PATH asks.
	inPlace *InPlace
	// judged is nil until judgement is first called.
	judged *starts.Judgement
}

func newFacts(s State) *facts {
	if s.Folder == nil {
		s.Folder = folderInMemory(&s.Commands)
	}
	s.Nodes = s.Nodes.WithStopped(s.Case.Restart.Stopped)
	return &facts{State: s, restart: &s.Case.Restart}
}
