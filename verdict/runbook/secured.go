package runbook

import (
	"cmp"
	"slices"
	"strings"

	"kafsck/broker/kafkacmd"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/plan"
)

// Secured adds the file of --command-config to the commands that connect to the cluster. The first such step
// explains its placeholder, and names that flag if it was not given.
func Secured(list steps.List, file string) steps.List {
	takesFile := func(s steps.Step) bool { return strings.Contains(s.Command, kafkacmd.Connection) && !s.OnBroker }
	if at := slices.IndexFunc(list, takesFile); at >= 0 {
		list[at].GoOn(words.If(file == "", kafkacmd.Hint, kafkacmd.HostHint))
	}
	return withFile(list, file)
}

// secured is Secured with the address of this run, if it has one.
func (c *Commands) secured(list steps.List) steps.List {
	if c.Online.Address == "" {
		return Secured(list, c.CommandConfig)
	}
	address := strings.NewReplacer(" "+kafkacmd.Broker, " "+visible.Word(c.Online.Address))
	for s := range lists.Pointers(withFile(list, c.CommandConfig)) {
		s.Command = address.Replace(s.Command)
		for a := range lists.Pointers(s.Instead) {
			a.Command = address.Replace(a.Command)
		}
	}
	return list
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
func securedFor(p *plan.Plan, list steps.List, file string) steps.List {
	if c := p.Continuation; c != nil {
		file = cmp.Or(file, c.CommandConfig)
	}
	return withFile(list, file)
}
