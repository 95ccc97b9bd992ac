package runbook

import (
	"cmp"
	"slices"
	"strings"

	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/base/steps"
	"kafsck/repair"
)

// Secured adds the file of --command-config to the commands that connect to the cluster. Without that flag, the first
// such step names it.
func Secured(list steps.List, file string) steps.List {
	takesFile := func(s steps.Step) bool { return strings.Contains(s.Command, kafkacmd.Connection) && !s.OnBroker }
	if at := slices.IndexFunc(list, takesFile); at >= 0 && file == "" {
		list[at].GoOn(kafkacmd.Hint)
	}
	return withFile(list, file)
}

func withFile(list steps.List, file string) steps.List {
	for i := range list {
		s := &list[i]
		s.Command = kafkacmd.Secured(s.Command, file)
		for k, a := range s.Instead {
			s.Instead[k].Command = kafkacmd.Secured(a.Command, file)
		}
	}
	return list
}

// securedFor is withFile for the steps after a plan. Without a file, it takes the one that the plan was made with.
func securedFor(p *repair.Plan, list steps.List, file string) steps.List {
	if c := p.Continuation; c != nil {
		file = cmp.Or(file, c.CommandConfig)
	}
	return withFile(list, file)
}
