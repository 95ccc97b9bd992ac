package known

import (
	"slices"

	"kafsck/incident/knownfile"
	"kafsck/incident/model"
)

// settledEpoch returns the last leader epoch that belongs to the incident of a file, or -1 if the file settles nothing.
// The election that ends an outage or a crash belongs to it, although it comes after the evidence.
func (m matcher) settledEpoch(f *knownfile.Partition) int32 {
	if !f.Settles || f.LeaderEpoch == nil {
		return -1
	}
	epoch := *f.LeaderEpoch
	leaderless := false
	for _, c := range m.Changes {
		if c.LeaderEpoch == *f.LeaderEpoch {
			leaderless = c.Leader < 0
		} else if leaderless && c.Leader >= 0 {
			if !c.FromSnapshot {
				epoch = c.LeaderEpoch
			}
			break
		}
	}
	for i := range m.Crashes {
		if c := &m.Crashes[i]; sawCrash(f, c) {
			epoch = max(epoch, c.LeaderEpoch)
		}
	}
	return epoch
}

// sawCrash reports whether a file lists a crash for this partition, or settles the end of all its processes.
func sawCrash(f *knownfile.Partition, c *model.Crash) bool {
	isNew := func(p model.Process) bool { return !f.Crashed[p.String()] }
	sawAll := f.Settles && len(c.Processes) > 0 && !slices.ContainsFunc(c.Processes, isNew)
	return sawAll || slices.ContainsFunc(f.Crashes, c.Same)
}

func (m matcher) hasCrash(f *knownfile.Partition, c *model.Crash) bool {
	endedByElection := !c.Pending && !c.InPlace
	return sawCrash(f, c) || endedByElection && c.LeaderEpoch <= m.settledEpoch(f)
}

// settles reports whether a loss of which no copy is left happened in the incident of a file, or before it. Its size
// does not matter, because each evidence shows another part of it.
func (m matcher) settles(f *knownfile.Partition, l *model.Loss) bool {
	epoch := m.settledEpoch(f)
	leader := m.Ruling.LeaderCopy
	isDamage := l.Cause == model.CauseDamage || l.Cause == model.CauseMissingRange
	switch {
	case epoch < 0 || l.Basis != "trace" || isDamage:
		return false
	case l.Election != nil:
		return l.Election.Epoch <= epoch
	case l.From == nil || !leader.Readable():
		return false
	}
	isReused := *l.From < leader.Log.LogEndOffset
	if c := m.CrashBefore(l); c != nil {
		isOfCrash := len(l.Epochs) > 0 || isReused || *l.From == *c.End
		return isOfCrash && m.hasCrash(f, c)
	}
	// The metadata no longer have the event, but the log shows which epoch has taken these offsets.
	reusedIn := leader.EpochAt(*l.From)
	isOlder := len(l.Epochs) > 0 && slices.Max(l.Epochs) < reusedIn
	return isReused && isOlder && reusedIn <= epoch
}

// past returns the matcher for only the files of past incidents.
func (m matcher) past(list *knownfile.List) matcher {
	m.files = slices.DeleteFunc(slices.Clone(m.files), func(f *knownfile.Partition) bool { return !list.IsPast(f.File) })
	return m
}
