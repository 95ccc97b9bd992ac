package keptend

import (
	"context"
	"slices"

	"kafsck/format/bundle"
	"kafsck/format/kraft"
)

// compareAtWatermark looks at the last offset that a log had committed, but lacked when its end was kept.
func (l *ownLog) compareAtWatermark(ctx context.Context, kept *bundle.LogEnd, now *bundle.LogNow) error {
	offset := *kept.HighWatermark - 1
	knownEpoch := kept.Last.Epoch
	if kept.LatestEpoch != nil {
		knownEpoch = max(knownEpoch, *kept.LatestEpoch)
	}
	return l.eachFrom(ctx, offset, func(b Batch) bool {
		// If retention or compaction has removed the batch at that offset, a later epoch after it shows nothing.
		now.NewAtWatermark = b.Epoch > knownEpoch && b.Base <= offset
		now.EpochAtWatermark = b.Epoch <= knownEpoch
		now.OldAtWatermark = now.EpochAtWatermark && 0 <= b.TimeMs && b.TimeMs <= kept.CheckpointUs/1000
		return false
	})
}

// NeedsWatermark reports whether a kept end is below its high watermark, and nothing proves that the offsets in between
// were fetched again. The file may then have the only proof of their loss.
func (h History) NeedsWatermark(file *bundle.Ends, l *bundle.LogEnd, now *bundle.LogNow) bool {
	if !l.EndsBelowWatermark() {
		return false
	}
	p := h.of(file, l)
	hasOthers := func(c kraft.Change) bool { return len(c.Replicas) > 1 }
	if len(p.changes) > 0 && !slices.ContainsFunc(p.changes, hasOthers) {
		return true
	}
	takeovers, complete := p.takeoversSince()
	if now != nil && now.EpochAtWatermark {
		// A leader that restarts before it is fenced writes new records at those offsets in the old epoch.
		mayRepeatEpoch := slices.ContainsFunc(takeovers, func(t takeover) bool { return t.sameEpoch })
		return mayRepeatEpoch || (!complete && !now.OldAtWatermark)
	}
	if l.Shrunk || !complete || len(takeovers) > 0 {
		return true
	}
	// Every leader since had all committed records, which decides if the log can no longer be compared.
	if now == nil {
		return !p.hasLeft()
	}
	return now.NewAtWatermark || !now.Expired || !h.HasFollowed(file, l)
}
