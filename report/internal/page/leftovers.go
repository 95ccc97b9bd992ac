package page

import (
	"kafsck/incident"
	"kafsck/internal/base/visible"
	"kafsck/logdir"
)

// uncomparedDirs returns the directories of a partition's only replica and of a leftover with records, or nil.
func uncomparedDirs(p *incident.Partition) []string {
	live := p.ReadableLive()
	if len(live) != 1 || live[0].Log.FromBundle() {
		return nil
	}
	for _, c := range p.Copies {
		hasRecords := c.Log != nil && c.Log.Batches > 0 && !c.Log.FromBundle()
		isUncompared := !c.IsCompared() && !c.State.IsSetAside()
		if hasRecords && isUncompared && c.Log.Partition.State != logdir.Live {
			return []string{live[0].Dir, c.Dir}
		}
	}
	return nil
}

// LeftoverHint says how a verb compares a directory that it has left out because Kafka does not serve it.
func LeftoverHint(s *Scope, verb string, typed func(path string) string) []string {
	if s.Uncompared == nil {
		return nil
	}
	return WithCommand("A directory that Kafka does not serve may have lost records. To compare it with the replica, name both folders:",
		visible.Command("kafsck", verb, typed(s.Uncompared[0]), typed(s.Uncompared[1])))
}
