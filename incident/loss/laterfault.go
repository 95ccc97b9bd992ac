package loss

import (
	"math"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// tracesOf returns the traces that give offsets of the same fault as one without an end. A trace that begins further on
// needs evidence for that, because all offsets up to it are then counted as lost.
func (a *account) tracesOf(open *model.Loss) (same []*model.Loss) {
	var candidates []*model.Loss
	for t := range lists.Pointers(a.traces) {
		isBelow := open.From != nil && *t.To <= *open.From
		isOther := isInLeadingHistory(t) || !a.sameHistory(t, open) || a.isOfLaterFault(t, open)
		if !isBelow && !isOther {
			candidates = append(candidates, t)
		}
	}
	if open.From == nil {
		return candidates
	}
	lists.SortStableBy(candidates, func(t *model.Loss) int64 { return *t.From })
	end := *open.From
	for _, t := range candidates {
		isTied := open.Counts() && (sameElection(t.Election, open.Election) || a.canReach(open, *t.From))
		if *t.From <= end || isTied {
			same = append(same, t)
			end = max(end, *t.To)
		}
	}
	return same
}

// canReach reports whether only the election of a trace without an end can have removed a record at an offset: no
// later leader began at or below it.
func (a *account) canReach(open *model.Loss, offset int64) bool {
	if open.Election == nil || a.leader == nil {
		return false
	}
	next, found := model.StartAtOrAfter(a.leader, epochAfter(a.leader, open.Election.Epoch-1)+1)
	return !found || offset < next || a.leader.Log.LatestEpoch() < open.Election.Epoch
}

// isOfLaterFault reports whether a trace without epochs belongs to a fault after the election that left the trace open.
// Joining the two would count every offset between them as lost, although the replicas have those records.
func (a *account) isOfLaterFault(t, open *model.Loss) bool {
	if len(t.Epochs) > 0 || open.Election == nil || a.leader == nil {
		return false
	}
	epoch := open.Election.Epoch
	followsCut := *t.From >= a.firstCutAfter(epoch)
	if slices.ContainsFunc(t.Evidence, isCheckpoint) {
		return followsCut || a.leader.Log.MaxTimestamp > open.Election.TimeMs+a.p.Cluster.Timing.CheckpointAgeMs() || a.isShortSince(open.Election)
	}
	return followsCut && (open.From == nil || *t.From > *open.From)
}

// isShortSince reports whether a log ends below a high watermark that is from after an election. The new leader wrote, and
// then a power cut took those records from every replica, unseen by the controller.
func (a *account) isShortSince(elected *model.Election) bool {
	return slices.ContainsFunc(a.p.ReadableLive(), func(c *model.Copy) bool {
		s := shortNow(a.p, c)
		if s == nil || s.latestEpoch < elected.Epoch {
			return false
		}
		wasInSync := s.Dated && s.WrittenMs > elected.TimeMs && !s.precedesReturn(a.p)
		return c.Broker.Is(elected.Leader) || wasInSync
	})
}

func isCheckpoint(e commitment.Evidence) bool {
	return slices.Contains([]commitment.Kind{commitment.HighWatermarkKind, commitment.RecoveryPointKind, commitment.EpochStartKind, commitment.SegmentFileKind}, e.Kind)
}

// firstCutAfter returns the lowest offset at which a crash or an unclean election has ended the log since an epoch began.
func (a *account) firstCutAfter(epoch int32) int64 {
	cut := int64(math.MaxInt64)
	for _, c := range a.p.Crashes {
		switch {
		case c.Pending, c.InPlace && c.LeaderEpoch >= epoch:
			// Damage or new records can hide where the log ended, so it may have been anywhere in its last epoch.
			cut = min(cut, model.StartOrLogEnd(a.leader, max(epoch, c.LeaderEpoch)))
		case c.LeaderEpoch > epoch:
			cut = min(cut, model.StartOrLogEnd(a.leader, c.LeaderEpoch))
		}
	}
	for _, c := range a.p.Changes {
		if c.Unclean && c.LeaderEpoch > epoch {
			cut = min(cut, model.StartOrLogEnd(a.leader, c.LeaderEpoch))
		}
	}
	return cut
}
