package model

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/internal/lists"
)

// undatedMs is how long before the evidence a fault without a time, such as damage, is taken to have begun.
const undatedMs = 3600_000

// Onset is when the newest fault of some inputs began, in milliseconds since 1970, or 0 if they show none. A loss is
// of an earlier incident if all replicas of its partition were in sync again before that.
type Onset int64

// Add adds the faults of a partition.
func (o *Onset) Add(p *Partition) {
	if p.Cluster == nil || p.Cluster.State == nil {
		return
	}
	raise := func(ms int64) { *o = max(*o, Onset(p.sinceOpenCrash(ms))) }
	endMs := p.Cluster.State.EndTimeMs
	for _, c := range p.Crashes {
		if c.isFault() {
			raise(c.FirstMs())
		}
	}
	for l := range lists.Pointers(p.Losses) {
		switch {
		case !l.Counts():
		case l.Election != nil && !l.Election.FromSnapshot:
			raise(p.leaderlessSinceMs(l.Election))
		case l.Cause == CauseDamage || l.Cause == CauseMissingRange:
			raise(endMs - undatedMs)
		}
	}
	if len(p.Cluster.Dead) > 0 {
		raise(endMs - undatedMs)
	}
	for _, d := range p.Cluster.EmptyDisks {
		if run := lists.LastOrNil(p.Cluster.Runs[d.Broker]); run != nil {
			raise(max(run.Down.TimeMs, run.Registered.TimeMs))
		}
	}
}

func (c *Crash) isFault() bool { return !c.Past && c.SettledBy != SettledByCleanStart }

// sinceOpenCrash moves the time of a fault back to each earlier crash after which the replicas had not been in sync again.
// A broker that keeps crashing after a power cut thus begins no new incident.
func (p *Partition) sinceOpenCrash(ms int64) int64 {
	for _, c := range slices.Backward(p.Crashes) {
		overMs := p.CrashOverMs(&c)
		isOpen := overMs == 0 || overMs > ms
		if c.isFault() && isOpen && c.FirstMs() > 0 {
			ms = min(ms, c.FirstMs())
		}
	}
	return ms
}

// Follows reports whether the fault began after a time, which is 0 if it has not come yet.
func (o Onset) Follows(ms int64) bool { return 0 < ms && ms < int64(o) }

// leaderlessSinceMs returns when the partition lost the leader that an election replaced.
func (p *Partition) leaderlessSinceMs(e *Election) int64 {
	ms := e.TimeMs
	if len(kraft.ChangesIn(p.Changes, e.Epoch)) == 0 {
		return ms
	}
	at := len(p.Changes) - len(kraft.ChangesFrom(p.Changes, e.Epoch))
	for ; at > 0 && p.Changes[at-1].Leader < 0; at-- {
		ms = p.Changes[at-1].TimeMs
	}
	return ms
}

// InSyncMs returns when all replicas were first in sync in a leader epoch or a later one, from sinceMs on. It is 0 if
// they have not been.
func (p *Partition) InSyncMs(epoch int32, sinceMs int64) int64 {
	c, _ := lists.Find(kraft.ChangesFrom(p.Changes, epoch), func(c kraft.Change) bool { return c.TimeMs >= sinceMs && isComplete(&c) })
	return c.TimeMs
}

func isComplete(c *kraft.Change) bool { return c.Leader >= 0 && len(c.ISR) >= len(c.Replicas) }

// CrashOverMs returns when all replicas were in sync again after a crash, or 0.
func (p *Partition) CrashOverMs(c *Crash) int64 {
	if c.Pending {
		return 0
	}
	return p.InSyncMs(c.LeaderEpoch, c.TimeMs)
}

// LossOverMs returns when all replicas were in sync again after the election or the crash that caused a loss, or 0.
func (p *Partition) LossOverMs(l *Loss) int64 {
	if l.Election != nil {
		return p.InSyncMs(l.Election.Epoch, 0)
	}
	if c := p.CrashBefore(l); c != nil && l.Cause == CauseCrash {
		return p.CrashOverMs(c)
	}
	leader := p.Ruling.LeaderCopy
	isUnexplained := l.Cause == CauseUnknown && l.From != nil
	if !isUnexplained || !leader.Readable() || len(p.Changes) == 0 {
		return 0
	}
	if reusedIn := leader.EpochAt(*l.From); 0 <= reusedIn && reusedIn < p.Changes[0].LeaderEpoch { // before the metadata begin
		return p.InSyncMs(reusedIn, 0)
	}
	return 0
}
