package logstart

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/epoch"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/logdir/extent"
	"kafsck/replica"
)

// isEmptiedByStart reports whether a start has emptied the log starts and the recovery points of a copy's log directory.
// A KRaft broker loads its logs only once it has registered. If it gives up earlier, LogManager.shutdown still writes both
// files, and leaves the high watermarks alone.
func (p partition) isEmptiedByStart(c *model.Copy) bool {
	dir := c.Log.Partition.LogDir
	hasWatermarks := dir.HighWatermarks.ListsLogs()
	if !hasWatermarks || !dir.RecoveryPoints.ListsNoLog() || !dir.LogStarts.ListsNoLog() {
		return false
	}
	return dir.CleanShutdown || (!p.hasJustGotFirstLogs(c) && !c.Activity().Serves())
}

// hasJustGotFirstLogs reports whether the checkpoints of a copy's broker may be from before it had any log.
func (p partition) hasJustGotFirstLogs(c *model.Copy) bool {
	dir := c.Log.Partition.LogDir
	if written := c.TimeOfCheckpoint(dir.RecoveryPoints); !written.IsZero() {
		return c.TimeOfCheckpoint(dir.HighWatermarks).After(written)
	}
	hasCreation := len(p.Changes) > 0 && !p.Changes[0].FromSnapshot
	if !hasCreation || c.Disk == nil || c.Disk.Metadata == nil {
		return false
	}
	sinceCreationMs := c.Disk.Metadata.EndTimeMs - p.Changes[0].TimeMs
	return sinceCreationMs >= 0 && sinceCreationMs < c.Timing().LogStarts().UsualMs
}

// wasLeftOutByStart reports whether a start has failed before it had loaded a copy's log. A broker with ZooKeeper then shuts
// down, and writes the clean marker and the lines of the other logs. A complete shutdown writes a recovery point for every log.
func wasLeftOutByStart(c *model.Copy) bool {
	if !c.State.Served() {
		return false
	}
	dir := c.Log.Partition
	lacksLines := dir.RecoveryPoint().IsLeftOut() && dir.LogStartLine().IsLeftOut()
	return dir.LogDir.CleanShutdown && c.Log.HighWatermark != nil && lacksLines
}

// lacksTieredLine reports whether a tiered log has a late first entry, and no line although Kafka lists every such log.
func (p partition) lacksTieredLine(c *model.Copy, x extent.Extent) bool {
	line := c.Log.Partition.LogStartLine()
	isTiered := c.State.Served() && x.Remote.IsProved() && !x.HasRemotePart()
	first, found := model.FirstEntry(c)
	isCut := found && first.StartOffset > firstEpochOffset(c, &x)
	if !isTiered || !isCut || !line.IsLeftOut() {
		return false
	}
	tiering := lists.LastOrNil(model.SettingChanges(p.Cluster.State, p.Metadata.Topic, clusterstate.RemoteStorageEnable))
	return !c.Activity().IsAssumedToServe() || (tiering != nil && c.TimeOf(line.File).Add(-model.ClockMargin).UnixMilli() > tiering.TimeMs)
}

// unlistedDeletion returns a deletion that a well-formed log-start-offset-checkpoint lacks, although it was written later than
// the copy's leader-epoch-checkpoint. Kafka leaves out a log only if it starts at its first segment. So if no crash can
// have undone a deletion, this log has lost its line, or else its epoch file.
func (p partition) unlistedDeletion(c *model.Copy, x extent.Extent) extent.Claim {
	hasTieredLine := x.Remote.IsPossible() && !c.Log.Partition.LogStartLine().IsLeftOut()
	hasLocalStart := !x.HasRemotePart() && !hasTieredLine && !x.IsLineWrong()
	if x.Latest.Offset <= x.Loaded || !hasLocalStart || !isLineCurrent(c, &x) {
		return extent.Claim{}
	}
	first, _ := model.FirstEntry(c)
	e := lateEntry{Entry: first, p: p, c: c, x: &x, others: p.Witnesses(c)}
	if x.Latest.IsPossible() {
		if !x.Latest.IsProved() || !c.Log.Partition.LogDir.CleanShutdown {
			return extent.Claim{}
		}
		isByEntryAlone := c.Log.LogStartSource == "epoch-file" && e.confirmation() == "" && !e.isShared()
		if isByEntryAlone && e.mayBeMistyped() {
			return x.Listed
		}
		return x.Latest // whatever has removed the line here
	}
	isInOrder := len(epoch.Load(c.Log.Checkpoint)) == len(c.Log.Checkpoint) // Kafka writes no other file
	if !x.Listed.IsPossible() || !isInOrder || p.keepsSegmentBelow(c, x.Latest.Offset) {
		return extent.Claim{}
	}
	x.IsLineLost = true
	strength, why := e.judge()
	// A follower's new epoch file can look like a deletion, and here no other damage makes one the likelier cause.
	isOwnDeletion := e.hasLed() || e.isInsideBatch()
	isCertain := e.isShared() || (isOwnDeletion && !e.mayBeMistyped())
	switch {
	case strength == extent.Proved && isCertain:
		return extent.Claim{Offset: first.StartOffset, Strength: extent.Proved, Why: why}
	case strength == extent.Refuted, first.StartOffset > x.End, e.isServedFromStart(), p.wasAlwaysOnlyCompacted():
		return extent.Claim{}
	}
	return extent.Claim{Offset: first.StartOffset, Strength: extent.Possible, Why: "leader-epoch-checkpoint begins there"}
}

// mayBeMistyped reports whether one wrong value explains the entry as well as a wrong log-start-offset-checkpoint does.
func (e *lateEntry) mayBeMistyped() bool {
	return e.wrongDigit() != 0 || !e.c.Log.Partition.LogStartLine().IsLeftOut()
}

// keepsSegmentBelow reports whether a copy has a segment that ends by its first entry, although its broker ran long after it had
// written that entry. Retention deletes such a segment at its next check.
func (p partition) keepsSegmentBelow(c *model.Copy, entry int64) bool {
	dir := c.Log.Partition
	written := c.TimeOf(dir.EpochsFile)
	intervalMs := p.Config().OnBroker(c.Broker.ID).Get("log.retention.check.interval.ms").Int()
	hasRunSince := !written.IsZero() && c.TimeOfCheckpoint(dir.LogDir.HighWatermarks).Sub(written).Milliseconds()/2 > intervalMs
	return hasRunSince && model.SegmentBase(c.Log, entry) > model.LocalStart(c)
}

// leftLine returns Extent.LeftLine. Kafka reads only the checkpoints of the disk on which it finds a log. A running broker
// rewrites both files within a minute of a move of its own.
func leftLine(c *model.Copy) int64 {
	dir := c.Log.Partition
	_, hasLine := lineOf(c)
	mayRewrite := c.Activity().Runs() || c.Hot()
	if c.State != replica.Live || hasLine || mayRewrite || dir.LogDir.Broker == nil {
		return 0
	}
	for _, disk := range dir.LogDir.Broker.Dirs {
		line, found := disk.Named(dir.Topic, dir.Partition).LogStartLine().Loaded()
		if !found || line <= 0 || line > c.Log.LogEndOffset {
			continue
		}
		first, hasEntry := model.FirstEntry(c)
		isOfThisLog := !hasEntry || first.StartOffset >= line
		hasOwnLog := slices.ContainsFunc(disk.Partitions, func(other *logdir.Partition) bool { return other.Name() == dir.Name() })
		if isOfThisLog && !hasOwnLog {
			return line
		}
	}
	return 0
}

// mayFollowStop reports whether the broker may have been stopped when its log ended at the entry. If its epoch file was
// removed then, Kafka has begun a new one there. A stop leaves a producer snapshot, which the start after a later stop removes.
func (e *lateEntry) mayFollowStop() bool {
	hasStoppedSince := false
	for _, s := range e.c.Log.Partition.Segments {
		isOfStop := s.Snapshot != nil && s.Log == nil
		if isOfStop && s.BaseOffset == e.StartOffset {
			return true
		}
		hasStoppedSince = hasStoppedSince || (isOfStop && e.StartOffset < s.BaseOffset && s.BaseOffset < e.x.End)
	}
	for i, elected := range e.p.Changes {
		if elected.LeaderEpoch == e.Epoch && !elected.FromSnapshot {
			return e.hasStoppedAfter(i)
		}
	}
	return hasStoppedSince
}

// hasStoppedAfter reports whether the metadata show a restart of the broker after a change, at about the time of the entry's
// records.
func (e *lateEntry) hasStoppedAfter(change int) bool {
	earliestMs, _ := e.c.Log.TimesAround(e.StartOffset)
	_, latestMs := e.c.Log.TimesAround(e.StartOffset + 1)
	marginMs := e.c.Timing().FollowerLag().LongestMs
	return slices.ContainsFunc(e.p.Cluster.Runs[e.c.Broker.ID], func(r model.Run) bool {
		stop := r.Down
		if r.Stopping.Recorded() {
			stop = r.Stopping
		}
		isNear := earliestMs-marginMs <= stop.TimeMs && stop.TimeMs <= latestMs+marginMs
		return r.Replaced.Recorded() && stop.Offset > e.p.Changes[change].Offset && isNear
	})
}

// isLineLost reports whether log-start-offset-checkpoint is malformed, cut off, empty or missing. A new broker creates it empty,
// and writes it half a minute later.
func isLineLost(c *model.Copy) bool {
	dir := c.Log.Partition.LogDir
	file := dir.LogStarts
	switch {
	case !c.State.Served() || dir.Bare:
		return false
	case file == nil:
		return !dir.Incomplete && !hasUnreadLogStarts(dir)
	case file.Malformed != nil || hasLostDigits(c):
		return true
	}
	return file.File.Size == 0 && !(c.Activity().IsAssumedToServe() && isLineLagging(c))
}

// hasLostDigits reports whether log-start-offset-checkpoint ends within a copy's line, and the epoch file begins later.
func hasLostDigits(c *model.Copy) bool {
	dir := c.Log.Partition
	file := dir.LogDir.LogStarts
	if file.OffsetFile == nil || !file.EndsInDigit {
		return false
	}
	last := file.Entries[len(file.Entries)-1]
	first, ok := model.FirstEntry(c)
	isOwn := last.Topic == dir.Topic && last.Partition == dir.Partition
	return isOwn && ok && first.StartOffset > last.Offset
}

func hasUnreadLogStarts(dir *logdir.LogDir) bool {
	return slices.ContainsFunc(dir.Unknown, func(f *logdir.File) bool { return f.Kind == logdir.KindLogStarts })
}
