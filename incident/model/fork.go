package model

import (
	"kafsck/epoch"
	"kafsck/replica"
)

// IsCompared reports whether the copy is compared with the others: it is a live replica, or the user has asked for it.
func (c *Copy) IsCompared() bool { return c.State == replica.Live || c.Requested }

// ForkOf says where the leader epochs of two readable copies diverge. The leader must have been determined.
func (p *Partition) ForkOf(a, b *Copy) EpochPair {
	f := epoch.FindFork(p.epochsBeside(a, b), p.epochsBeside(b, a))
	pair := EpochPair{A: a, B: b, Meeting: f.Meeting}
	if f.Truncates {
		pair.Truncates = [2]*Copy{a, b}[f.Follower]
	}
	mayBeCompaction := f.ByCheckpoints && p.Compacted()
	pair.Unproved = f.Parted && (mayBeCompaction || !a.IsRelatedTo(b))
	return pair
}

// epochsBeside returns the epochs of a copy, as they count in a comparison with another.
func (p *Partition) epochsBeside(c, other *Copy) epoch.Log {
	l := c.Log.LeaderEpochs()
	if file := c.Log.Partition.Epochs; file != nil && file.Malformed != nil {
		l.Checkpoint = nil
	}
	leader := p.Ruling.LeaderCopy
	if leader != nil && leader != c {
		// A broker was elected, wrote nothing and was replaced. Nobody truncates to the entry that it still has.
		return l.Written()
	}
	l.Leads = leader == c && p.leaderEndsEpochsOf(other)
	return l
}

// leaderEndsEpochsOf reports whether all epochs of a copy are known to have ended at or before the leader's log end.
// The leader's checkpoint need not show that, because a restart drops the entry of an epoch without batches.
func (p *Partition) leaderEndsEpochsOf(c *Copy) bool {
	r := &p.Ruling
	if _, isInPart := r.LeaderCopy.UncopiedUpTo(); isInPart || len(r.LeaderCopy.Log.Segments) == 0 {
		return false
	}
	switch {
	case !r.Judged || r.LeaderCopy.End != EndFinal:
		return false
	case r.Basis == LeaderByMetadata:
		return p.PendingCrash() == nil && p.Metadata.Last().LeaderEpoch > c.Log.Epochs().Latest()
	}
	return r.Basis == LeaderByFlag
}
