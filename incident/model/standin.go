package model

import "slices"

// HasAllReplicas reports whether no replica of the partition is missing from the inputs, and each could be read.
func (p *Partition) HasAllReplicas() bool {
	last := p.Metadata.Last()
	return last != nil && !slices.ContainsFunc(last.Replicas, p.Cluster.IsAbsent) && len(p.ReadableLive()) == len(p.Live())
}

// StandIn returns the log by which a partition is judged while it has no leader: the most recent one of all its replicas.
// What no replica has is lost whoever is elected. It is nil if there is a leader, or if a replica was not read.
func (p *Partition) StandIn() *Copy {
	live := p.ReadableLive()
	awaitsLeader := p.Ruling.Judged && p.Ruling.Leader == nil && !p.Ruling.Removed
	if !awaitsLeader || len(live) == 0 || !p.HasAllReplicas() {
		return nil
	}
	return MostRecent(live)
}
