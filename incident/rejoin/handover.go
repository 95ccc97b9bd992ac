package rejoin

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
)

// hasHandedOver reports whether a replica has shut down cleanly, and only clean elections have dropped its last records.
func hasHandedOver(p *model.Partition, c *model.Copy) bool {
	leader := p.Ruling.LeaderCopy
	isServed := leader.Readable() && !p.Ruling.Guess && model.IsInService(p.Cluster, leader.Broker.ID)
	isIntact := c.Log.Partition.LogDir.CleanShutdown && c.AtStart == model.FindsIntact
	if !isServed || !isIntact || len(p.Losses) == 0 {
		return false
	}
	epoch := c.Log.Epochs().Latest()
	hadUnclean := slices.ContainsFunc(p.Changes, func(x kraft.Change) bool { return x.Unclean && x.LeaderEpoch > epoch })
	hadCrash := slices.ContainsFunc(p.Crashes, func(x model.Crash) bool { return x.Pending || x.LeaderEpoch > epoch })
	isTail := func(l model.Loss) bool {
		isByElection := slices.ContainsFunc(l.Evidence, func(e commitment.Evidence) bool { return e.Kind == commitment.CleanElectionKind })
		return isByElection && slices.Contains(l.Copies, c.Ref()) && slices.Equal(l.Epochs, []int32{epoch})
	}
	hadFault := hadUnclean || hadCrash || model.AnyCounts(p.Losses)
	return !hadFault && slices.ContainsFunc(p.Losses, isTail)
}
