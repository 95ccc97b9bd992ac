package logstart

import (
	"math/bits"
	"slices"
	"strconv"
	"time"

	"kafsck/broker/clusterstate"
	"kafsck/broker/processes"
	"kafsck/epoch"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir/extent"
)

// Two events make leader-epoch-checkpoint begin above the log start. A deletion of records cuts the file at once, and
// log-start-offset-checkpoint follows up to a minute later. Or the file was lost, and Kafka has begun a new one: at the
// first segment that it recovered, at a follower's next batch, or at a leader's new epoch. This file tells them apart.

// lateEntry is a first entry of leader-epoch-checkpoint that lies above Extent.Loaded.
type lateEntry struct {
	epoch.Entry
	p      partition
	c      *model.Copy
	x      *extent.Extent
	others []*model.Copy
}

// latestDeletion returns Extent.Latest and Extent.Effect. The other fields of x are set.
func (p partition) latestDeletion(c *model.Copy, x *extent.Extent) (extent.Claim, extent.Effect) {
	l := c.Log
	if l.LogStartSource == "epoch-file" {
		claim := extent.Claim{Offset: l.LogStartOffset, Strength: extent.Proved, Why: "only a deletion cuts leader-epoch-checkpoint there"}
		isTiered := c.State.Served() && x.Remote.IsProved()
		if isTiered && isLineCurrent(c, x) {
			return claim, extent.Readable
		}
		return claim, extent.Hidden
	}
	if !c.State.Served() {
		return extent.Claim{}, extent.Readable
	}
	if x.LeftLine > x.Loaded {
		return extent.Claim{Offset: x.LeftLine, Strength: extent.Proved, Why: "another disk of this broker still has that line"}, extent.InDoubt
	}
	if len(l.Checkpoint) > 0 && l.Checkpoint[0].StartOffset <= x.Loaded {
		return extent.Claim{}, extent.Readable
	}
	var claim extent.Claim
	isUndone := isLineCurrent(c, x)
	if first, ok := model.FirstEntry(c); ok {
		e := lateEntry{Entry: first, p: p, c: c, x: x, others: p.Witnesses(c)}
		if first.StartOffset <= firstEpochOffset(c, x) && !e.isShared() {
			return extent.Claim{}, extent.Readable
		}
		claim.Offset = first.StartOffset
		claim.Strength, claim.Why = e.judge()
		if !claim.IsPossible() && e.mayBeUndone() {
			claim.Strength = extent.Possible
			claim.Why = "a crash may have undone a deletion of records"
			isUndone = true
		}
	} else if x.IsLineLost {
		claim = p.deletionOnOthers(c, x)
	} else if x.HasRemotePart() && x.Local == x.End {
		claim = p.deletionBeforeFetch(c, x)
	}
	switch {
	case !claim.IsPossible() || isUndone:
		return claim, extent.Readable
	case x.IsLineLost || p.wasCutBeforeRestart(c):
	case claim.IsProved() && c.Activity().Serves():
		return claim, extent.Hidden
	}
	return claim, extent.InDoubt
}

// firstEpochOffset returns where an intact file of a local log may begin. That is above its start if the first messages
// have no epochs, if a follower has fetched a compacted log, or if there is no batch yet.
func firstEpochOffset(c *model.Copy, x *extent.Extent) int64 {
	if x.HasRemotePart() {
		return x.Loaded
	}
	first, found := lists.Find(c.Log.Lineage, func(r epoch.Range) bool { return r.Epoch >= 0 })
	if !found {
		return x.End
	}
	return first.From
}

// deletionOnOthers returns the deletion of a copy that has lost both of its checkpoints.
func (p partition) deletionOnOthers(c *model.Copy, x *extent.Extent) (claim extent.Claim) {
	for _, other := range p.Witnesses(c) {
		line := p.judgeLine(other)
		isHigher := line.Offset > max(x.Loaded, claim.Offset) && line.Offset <= x.End
		if line.IsProved() && isHigher && !other.Log.DivergesFrom(c.Log) {
			claim = extent.Claim{Offset: line.Offset, Strength: extent.Proved, Why: "the log of " + other.Broker.Label() + " starts there"}
		}
	}
	return claim
}

// deletionBeforeFetch returns the deletion of a tiered follower that has just begun again at its leader's log start. That
// empties leader-epoch-checkpoint (UnifiedLog.truncateFullyAndStartAt).
func (p partition) deletionBeforeFetch(c *model.Copy, x *extent.Extent) extent.Claim {
	for _, other := range p.Witnesses(c) {
		first, ok := model.FirstEntry(other)
		if !ok || first.StartOffset != x.Local || !isLineLagging(c) {
			continue
		}
		if theirs := p.judgeExtent(other); theirs.Latest.IsPossible() || theirs.Line.Offset == x.Local {
			return extent.Claim{Offset: x.Local, Strength: extent.Possible, Why: "the log of " + other.Broker.Label() + " starts there"}
		}
	}
	return extent.Claim{}
}

func (e *lateEntry) judge() (extent.Strength, string) {
	if e.c.Log.Epochs().At(e.StartOffset-1) > e.Epoch {
		return extent.Refuted, "the batches before the entry have a later epoch"
	}
	isCurrent := isLineCurrent(e.c, e.x)
	if e.x.HasRemotePart() && (isCurrent || !e.fitsRemotePart()) {
		return extent.Refuted, "the file lacks epochs of the remote part"
	}
	if why := e.confirmation(); why != "" {
		return extent.Proved, why
	}
	if why := e.refutation(); why != "" {
		return extent.Refuted, why
	}
	switch {
	case isCurrent:
		return extent.Refuted, "log-start-offset-checkpoint was written later, and shows no such deletion"
	case e.isProved():
		return extent.Proved, "only a deletion cuts leader-epoch-checkpoint there"
	case e.x.IsLineLost || e.x.HasRemotePart() || e.mayBePending():
		return extent.Possible, "leader-epoch-checkpoint begins there"
	}
	return extent.Refuted, "Kafka begins a new file there, and nothing shows a deletion"
}

// confirmation says which other input has the deletion, or is "".
func (e *lateEntry) confirmation() string {
	if other, found := lists.Find(e.others, e.hasLineAbove); found {
		return other.Broker.Label() + " has checkpointed the deletion"
	}
	if e.c.Log.Partition.LogStartLine().Is(e.StartOffset) {
		return "the damaged log-start-offset-checkpoint still has that line"
	}
	if e.p.isDeletedOnLeader(e.c, e.StartOffset) {
		return "the running leader has that deletion"
	}
	return ""
}

func (e *lateEntry) hasLineAbove(other *model.Copy) bool {
	line := e.p.judgeLine(other)
	return line.IsProved() && line.Offset >= e.StartOffset
}

// refutation says why no deletion can have cut the file, or is "". Kafka deletes no records of a topic that is only
// compacted, and a deletion reaches every in-sync replica that runs.
func (e *lateEntry) refutation() string {
	if e.p.isRefutedByLeader(e.c, e.StartOffset, e.c.Log.Epochs().At(e.StartOffset-1)) {
		return "the running leader serves the records before it, and has not crashed since"
	}
	last := e.p.Metadata.Last()
	if last == nil || e.p.Stale {
		return ""
	}
	dir := e.c.Log.Partition
	if !e.x.IsLineLost && e.p.wasAlwaysOnlyCompacted() {
		return "Kafka deletes no records of a topic that is only compacted"
	}
	written := e.c.TimeOf(dir.EpochsFile)
	if written.IsZero() {
		return ""
	}
	reached := written.Add(e.c.Timing().Watermarks().Usual())
	if e.mayComeFromLeader() { // that leader may have died at once, or its followers may have stalled
		reached = written.Add(e.c.Timing().FollowerLag().Longest())
		if !e.c.TimeOf(e.c.Log.HighWatermarkFile).After(reached) {
			return ""
		}
	}
	for _, other := range e.others {
		ranLater := other.TimeOf(other.Log.HighWatermarkFile).After(reached)
		isInSync := other.State == e.c.State && other.Broker.In(last.ISR)
		if isInSync && ranLater && e.isLackedBy(other) {
			return other.Broker.Label() + " is in sync and ran later, but has no such deletion"
		}
	}
	return ""
}

// isLackedBy reports whether the epoch file of another replica shows that it has no deletion of the records before the entry.
func (e *lateEntry) isLackedBy(other *model.Copy) bool {
	first, found := model.FirstEntry(other)
	listsEarlier := found && first.StartOffset < e.StartOffset && !e.mayHaveRemoteEpochs(other)
	return listsEarlier && !e.hasOtherRecords(other) && !e.hasLowerDeletion(other)
}

// hasOtherRecords reports whether another replica has forked before the entry, so that it says nothing about those records.
func (e *lateEntry) hasOtherRecords(other *model.Copy) bool {
	return other.Log.DivergesFrom(e.c.Log) && other.Log.SharedEnd(e.c.Log) < e.StartOffset
}

// mayHaveRemoteEpochs reports whether another replica can have begun again after the entry was written in the remote part. Such
// a follower takes all epochs of a remote segment, also those below the log start (TierStateMachine.buildRemoteLogAuxState).
func (e *lateEntry) mayHaveRemoteEpochs(other *model.Copy) bool {
	isLater := other.TimeOf(other.Log.Partition.EpochsFile).After(e.c.TimeOf(e.c.Log.Partition.EpochsFile))
	return e.x.HasRemotePart() && e.StartOffset < min(e.x.Local, model.LocalStart(other)) && isLater
}

// isOnlyCompacted reports whether Kafka refuses to delete records of the topic. It accepts that with an empty policy.
func (p partition) isOnlyCompacted() bool {
	policy := p.Config().Get(clusterstate.CleanupPolicy)
	return policy.Has(model.CompactPolicy) && !policy.Has(model.DeletePolicy)
}

// wasAlwaysOnlyCompacted is isOnlyCompacted, unless the metadata show that the topic got its policy after its creation.
func (p partition) wasAlwaysOnlyCompacted() bool {
	changed := lists.LastOrNil(p.PolicyChanges())
	isLater := changed != nil && len(p.Changes) > 0 && changed.TimeMs > p.Changes[0].TimeMs+model.CopySlack.Milliseconds()
	return p.isOnlyCompacted() && !isLater
}

// isProved reports whether no lost file would have been begun again at the entry.
func (e *lateEntry) isProved() bool {
	if e.isInsideBatch() && !e.mayBeDamaged() {
		return true
	}
	if !e.x.IsLineLost {
		return (e.cutsEpoch() && e.hasLed()) || (e.isShared() && !e.isContradicted())
	}
	if !e.cutsEpoch() { // a new epoch can have begun here since, while another replica still has the entry of the deletion
		return e.isShared() && !e.mayBeDamaged()
	}
	// The segments below a real log start are soon deleted, whereas a follower appends to the last one.
	segments := e.c.Log.Segments
	isInFirstSegment := len(segments) == 1 || e.StartOffset < segments[1].BaseOffset
	// With ZooKeeper, a leader can keep its epoch across a restart, and so begin a new file inside it.
	isProvedByLeader := e.hasLed() && !e.p.Cluster.UsesZooKeeper()
	isSuggested := e.hasLed() || isInFirstSegment
	isSupported := isProvedByLeader || e.isShared() || (isSuggested && !e.mayFollowStop())
	return isSupported && !e.isContradicted() && !e.p.wasAlwaysOnlyCompacted()
}

// isInsideBatch reports whether the entry follows the first offset of an intact batch of its epoch. Kafka begins a new file
// only where a batch begins or the log ends.
func (e *lateEntry) isInsideBatch() bool {
	if !e.cutsEpoch() || e.c.Clipped {
		return false
	}
	for b, err := range e.c.Log.Blocks(e.StartOffset, e.StartOffset+1) {
		isIntact := err == nil && b.Whole() && !b.Summary // the comparison of the replicas reports a failed read
		if isIntact && b.Base < e.StartOffset && e.StartOffset <= b.Last {
			return true
		}
	}
	return false
}

// mayBeDamaged reports whether other inputs contradict the entry, or one flipped bit turns the log's first offset into it.
func (e *lateEntry) mayBeDamaged() bool {
	isServed := e.isContradicted() || e.p.isServedByLeader(e.c, e.StartOffset, e.Epoch)
	return isServed || e.p.wasAlwaysOnlyCompacted() || bits.OnesCount8(e.wrongDigit()) == 1
}

// wrongDigit compares the entry with the log's first offset, as a checkpoint has them. If they differ in just one digit, it
// returns the bits in which they do, and otherwise 0.
func (e *lateEntry) wrongDigit() (flipped byte) {
	entry := strconv.FormatInt(e.StartOffset, 10)
	start := strconv.FormatInt(e.x.Loaded, 10)
	if len(entry) != len(start) {
		return 0
	}
	for i := range len(entry) {
		if flipped != 0 && entry[i] != start[i] {
			return 0
		}
		flipped |= entry[i] ^ start[i]
	}
	return flipped
}

// mayBePending reports whether the entry may be a deletion that the next checkpoint would have shown.
func (e *lateEntry) mayBePending() bool {
	if e.cutsEpoch() || e.isShared() || isLineLagging(e.c) || e.p.isRepartition() {
		return true
	}
	isHot := e.c.Disk != nil && e.p.SeemsHot(e.c)
	return slices.ContainsFunc(e.p.ReadableLive(), func(other *model.Copy) bool {
		return other.Log.LogStartOffset >= e.StartOffset || (isHot && other.Log.LogStartOffset > 0)
	})
}

// mayBeUndone reports whether the broker may have crashed before it checkpointed a deletion. Its start then made the records
// readable again, and a new epoch began. The other replicas need not have learnt of that deletion.
func (e *lateEntry) mayBeUndone() bool {
	if e.x.IsLineLost || e.x.HasRemotePart() || e.x.Remote.IsProved() { // without their epochs, consumers stop at uploaded records
		return false
	}
	if (!e.cutsEpoch() && !e.isShared()) || e.p.LatestEpoch() <= e.Epoch {
		return false
	}
	runs := e.p.Cluster.Runs[e.c.Broker.ID]
	if len(runs) == 0 || len(e.p.Changes) == 0 {
		return (e.hasLed() || e.isShared() || e.p.isRepartition()) && !e.isContradicted()
	}
	hasCrashed := slices.ContainsFunc(runs, processes.MayHaveRestartedUncleanly)
	return (hasCrashed || e.p.LacksElectionAfter(e.Epoch)) && (e.mayComeFromLeader() || e.isShared())
}

// mayComeFromLeader reports whether the entry lies inside its epoch, on a broker that may have taken the request as the leader.
func (e *lateEntry) mayComeFromLeader() bool {
	mayHaveLed := func(c *model.Copy) bool {
		written := c.TimeOf(c.Log.Partition.EpochsFile)
		return slices.ContainsFunc(e.p.Changes, func(x kraft.Change) bool {
			isEarlier := written.IsZero() || x.FromSnapshot || x.TimeMs <= written.Add(model.CopySlack).UnixMilli()
			return x.LeaderEpoch >= e.Epoch && c.Broker.Is(x.Leader) && isEarlier
		})
	}
	isOnLeader := func(other *model.Copy) bool { return e.isSharedBy(other) && mayHaveLed(other) }
	return e.cutsEpoch() && (e.p.LacksElectionAfter(e.Epoch) || mayHaveLed(e.c) || slices.ContainsFunc(e.others, isOnLeader))
}

func (p partition) isRepartition() bool { return clusterstate.IsRepartition(p.Topic) }

// cutsEpoch reports whether the entry lies inside its epoch, and not at the start of a segment.
func (e *lateEntry) cutsEpoch() bool { return model.CutsEpochOf(e.c, e.Entry) }

func (e *lateEntry) hasLed() bool { return e.p.HasLed(e.c, e.Epoch) }

func (e *lateEntry) isShared() bool { return slices.ContainsFunc(e.others, e.isSharedBy) }

// isSharedBy reports whether the file of another broker begins at the same offset, and that is inside an epoch on one of them.
func (e *lateEntry) isSharedBy(other *model.Copy) bool {
	first, ok := model.FirstEntry(other)
	isSame := ok && first.StartOffset == e.StartOffset && other.Broker != e.c.Broker
	return isSame && (e.cutsEpoch() || model.CutsEpochOf(other, first))
}

// isContradicted reports whether another replica has the entry's offset, and lists earlier ones.
func (e *lateEntry) isContradicted() bool { return slices.ContainsFunc(e.others, e.isContradictedBy) }

func (e *lateEntry) isContradictedBy(other *model.Copy) bool {
	start, known := checkpointedStart(other)
	if first, ok := model.FirstEntry(other); ok {
		start = max(start, first.StartOffset)
		known = true
	}
	return known && start < e.StartOffset && e.StartOffset <= other.Log.LogEndOffset
}

// isServedFromStart reports whether another replica contradicts the entry, and none shows that some of those records were deleted.
func (e *lateEntry) isServedFromStart() bool {
	serves := func(other *model.Copy) bool { return e.isContradictedBy(other) && !e.hasOtherRecords(other) }
	return slices.ContainsFunc(e.others, serves) && !slices.ContainsFunc(e.others, e.hasLowerDeletion)
}

// hasLowerDeletion reports whether another replica has checkpointed a deletion of records that this one would serve without the entry.
func (e *lateEntry) hasLowerDeletion(other *model.Copy) bool {
	line := e.p.judgeLine(other)
	return line.IsProved() && line.Offset > max(e.x.Loaded, model.LocalStart(other))
}

// fitsRemotePart reports whether the entry of a tiered log may be a new log start. A file that was rebuilt from the local
// batches looks similar, but begins where a segment or an epoch does.
func (e *lateEntry) fitsRemotePart() bool {
	remote := &e.p.Remote
	switch {
	case firstListedOffset(e.c) != e.StartOffset:
		return false
	case e.c.Hot() || slices.ContainsFunc(e.others, e.hasLineAbove):
		return true
	case len(remote.Held) == 0: // the records may have been deleted before any segment was uploaded
		return remote.Searched || e.StartOffset != e.x.Local
	case e.StartOffset > e.x.Local:
		return e.isOnAllInSync()
	}
	for _, s := range remote.Held {
		if slices.ContainsFunc(s.Cache(), func(x epoch.Entry) bool { return x.StartOffset == e.StartOffset }) {
			return false
		}
	}
	return e.StartOffset < e.x.Local
}

// isOnAllInSync reports whether the files of all in-sync replicas begin at the entry, as only a deletion makes them do.
func (e *lateEntry) isOnAllInSync() bool {
	last := e.p.Metadata.Last()
	if last == nil || e.p.Stale || !e.c.Broker.In(last.ISR) {
		return false
	}
	agrees := func(other *model.Copy) bool {
		return other.Broker.In(last.ISR) && firstListedOffset(other) == e.StartOffset
	}
	return len(lists.Filter(e.p.ReadableLive(), agrees)) == len(last.ISR)
}

// firstListedOffset returns where the first entry of a copy's file begins, or -1. After all records were deleted, that is
// the log end. Only the epoch of the last batch shows such a deletion, because a new leader writes the same into an
// emptied file.
func firstListedOffset(c *model.Copy) int64 {
	if file := model.FileEpochs(c); len(file) > 0 {
		return file[0].StartOffset
	}
	end := c.Log.LogEndOffset
	if slices.Equal(c.Log.Checkpoint, []epoch.Entry{{Epoch: c.Log.Epochs().Latest(), StartOffset: end}}) {
		return end
	}
	return -1
}

// isLineCurrent reports whether the broker wrote its log starts after a copy's leader-epoch-checkpoint, so that no deletion
// is pending. A clean shutdown does that too (LogManager.shutdown).
func isLineCurrent(c *model.Copy, x *extent.Extent) bool {
	dir := c.Log.Partition.LogDir
	if x.IsLineLost || dir.LogStarts == nil {
		return false
	}
	if dir.CleanShutdown {
		return true
	}
	epochs := c.TimeOf(c.Log.Partition.EpochsFile)
	starts := c.TimeOfCheckpoint(dir.LogStarts)
	if epochs.IsZero() || !starts.After(epochs.Add(model.CopySlack)) || isNewerThanItsTime(c) {
		return false
	}
	// A repair may have written the file while the broker was down.
	ranUntil := c.TimeOfCheckpoint(dir.HighWatermarks)
	if m := c.Disk.Metadata; m != nil && m.EndTimeMs > 0 && m.EndTimeMs < ranUntil.UnixMilli() {
		ranUntil = time.UnixMilli(m.EndTimeMs)
	}
	return !starts.After(ranUntil.Add(c.Timing().LogStarts().Usual()))
}

// isLineLagging reports whether file times show that a running broker wrote leader-epoch-checkpoint, and has not written
// its log starts since. Archives round those times, so they may be equal.
func isLineLagging(c *model.Copy) bool {
	dir := c.Log.Partition.LogDir
	starts := c.TimeOfCheckpoint(dir.LogStarts)
	if dir.CleanShutdown || starts.IsZero() {
		return false
	}
	epochs := c.TimeOf(c.Log.Partition.EpochsFile)
	ranUntil := c.TimeOfCheckpoint(dir.HighWatermarks).Add(c.Timing().Watermarks().Usual())
	return (!epochs.Before(starts) && !epochs.After(ranUntil)) || isNewerThanItsTime(c)
}

// isNewerThanItsTime reports whether the leader-epoch-checkpoint of a running broker is dated before a record that it deletes.
// rsync takes the time of a file when it lists it, and the content later.
func isNewerThanItsTime(c *model.Copy) bool {
	first, found := model.FirstEntry(c)
	written := c.TimeOf(c.Log.Partition.EpochsFile)
	isDeletion := found && first.StartOffset > model.LocalStart(c)
	if !isDeletion || written.IsZero() || !c.Activity().IsAssumedToServe() {
		return false
	}
	return newestBelowMs(c, first.StartOffset) > written.Add(model.CopySlack).UnixMilli()
}
