package runbook

import "kafsck/internal/steps"

// hasOnlyNamedFiles reports whether the inputs are faulty segments that lie in a log directory, which can tell more.
func (r *facts) hasOnlyNamedFiles() bool {
	isRepairing := r.Verb == "repair" || len(r.plans()) > 0 || r.Planned != nil
	hasFault := r.needsPlan() || r.restart.UnrepairedCount > 0
	return r.Metadata.NamedIn != "" && hasFault && !isRepairing && len(r.Unfinished) == 0
}

func (r *runbook) leadToLogDirectory() steps.List {
	s := r.add(steps.AddInput, "check the log directory", nil,
		"Check the log directory. A segment alone does not show whether other replicas have these records, or whether its broker may start.")
	s.Command = OnPaths(r.Metadata.NamedIn)("")
	s.Continues = true
	return r.list
}
