package model

import "kafsck/replica/visibility"

// Served returns the logs from which the partition's consumers read.
func (p *Partition) Served() visibility.Served {
	s := visibility.Served{Replicas: Logs(p.ReadableLive())}
	deciding := p.ReadableLive()
	if leader := p.Ruling.LeaderCopy; p.Ruling.Judged && leader.Readable() {
		s.Leader = leader.Log
		s.LeaderMayGrow = leader.End != EndFinal
		deciding = []*Copy{leader}
	}
	for _, c := range deciding { // A follower learns the log start from its leader, so the highest one is the newest.
		x := c.Extent()
		s.Start = max(s.Start, x.Loaded, x.HiddenBelow())
		s.InDoubtBelow = max(s.InDoubtBelow, x.InDoubtBelow())
	}
	return s
}
