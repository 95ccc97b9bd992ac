package inspect

import (
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// reportFailedPartitions adds a finding for each replica that Kafka has given up, and returns the brokers on which that is a move
// between disks. A server log may be older than the disks, so those can show that the failure is over.
func reportFailedPartitions(inc *model.Inputs, p *model.Partition) (stuckMoves []string) {
	if p.Ruling.Removed || p.Metadata.Foreign {
		return nil
	}
	for x := range lists.Pointers(inc.Lines.FailedPartitions[model.ClusterPartition{Cluster: p.Cluster, Name: p.Name}]) {
		live, future := copyOn(p, x.Writer, replica.Live), copyOn(p, x.Writer, replica.Future)
		at := subjectOf(p, x.Writer).At("")
		if live != nil {
			at.File = live.Dir
		}
		switch {
		case isUnassigned(p, x.Writer):
		case x.IsMove && !hasMoved(p, live, future):
			stuckMoves = append(stuckMoves, x.Writer)
			p.Findings = append(p.Findings, x.Finding(at))
		case !x.IsMove && !hasCaughtUp(p, x, live):
			p.Findings = append(p.Findings, x.Finding(at))
		}
	}
	return stuckMoves
}

// copyOn returns the readable copy of a broker that has a state, or nil.
func copyOn(p *model.Partition, broker string, state replica.State) *model.Copy {
	c, _ := lists.Find(p.Copies, func(c *model.Copy) bool {
		isOwn := c.Broker.Name == broker && !c.IsEarlier
		return isOwn && c.State == state && c.Readable()
	})
	return c
}

// isAmong reports whether the broker with a name has one of some ids.
func isAmong(broker string, ids []int32) bool {
	return slices.ContainsFunc(ids, func(id int32) bool { return model.NodeRef(id).Name == broker })
}

func isUnassigned(p *model.Partition, broker string) bool {
	last := p.Metadata.Last()
	isKnown := last != nil && !p.Stale && broker != ""
	return isKnown && !isAmong(broker, last.Replicas)
}

// hasMoved reports whether the disks show that a move has ended, or has copied everything. Either copy may be nil.
func hasMoved(p *model.Partition, live, future *model.Copy) bool {
	switch {
	case live == nil:
		return false
	case future == nil:
		return len(OtherDisks(p.Cluster, live.Log.Partition.LogDir.Broker)) == 0
	}
	return future.Log.LogEndOffset >= live.Log.LogEndOffset
}

// hasCaughtUp reports whether a follower leads now, has all of its leader's log, or is in sync beyond the place of the error.
// own is nil if its disk is not among the inputs.
func hasCaughtUp(p *model.Partition, x *check.FailedPartition, own *model.Copy) bool {
	r := &p.Ruling
	isKnown := r.Leader != nil && !r.Guess
	hasOtherLeader := own != nil && own != r.LeaderCopy && r.LeaderCopy.Readable()
	switch {
	case isKnown && r.Leader.Name == x.Writer:
		return true
	case own != nil && p.Asked != nil && p.Asked.Outcome.HasLeader():
		return p.Asked.End >= p.Asked.State.Log.End || (p.Asked.IsSynced() && p.Asked.End > x.Offset)
	case hasOtherLeader && own.Log.LogEndOffset >= r.LeaderCopy.Log.LogEndOffset:
		return true
	}
	// The leader takes a follower out of the ISR only after replica.lag.time.max.ms.
	hasMovedOn := own == nil || own.Log.LogEndOffset > x.Offset
	return isKnown && isAmong(x.Writer, r.Eligible) && hasMovedOn
}
