package recordlist

import (
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/tui/batches"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// partitionKeys lead to the records of the topic's other partitions, if it has any.
func (s *listScreen) partitionKeys() []ui.Binding {
	if len(s.siblings) < 2 {
		return nil
	}
	at := slices.Index(s.siblings, s.scope.Partition)
	return ui.Pair(
		ui.Key("}", "next partition", "to the next partition", func(ctl ui.Control) { s.toSibling(at, 1, ctl) }),
		ui.Key("{", "", "to the previous partition", func(ctl ui.Control) { s.toSibling(at, -1, ctl) }),
	)
}

// partitionText says that the list has only one of the topic's partitions, or returns "".
func (s *listScreen) partitionText() string {
	if len(s.siblings) < 2 {
		return ""
	}
	return fmt.Sprintf("; partition %d of %d (} next)", slices.Index(s.siblings, s.scope.Partition)+1, len(s.siblings))
}

// toSibling shows the leader's records of the partition beside the one at a position. It passes over those without a log.
func (s *listScreen) toSibling(at, step int, ctl ui.Control) {
	at += step
	if at < 0 || at >= len(s.siblings) {
		ctl.Notify("no further partition of this topic in this direction")
		return
	}
	subject := &state.Subject{Session: s.session, Index: s.siblings[at]}
	ctl.Run(subject.Load(func(p *model.Partition) ui.Task {
		c := state.ShownCopy(p)
		if !c.Readable() || len(c.Log.Segments) == 0 {
			s.toSibling(at, step, ctl)
			ctl.Warn("%s has no log that can be read", p.Name)
			return nil
		}
		ctl.Restart()
		*s = *newReplica(s.session, batches.RecordsAt(batches.LogOf(p, c), -1))
		ctl.Run(s.Start())
		return nil
	}))
}
