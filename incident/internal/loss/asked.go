package loss

import (
	"fmt"
	"slices"

	"kafsck/commitment"
	"kafsck/epoch"
	"kafsck/incident/internal/model"
	"kafsck/internal/base/lists"
	"kafsck/logdir"
)

// BeyondLeader grades what a stopped replica has, or has had, and the running leader of Partition.Asked lacks. shared is the
// replica as its start leaves it, and history has the leader's epochs.
func (j *Finder) BeyondLeader(own, shared *model.Copy, history epoch.Cache) (losses []model.Loss, err error) {
	a := j.p.Asked
	if a.From < a.End {
		if losses, _, err = j.Under(shared); err != nil {
			return nil, err
		}
	}
	losses = lists.Filter(losses, func(l model.Loss) bool { return *l.From >= a.From && slices.Contains(l.Copies, own.Ref()) })
	losses = append(losses, j.belowOwnWatermark(own)...)
	// A leader that has fetched a compacted log lacks the entries of the epochs that the cleaner had emptied.
	theirs := history.EpochFor(a.From)
	mayBeCompaction := j.p.Compacted() && 0 <= theirs && theirs < a.Epoch
	for l := range lists.Pointers(losses) {
		l.MayHaveMore = nil
		if l.Election == nil {
			l.Cause = j.causeBesideLeader(own, l, history)
		}
		if mayBeCompaction && l.Committed == commitment.Yes {
			l.Committed = commitment.Unknown
			l.Evidence = nil
		}
	}
	if len(losses) > 0 && a.MayForkEarlier {
		losses[0].Uncounted = fmt.Sprintf("the leader's epochs begin at offset %d, so the logs may diverge earlier", a.From)
	}
	return losses, nil
}

// belowOwnWatermark returns the committed offsets after the end of a short replica, if the leader lacks them too.
func (j *Finder) belowOwnWatermark(own *model.Copy) []model.Loss {
	a := j.p.Asked
	from := max(a.End, a.State.Log.End)
	if a.Outcome == model.AskedTruncates {
		from = a.End
	}
	mark := own.Log.HighWatermark
	if mark == nil || *mark <= from || own.Log.HighWatermarkFile == nil {
		return nil
	}
	return []model.Loss{trace(from, *mark, model.CauseUnknown, commitment.Evidence{Kind: commitment.HighWatermarkKind, Says: commitment.Yes,
		Source: own.Log.HighWatermarkFile.Path, Claim: fmt.Sprintf("broker %s had the high watermark %d", own.Broker.Name, *mark)})}
}

func (j *Finder) causeBesideLeader(own *model.Copy, l *model.Loss, history epoch.Cache) string {
	switch {
	case history.Latest() <= own.Log.Lineage.Latest():
		return model.CauseLeaderBehind
	case l.Committed == commitment.Yes && model.StandingOf(j.p.Changes, own.Broker) == model.LastInSync:
		return model.CauseUnclean
	}
	return model.CauseUnknown
}

// IsOrdinaryTail reports whether nothing speaks against a clean election, after which the former leader truncates what it had not
// committed. Its own metadata end before that election, so only those after its start can prove it.
func (j *Finder) IsOrdinaryTail(own *model.Copy, losses []model.Loss) bool {
	a := j.p.Asked
	hadPeer := model.StandingOf(j.p.Changes, own.Broker) <= model.HasInSyncPeer
	isBelowWatermark := own.Log.HighWatermark != nil && *own.Log.HighWatermark > a.From
	isSuspect := func(l model.Loss) bool {
		isAcknowledged := l.Acknowledged != commitment.AckedUnknown && l.Counts()
		hasOtherCause := l.Cause != model.CauseUnknown && l.Cause != model.CauseNotReplicated
		return l.Committed == commitment.Yes || hasOtherCause || isAcknowledged
	}
	return hadPeer && !isBelowWatermark && !a.MayForkEarlier && !model.UncleanAfter(j.p, a.Epoch) && !slices.ContainsFunc(losses, isSuspect)
}

// MayBeFailover reports whether a start has truncated only what every failover may: records above the high watermark. With
// ZooKeeper, no metadata on the broker show that the election was clean.
func (j *Finder) MayBeFailover(own *model.Copy, truncated []model.Loss) bool {
	lacksWatermark := slices.ContainsFunc(own.Log.Partition.Prestart, func(end *logdir.Partition) bool { return end.Origin.HighWatermark == nil })
	isProved := func(l model.Loss) bool { return l.Committed == commitment.Yes || model.IsOnlyAcknowledged(&l) }
	return j.p.Cluster.State == nil && !lacksWatermark && !slices.ContainsFunc(truncated, isProved)
}
