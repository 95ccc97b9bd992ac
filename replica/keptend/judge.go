package keptend

import (
	"cmp"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/bundle"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
)

// State says whether a kept end is still needed, and why.
type State int

// The states, from the least to the most alarming.
const (
	// Needless: the start has truncated nothing of it, and will truncate no more.
	Needless State = iota
	// Harmless: it can no longer be compared with the log. A stored grade or the elections show that nothing committed
	// was lost, but it may have the last copy of other batches.
	Harmless
	// Truncated: the log has all that is needed to grade what it has truncated. The search for losses decides.
	Truncated
	// Unchanged: nothing shows that the log has followed a leader, so it may still be truncated.
	Unchanged
	// Short: it is below its high watermark; see NeedsWatermark. Only WhyItStays gives this state.
	Short
	// Unflushed: it has lost nothing committed if a leader completed a shutdown that it is known to have begun.
	Unflushed
	// Expired: the log no longer has the records to compare it with, and nothing suggests a loss.
	Expired
	// Unreadable: the comparison failed.
	Unreadable
	// Absent: the node has no such log, and nothing proves that another one has taken over its records.
	Absent
	// NoRemoteEpochs: the log lacked the epochs of its remote part, and has not got them since.
	NoRemoteEpochs
	// Suspect: it cannot be judged, and a truncation or a leader that may have lacked records suggests a loss.
	Suspect
	// Lost: it has truncated records that the search for losses can no longer find.
	Lost
)

// Judge decides on the batches of one end of a file. now is the result of Compare.
func (h History) Judge(file *bundle.Ends, l *bundle.LogEnd, now *bundle.LogNow) State {
	p := h.of(file, l)
	isUntruncated := ForkOf(l, now) == nil && l.Grade == nil && l.Lost == nil
	switch {
	case now != nil && now.Error != "":
		return Unreadable
	case l.NoEpochsBelow != nil && !p.deleted && (now == nil || !now.HasRemoteEpochs):
		return NoRemoteEpochs
	case l.IsUnkept():
		return p.judgeUnkept(l, now)
	case len(l.Segments) == 0:
		return Needless
	case l.Shrunk && isUntruncated: // an earlier run has proved that, and has left these batches as evidence
		return Needless
	case now == nil:
		return p.judgeAbsent(l)
	}
	hadFollowed := l.Shrunk || l.Grade != nil || l.SetAside
	hasFollowed := hadFollowed || now.Grown || now.NewerEpoch || h.HasFollowed(file, l)
	switch {
	case hasFollowed && now.SameLast:
		return Needless
	case l.Lost != nil && l.Lost.Doubted:
		return Suspect
	case hasFollowed && !now.Expired:
		return Truncated
	case IsGraded(l, now):
		return Harmless
	case now.Expired && LossOf(l, now) != nil:
		return Lost
	}
	takeovers, complete := p.takeoversSince()
	mayRepeatEpoch := slices.ContainsFunc(takeovers, func(t takeover) bool { return t.sameEpoch && t.epoch == l.Last.Epoch })
	mayHaveTruncated := p.mayHaveNewLeader() || p.hasOtherLeader(takeovers) || h.AssumesFlush(file, l)
	// A follower truncates, and then fetches from a leader that has compacted the first batches of the new epoch. Its
	// checkpoint has that epoch begin too late, so the old one seems to cover the truncated offsets.
	mayHideFork := now.EpochUnconfirmed && mayHaveTruncated
	isEpochReliable := !mayRepeatEpoch && !mayHideFork
	hasEpoch := isUntruncated && now.SameEpoch && isEpochReliable
	switch {
	case hasFollowed && complete && hasEpoch:
		return Needless
	case hasFollowed && complete && areAfterShutdowns(takeovers):
		return p.judgeByElections(l, now)
	case now.Expired && p.isOnlyReplica(): // it follows no leader, and the verdict judges its crash
		return Expired
	case !isUntruncated || p.hasOtherLeader(takeovers):
		return Suspect
	case now.Expired:
		return Expired
	}
	return Unchanged
}

// judgeUnkept decides on an end for whose batches there was no room or no time. Its entry is the only sign of what a start
// has truncated.
func (p partitionHistory) judgeUnkept(l *bundle.LogEnd, now *bundle.LogNow) State {
	now = cmp.Or(now, new(bundle.LogNow))
	hasMovedOn := l.SetAside || now.Grown || now.NewerEpoch
	hasFollowed := hasMovedOn || p.HasFollowed(p.file, l) || p.hasLeft()
	takeovers, complete := p.takeoversSince()
	switch {
	case hasFollowed && now.SameLast:
		return Needless
	case hasFollowed && p.hasOtherLeader(takeovers):
		return Suspect
	case hasFollowed && complete:
		return Needless
	case ForkOf(l, now) != nil:
		return Suspect
	case now.Expired:
		return Expired
	}
	return Unchanged
}

func (p partitionHistory) judgeAbsent(l *bundle.LogEnd) State {
	takeovers, complete := p.takeoversSince()
	switch {
	case l.Lost != nil:
		return Lost
	case IsGraded(l, nil):
		return Harmless
	case p.hasLeft() && complete && areAfterShutdowns(takeovers):
		return p.judgeByElections(l, nil)
	case p.hasOtherLeader(takeovers):
		return Suspect
	case l.Fork == nil && (l.LastMinute || p.hasLeft()): // a reassignment, and no run while the metadata lasted
		return Expired
	}
	return Absent
}

func areAfterShutdowns(takeovers []takeover) bool {
	return !slices.ContainsFunc(takeovers, func(t takeover) bool { return !t.afterShutdown })
}

// endsBelowMinISR reports whether the last batch of an end was written while only acks=1 producers could write. A clean
// election then loses acknowledged records too.
func (p partitionHistory) endsBelowMinISR(l *bundle.LogEnd) bool {
	topic := p.topics[l.TopicID]
	if topic == nil || committedEnd(l) >= l.Last.End {
		return false
	}
	config := clusterstate.NewTopicConfig(p.state, nil, topic.Name)
	return clusterstate.ShortfallsOf(config, p.changes, p.MinISR).Has(l.Last.Epoch, lists.Last(l.Segments).ModifiedUs/1000)
}

// judgeByElections decides on an end that can no longer be compared, if the metadata show no crash of a later leader and
// no unclean election.
func (p partitionHistory) judgeByElections(l *bundle.LogEnd, now *bundle.LogNow) State {
	fork := ForkOf(l, now)
	switch {
	case fork != nil && *fork < committedEnd(l):
		return Suspect
	case (fork != nil || p.mayHaveNewLeader()) && p.endsBelowMinISR(l):
		return Suspect
	case p.AssumesFlush(p.file, l):
		return Unflushed
	case fork != nil:
		return Harmless
	// A failover truncated the tail, and retention or a reassignment came before any run could see that.
	case committedEnd(l) < l.Last.End && p.mayHaveNewLeader():
		return Harmless
	}
	return Needless
}

// WhyItStays is Judge for a report, which also names the other causes that keep an end for good.
func (h History) WhyItStays(file *bundle.Ends, l *bundle.LogEnd, now *bundle.LogNow) State {
	state := h.Judge(file, l, now)
	switch {
	case state > Truncated:
	case h.NeedsWatermark(file, l, now):
		return Short
	case state != Needless && IsGraded(l, now) && l.Grade.AssumesFlush:
		return Unflushed
	}
	return state
}

// AssumesFlush reports whether another broker has led since an end was kept, after a shutdown that may not have flushed.
func (h History) AssumesFlush(file *bundle.Ends, l *bundle.LogEnd) bool {
	takeovers, _ := h.of(file, l).takeoversSince()
	return slices.ContainsFunc(takeovers, func(t takeover) bool { return t.leader != h.node && t.afterShutdown })
}

// HadTakeover reports whether another broker that may have lacked committed records has led since an end was kept. The
// start of a leader epoch then no longer shows what its leader had when it was elected.
func (h History) HadTakeover(file *bundle.Ends, l *bundle.LogEnd) bool {
	p := h.of(file, l)
	takeovers, _ := p.takeoversSince()
	return p.hasOtherLeader(takeovers)
}

// ShowsEveryLeader reports whether the metadata reach back far enough for HadTakeover to rule one out.
func (h History) ShowsEveryLeader(file *bundle.Ends, l *bundle.LogEnd) bool {
	_, complete := h.of(file, l).takeoversSince()
	return complete
}

func (p partitionHistory) isOnlyReplica() bool {
	return len(p.changes) > 0 && !slices.ContainsFunc(p.changes, func(c kraft.Change) bool { return !slices.Equal(c.Replicas, []int32{p.node}) })
}

// hasOtherLeader leaves out the node itself, which leads with the very log of which the end was kept, and the
// leaders that had begun a shutdown.
func (p partitionHistory) hasOtherLeader(takeovers []takeover) bool {
	return slices.ContainsFunc(takeovers, func(t takeover) bool { return t.leader != p.node && !t.afterShutdown })
}

// LossOf returns what an end in the state Lost has lost.
func LossOf(l *bundle.LogEnd, now *bundle.LogNow) *bundle.LostRange {
	if l.Lost != nil || now == nil {
		return l.Lost
	}
	if now.Fork != nil && l.HighWatermark != nil && *now.Fork < *l.HighWatermark {
		return &bundle.LostRange{From: *now.Fork, To: l.Last.End, Committed: true}
	}
	return nil
}
