package logstart

import (
	"fmt"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/logdir/extent"
	"kafsck/replica"
)

// A follower takes over the log start of its leader, and only retention raises a start on one replica alone. So if replicas
// begin at different offsets, either one lags, or retention explains it, or the records between go once the later one leads.

// LaterStartOf returns the offsets that a replica hides or lacks although a holder serves them, unless the files agree that
// Kafka has removed them. isPersistent also compares a running follower with its leader, which takes file times.
func LaterStartOf(of *model.Partition, c *model.Copy, isPersistent bool) (offsets replica.Span, holder *model.Copy) {
	p := partition{of}
	x := c.Extent()
	start, isShown := deletedStart(c, x)
	if !isShown || p.isRepartition() || p.Assumed { // Kafka Streams deletes all the time, and repeats its deletions
		return offsets, nil
	}
	for _, other := range p.ReadableLive() {
		from := p.latestStartOf(other)
		if other == c || from >= start || !p.servesBelow(other, c, start) {
			continue
		}
		isInStep := p.wasInStep(other, c, start)
		if c.Activity().IsAssumedToServe() {
			isInStep = (isPersistent || x.Remote.IsProved()) && p.isReadAfter(other, c)
		}
		isBetter := holder == nil || other == p.Ruling.LeaderCopy
		isExplained := !isInStep || p.mayBeUndoneByElection(other, c, start) || p.mayBeByRetention(other, start)
		if isBetter && !isExplained {
			offsets = replica.Span{From: from, To: start}
			holder = other
		}
	}
	return offsets, holder
}

// deletedStart returns where a copy begins, if its own files agree on that. Otherwise they have a finding of their own.
func deletedStart(c *model.Copy, x extent.Extent) (start int64, isShown bool) {
	start = x.Loaded
	first, hasEntry := model.FirstEntry(c)
	if !hasEntry && c.Log.Empty() {
		first.StartOffset = x.End
	}
	// A follower that truncates into its remote part begins again there, and its line follows later.
	if x.HasRemotePart() && first.StartOffset == x.Local {
		return x.Local, !isLineCurrent(c, &x)
	}
	isOwn := len(c.Log.Segments) > 0 && !x.IsLineWrong() && !c.Log.Partition.IsLoose()
	return start, isOwn && 0 < start && start <= min(first.StartOffset, x.End)
}

// latestStartOf returns the highest offset at which some file of a copy lets it begin.
func (p partition) latestStartOf(c *model.Copy) int64 {
	first, _ := model.FirstEntry(c)
	return max(c.Extent().Loaded, first.StartOffset)
}

// servesBelow reports whether a replica has all that a copy has, and the records before its start.
func (p partition) servesBelow(holder, c *model.Copy, start int64) bool {
	x := holder.Extent()
	hasRecords := x.HasRemotePart() || (len(holder.Log.Lineage) > 0 && holder.Log.Lineage[0].From < start)
	forgetsDeletion := x.IsLineLost && x.Latest.IsPossible() // that has a finding and a repair of its own
	isSound := !forgetsDeletion && !x.IsLineWrong() && !holder.Log.Partition.IsLoose()
	reaches := x.End >= c.Log.LogEndOffset || (c.Activity().IsAssumedToServe() && x.End >= start)
	leader := p.Ruling.LeaderCopy
	isForked := holder.Log.DivergesFrom(c.Log) || (leader != nil && holder.Log.DivergesFrom(leader.Log))
	return hasRecords && isSound && reaches && !isForked
}

// isReadAfter reports whether a copy is that of the leader, and was read after a follower had last changed its
// leader-epoch-checkpoint. leader may be nil.
func (p partition) isReadAfter(leader, follower *model.Copy) bool {
	leads := leader != nil && leader == p.Ruling.LeaderCopy && !p.Ruling.Guess
	if !leads || leader == follower || !leader.Activity().IsAssumedToServe() {
		return false
	}
	written := follower.TimeOf(follower.Log.Partition.EpochsFile)
	return !written.IsZero() && written.Add(model.CopySlack).UnixMilli() < leader.Disk.Window.SettledBeforeMs()
}

// electionSlackMs is how long after its election a leader usually has written its epoch.
const electionSlackMs = 400

// wasInStep reports whether a replica followed the partition for as long as a stopped one can have deleted the records below
// an offset. Brokers stop one after the other, so that holds within the lag of an in-sync follower, unless the other one's
// leader-epoch-checkpoint has changed in between.
func (p partition) wasInStep(other, stopped *model.Copy, start int64) bool {
	if other.Disk == nil || stopped.Disk == nil {
		return false
	}
	timing := stopped.Timing()
	ranMs, isDated := model.WatermarkWrittenMs(other)
	stoppedMs, isStopDated := model.WatermarkWrittenMs(stopped)
	cutMs := stopped.TimeOf(stopped.Log.Partition.EpochsFile).UnixMilli()
	isCutDated := isStopDated && cutMs <= stoppedMs+timing.Watermarks().UsualMs // a later time is that of a copy or a repair
	hasMissed := func(leftMs, endMs int64) bool {
		return leftMs+timing.FollowerLag().UsualMs < endMs || (isCutDated && leftMs <= cutMs)
	}
	if isDated && isStopDated && hasMissed(ranMs+timing.Watermarks().UsualMs, stoppedMs) {
		return false
	}
	if len(p.Changes) == 0 || p.Stale {
		return other.Log.Partition.LogDir.CleanShutdown && stopped.Log.Partition.LogDir.CleanShutdown
	}
	return !hasMissed(p.inSyncUntilMs(other, epochBelow(other, start)))
}

// inSyncUntilMs returns until when a replica was in sync with a leader of at least some epoch, and until when there was one.
func (p partition) inSyncUntilMs(c *model.Copy, since int32) (leftMs, ledMs int64) {
	for i, change := range p.Changes {
		if change.Leader < 0 {
			continue
		}
		ledMs = max(change.TimeMs, p.Cluster.State.EndTimeMs)
		if i+1 < len(p.Changes) {
			ledMs = p.Changes[i+1].TimeMs
		}
		if !c.Broker.In(change.ISR) || change.LeaderEpoch < since {
			continue
		}
		leftMs = ledMs
		if c.Broker.Is(change.Leader) { // the write of its successor's epoch is no deletion
			leftMs += electionSlackMs
		}
	}
	return leftMs, ledMs
}

// epochBelow returns the leader epoch of a copy's last record below an offset, or -1.
func epochBelow(c *model.Copy, offset int64) int32 {
	return max(c.Log.Epochs().At(offset-1), c.Log.Credible().EpochFor(offset-1))
}

// mayBeUndoneByElection reports whether a lagging replica was elected after a copy can have deleted the records that a holder has
// below an offset. Newer records are not the deleted ones. A tiered log also begins again after a truncation, without a deletion.
func (p partition) mayBeUndoneByElection(holder, c *model.Copy, start int64) bool {
	if p.Tiered() && model.LocalStart(c) >= start {
		return false
	}
	var inSync []int32
	for _, change := range p.Changes {
		if change.Leader < 0 {
			continue
		}
		isLagging := c.Broker.In(inSync) && !slices.Contains(inSync, change.Leader)
		if isLagging && change.LeaderEpoch > epochBelow(holder, start) {
			return true
		}
		inSync = change.ISR
	}
	return false
}

// mayBeByRetention reports whether retention can have let another replica begin at an offset, below which a holder has records.
func (p partition) mayBeByRetention(holder *model.Copy, start int64) bool {
	if slices.ContainsFunc(p.Remote.Held, func(s check.RemoteSegment) bool { return s.To <= start }) {
		return false // retention would have deleted that segment too
	}
	beginsSegment := func(c *model.Copy) bool {
		return model.LocalStart(c) >= start || model.SegmentBase(c.Log, start) == start
	}
	last := p.Metadata.Last()
	live := p.ReadableLive()
	if !p.AbsentReplicas().Any() && !slices.ContainsFunc(live, beginsSegment) {
		return false
	}
	if last == nil || p.Stale {
		return true
	}
	newestMs := newestBelowMs(holder, start)
	if newestMs < 0 || (p.Changes[0].FromSnapshot && newestMs < p.Changes[0].TimeMs) { // the settings of that time are unknown
		return true
	}
	ageMs := max(p.Cluster.State.EndTimeMs, holder.Log.MaxTimestamp) - newestMs
	return MayHaveExpired(p.Partition, ageMs, holder.Log.Bytes, true)
}

// newestBelowMs returns a time that the newest record below an offset has reached, or -1.
func newestBelowMs(c *model.Copy, offset int64) int64 {
	ms, _ := c.Log.TimesAround(offset)
	for b, err := range c.Log.Blocks(offset-1, offset) {
		if err == nil && b.Whole() && !b.Summary { // the comparison of the replicas reports a failed read
			ms = max(ms, b.MaxTimestamp)
		}
	}
	return ms
}

// The brokers' server.properties are taken to keep at least this much, if they are not among the inputs.
const (
	leastRetentionMs    = 3_600_000
	leastRetentionBytes = 1 << 20
)

// MayHaveExpired reports whether the lowest retention that the topic has had removes records of some age, from a log of some
// size. Kafka's defaults stand for unknown settings, unless isLenient is set.
func MayHaveExpired(of *model.Partition, ageMs, bytes int64, isLenient bool) bool {
	p := partition{of}
	if p.isOnlyCompacted() && len(p.PolicyChanges()) < 2 {
		return false
	}
	offsets := []int64{clusterstate.Now}
	for _, change := range p.RetentionChanges() {
		offsets = append(offsets, change.Offset)
	}
	exceeds := func(amount int64, limit clusterstate.Setting, least int64) bool {
		isUnknown := isLenient && limit.Assumed
		return (isUnknown && amount >= least) || (limit.Int() >= 0 && amount >= limit.Int())
	}
	return slices.ContainsFunc(offsets, func(offset int64) bool {
		config := p.Config().At(offset)
		return exceeds(ageMs, config.Get(clusterstate.RetentionMs), leastRetentionMs) || exceeds(bytes, config.Get(clusterstate.RetentionBytes), leastRetentionBytes)
	})
}

// LaterStartFinding reports that a replica begins after some offsets which a holder serves. It is unrepairable if the replica has
// no segment of them left.
func LaterStartFinding(p *model.Partition, c *model.Copy, holder model.BrokerRef, offsets replica.Span) finding.Finding {
	f := finding.Finding{Code: finding.LogStartsDiffer, Severity: finding.Warning, Count: 1, Next: check.Next(finding.LogStartsDiffer),
		At:      check.Subject{Partition: p.Name, TopicID: p.TopicID, Broker: c.Broker.Name}.At(c.Dir),
		Summary: fmt.Sprintf("it begins at offset %d, but %s serves %s", offsets.To, holder.Label(), words.Offsets(offsets.From, offsets.To))}
	f.At.From = offsets.From
	f.At.To = offsets.To
	if model.LocalStart(c) >= offsets.To {
		f.Severity = finding.Damage
		f.Unrepairable = true
	}
	return f
}
