package logstart

import (
	"math"

	"kafsck/epoch"
	"kafsck/format/serverlog"
	"kafsck/incident/model"
	"kafsck/logdir/extent"
	"kafsck/replica"
)

// PossibleDeletion is a first entry of leader-epoch-checkpoint that lies above the first records of its copy. A deletion of
// records leaves that, and after a crash it can be the only sign of one. A file that was lost and begun again looks the same,
// so it is no reason to give up a record, but only to ask before consumers get that record again. If the file has no entry, a
// log start above the log end stands for one.
type PossibleDeletion struct {
	epoch.Entry
	lineage epoch.Lineage
}

// Covers reports whether the deletion would have included a record, which may be from any copy.
func (d PossibleDeletion) Covers(offset int64, leaderEpoch int32) bool {
	if offset >= d.StartOffset || leaderEpoch > d.Epoch {
		return false
	}
	own := d.lineage.At(offset)
	return own < 0 || own == leaderEpoch
}

// PossibleDeletions returns those of all copies, and the requests that the server logs report. It reads no file.
func PossibleDeletions(of *model.Partition) (list []PossibleDeletion) {
	p := partition{of}
	for c := range p.ReadableCopies {
		if first, found := p.lateFirstEntry(c); found {
			list = append(list, PossibleDeletion{first, c.Log.Lineage})
		}
	}
	for i, line := range p.ServerLines {
		if line.Kind != serverlog.LogStartMoved {
			continue
		}
		if d := model.DeletionAt(p.ServerLines, i); d.Cause == serverlog.ByRequest {
			list = append(list, PossibleDeletion{Entry: epoch.Entry{Epoch: p.latestEpochBy(d.LastMs), StartOffset: d.To}})
		}
	}
	return list
}

// latestEpochBy returns the highest leader epoch that can have begun by some time. The time is -1 if it is unknown.
func (p partition) latestEpochBy(ms int64) int32 {
	for i, change := range p.Changes {
		isLater := ms >= 0 && !change.FromSnapshot && change.TimeMs > ms+model.ClockMargin.Milliseconds()
		if isLater && i > 0 {
			return p.Changes[i-1].LeaderEpoch
		}
	}
	return math.MaxInt32
}

func (p partition) lateFirstEntry(c *model.Copy) (first epoch.Entry, found bool) {
	dir := c.Log.Partition
	switch {
	case dir == nil, c.State == replica.Deleted, c.State == replica.Cleaned: // these have no epoch file of their own
		return first, false
	case dir.Origin != nil && dir.Origin.Start != nil:
		return epoch.Entry{Epoch: dir.Origin.Start.Epoch, StartOffset: dir.Origin.Start.Offset}, true
	case c.State == replica.Prestart:
		return first, false
	}
	first, found = model.FirstEntry(c)
	// A truncation below the log start empties the epoch file, and leaves the old line for up to a minute.
	if line, _ := lineOf(c); !found && line > c.Log.LogEndOffset {
		return epoch.Entry{Epoch: p.LatestEpoch(), StartOffset: line}, true
	}
	return first, found && first.StartOffset > p.expectedFirstEntry(c)
}

// expectedFirstEntry returns the highest offset at which the epoch file of a copy begins if no records were deleted.
func (p partition) expectedFirstEntry(c *model.Copy) int64 {
	l := c.Log
	offset := model.LocalStart(c) // even if a power cut has emptied that segment
	beginsWithoutEpoch := len(l.Lineage) > 0 && l.Lineage[0].Epoch < 0
	if beginsWithoutEpoch || p.CompactedAt(offset) {
		return firstEpochOffset(c, &extent.Extent{End: l.LogEndOffset})
	}
	// Kafka soon renames the segments below a new log start.
	for other := range p.ReadableCopies {
		if other.State == replica.Deleted && other.Dir == c.Dir {
			offset = min(offset, model.LocalStart(other))
		}
	}
	return offset
}
