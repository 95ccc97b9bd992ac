package crash

import (
	"slices"

	"kafsck/broker/processes"
	"kafsck/format/bundle"
	"kafsck/format/serverlog"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
)

const (
	mayEndLater      = "the former leader had crashed, so later records may be gone if its machine went down too"
	strayMayEndLater = "the former leader has restarted, so nothing shows whether a power cut had taken later records"
)

// markLowerBounds marks the losses whose end is that of a log which a power cut may have shortened. crashes are all those
// of the partition.
func (j judge) markLowerBounds(crashes []model.Crash) {
	for l := range lists.Pointers(j.Losses) {
		hasOffsets := l.From != nil && l.To != nil
		if l.Committed == commitment.No || !hasOffsets {
			continue
		}
		switch {
		case j.acksCover(l.To):
		case j.endsAtCrash(l, crashes):
			l.UncountedAfter = mayEndLater
		case j.endsInStray(l):
			l.UncountedAfter = strayMayEndLater
		}
		if l.Uncounted == "" && l.UncountedAfter != "" {
			l.Uncounted = l.UncountedAfter
			l.IsUncountedOnlyAfter = true
		}
	}
}

// endsInStray reports whether a loss ends with the log of a former leader that may not have completed its shutdown. After a
// reassignment, its start has renamed that log to -stray, and has overwritten the high watermark that would show a power cut.
func (j judge) endsInStray(l *model.Loss) bool {
	if l.Election == nil || !l.Election.Unclean {
		return false
	}
	run := j.FormerLeader(l.Election.Epoch)
	if run == nil || !run.Replaced.Recorded() {
		return false
	}
	if j.Processes().Ending(run) == processes.Flushed {
		return false
	}
	return slices.ContainsFunc(j.Copies, func(c *model.Copy) bool {
		isStray := c.Readable() && c.State == replica.Stray && c.Broker.Is(run.Broker)
		return isStray && c.Log.LogEndOffset == *l.To
	})
}

func (j judge) endsAtCrash(l *model.Loss, crashes []model.Crash) bool {
	switch {
	case l.IsOpenEnded():
		return false // it is a lower bound already
	case l.Election != nil:
		return slices.ContainsFunc(crashes, func(c model.Crash) bool {
			return c.LeaderEpoch == l.Election.Epoch && !c.InPlace && c.SettledBy != model.SettledByCleanStart
		})
	case l.Cause == model.CauseCrash:
		return j.PendingCrash() == nil
	}
	return l.Cause == model.CauseUnknown && (j.keptAfterCrash(*l.To) || j.recoveredAt(l))
}

// keptAfterCrash reports whether kafsck prestart has kept a log that a crash had left with this end. Files of earlier
// releases do not say how the broker had stopped, but a clean stop writes the high watermark.
func (j judge) keptAfterCrash(end int64) bool {
	for c := range j.ReadableCopies {
		kept := c.Log.Partition.Origin
		if kept == nil || kept.Last.End != end {
			continue
		}
		isCheckpointed := kept.HighWatermark != nil && *kept.HighWatermark == end
		if kept.Stop == bundle.UncleanStop || (kept.Stop == "" && !isCheckpointed) {
			return true
		}
	}
	return false
}

// recoveredAt reports whether a server log shows that a start had to recover a log that ended at either end of a loss.
func (j judge) recoveredAt(l *model.Loss) bool {
	recovers := map[int32]bool{}
	for line := range lists.Pointers(j.ServerLines) {
		switch line.Kind {
		case serverlog.SegmentRecovered:
			recovers[line.Broker] = true
		case serverlog.LogLoaded:
			if recovers[line.Broker] && (line.End == *l.From || line.End == *l.To) {
				return true
			}
			recovers[line.Broker] = false
		}
	}
	return false
}
