package keptend

import (
	"slices"

	"kafsck/internal/files/bundle"
)

// State says whether a kept end is still needed, and why.
type State int

// The states, from the least to the most alarming.
const (
	// Needless: the start has truncated nothing of it that may be committed, and will truncate no more.
	Needless State = iota
	// Truncated: the log has all that is needed to grade what it has truncated. The search for losses decides.
	Truncated
	// Unchanged: nothing shows that the log has followed a leader, so it may still be truncated.
	Unchanged
	// Expired: the log no longer has the records to compare it with, and nothing suggests a loss.
	Expired
	// Unreadable: the comparison failed.
	Unreadable
	// Absent: the node has no such log, and nothing proves that another one has taken over its records.
	Absent
	// Suspect: it cannot be judged, and a truncation or a leader that may have lacked records suggests a loss.
	Suspect
	// Lost: it has truncated records that the search for losses can no longer find.
	Lost
)

// Judge decides on one end of a file. now is the result of Compare.
func (h History) Judge(file *bundle.Ends, l *bundle.LogEnd, now *bundle.LogNow) State {
	p := h.of(file, l)
	switch {
	case len(l.Segments) == 0:
		return Needless
	case now == nil:
		return p.judgeAbsent(l)
	case now.Error != "":
		return Unreadable
	}
	hasFollowed := now.Grown || now.NewerEpoch || h.HasFollowed(file, l)
	switch {
	case hasFollowed && now.SameLast:
		return Needless
	case l.Lost != nil && l.Lost.Doubted:
		return Suspect
	case hasFollowed && !now.Expired:
		return Truncated
	case now.Expired && LossOf(l, now) != nil:
		return Lost
	}
	takeovers, complete := p.takeoversSince()
	mayRepeatEpoch := slices.ContainsFunc(takeovers, func(t takeover) bool { return t.sameEpoch && t.epoch == l.Last.Epoch })
	isProved := len(takeovers) == 0 || (now.SameEpoch && !mayRepeatEpoch)
	switch {
	case hasFollowed && complete && isProved:
		return Needless
	case now.Fork != nil || p.hasOtherLeader(takeovers):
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
	case p.hasLeft() && complete && len(takeovers) == 0:
		return Needless
	case p.hasOtherLeader(takeovers):
		return Suspect
	}
	return Absent
}

// HadTakeover reports whether another broker that may have lacked committed records has led since an end was kept. The
// start of a leader epoch then no longer shows what its leader had when it was elected.
func (h History) HadTakeover(file *bundle.Ends, l *bundle.LogEnd) bool {
	p := h.of(file, l)
	takeovers, _ := p.takeoversSince()
	return p.hasOtherLeader(takeovers)
}

// hasOtherLeader leaves out the node itself, which leads with the very log of which the end was kept.
func (p partitionHistory) hasOtherLeader(takeovers []takeover) bool {
	return slices.ContainsFunc(takeovers, func(t takeover) bool { return t.leader != p.node })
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
