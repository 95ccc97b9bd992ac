package missed

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
)

var marginMs = model.ClockMargin.Milliseconds()

// absence is a time in which a replica was out of sync while another one led, or of which the cluster state says nothing.
type absence struct {
	model.Period
	// isKnown is set if the cluster state shows it, and isOngoing if it has not ended.
	isKnown, isOngoing bool
	// isStillAway is set if the cluster state shows that it has not ended, even if it does not show its beginning.
	isStillAway bool
	// beganEmpty is set if the replica may have fetched the entire log in that time.
	beganEmpty bool
	// precedesLoss is set if an unclean election has followed, which can explain the same missing records.
	precedesLoss bool
	// retentionMs is the lowest delete.retention.ms of that time. If isAssumed is set, it is only Kafka's default.
	retentionMs int64
	isAssumed   bool
}

// isTooLong reports whether the absence is known to have been longer than tombstones and markers are kept.
func (a absence) isTooLong() bool { return a.isKnown && a.ToMs-a.FromMs > a.retentionMs }

// absencesOf returns the times in which the holder can have missed what the witness's cleaner removed.
func absencesOf(p *model.Partition, holder, witness *model.Copy) (list []absence) {
	add := func(a absence, from, to int64) {
		a.retentionMs, a.isAssumed = retentionIn(p, witness, from, to)
		list = append(list, a)
	}
	newest := newestMs(p, witness)
	if len(p.Changes) == 0 || !holder.Broker.Known {
		add(absence{Period: model.Period{ToMs: newest}, isOngoing: true}, clusterstate.Now, clusterstate.Now)
		return list
	}
	var left *kraft.Change
	var inSyncMs int64 // the time of the last change that has the holder in the ISR
	var beganEmpty, lostRecords bool
	addKnown := func(toMs, to int64) {
		isOngoing := to == clusterstate.Now
		if left.FromSnapshot { // it began earlier
			add(absence{Period: model.Period{FromMs: inSyncMs, ToMs: toMs}, isOngoing: isOngoing, isStillAway: isOngoing}, left.Offset, to)
		}
		add(absence{Period: model.Period{FromMs: left.TimeMs, ToMs: toMs}, isKnown: true, isOngoing: isOngoing, isStillAway: isOngoing, beganEmpty: beganEmpty}, left.Offset, to)
	}
	for i := range p.Changes {
		c := &p.Changes[i]
		switch {
		case i == 0 && c.FromSnapshot && c.PartitionEpoch > 0:
			add(absence{Period: model.Period{ToMs: c.TimeMs}}, c.Offset, c.Offset)
		case i > 0 && followsGap(&p.Changes[i-1], c):
			add(absence{Period: model.Period{FromMs: p.Changes[i-1].TimeMs, ToMs: c.TimeMs}}, c.Offset, c.Offset)
		}
		isInSync := holder.Broker.In(c.ISR)
		if left == nil && !isInSync && c.Leader >= 0 {
			left = c
			beganEmpty = i == 0
			lostRecords = false
		}
		beganEmpty = beganEmpty || !holder.Broker.In(c.Replicas)
		// The witness may have compacted its log against records that this election then lost.
		if c.Unclean && !witness.Broker.Is(c.Leader) {
			lostRecords = true
			list = lists.Filter(list, absence.isTooLong)
			for earlier := range lists.Pointers(list) {
				earlier.precedesLoss = true
			}
		}
		if left != nil && isInSync {
			if !lostRecords {
				addKnown(c.TimeMs, c.Offset)
			}
			left = nil
		}
		if isInSync {
			inSyncMs = c.TimeMs
		}
	}
	stateEndMs := max(p.Cluster.State.EndTimeMs, lists.Last(p.Changes).TimeMs)
	switch {
	case left != nil && !lostRecords:
		addKnown(max(stateEndMs, newest), clusterstate.Now)
	case left == nil && !holder.Hot() && witness.Log.MaxTimestamp > stateEndMs+marginMs:
		// The only metadata may be those of the holder's own disk, which end when it stopped.
		add(absence{Period: model.Period{FromMs: stateEndMs, ToMs: newest}, isOngoing: true}, clusterstate.Now, clusterstate.Now)
	}
	return list
}

// followsGap reports whether the metadata may lack changes between two neighbours.
func followsGap(before, c *kraft.Change) bool {
	return (c.Uncertain && !before.Uncertain) || (c.FromSnapshot && c.PartitionEpoch > before.PartitionEpoch)
}

// newestMs returns the latest time at which a replica is known to have been written.
func newestMs(p *model.Partition, c *model.Copy) int64 {
	ms := c.Log.MaxTimestamp
	if p.Cluster.State != nil {
		ms = max(ms, p.Cluster.State.EndTimeMs)
	}
	return ms
}

// retentionIn returns the lowest delete.retention.ms on a broker between two offsets of the cluster state.
func retentionIn(p *model.Partition, c *model.Copy, from, to int64) (ms int64, isAssumed bool) {
	config := p.Config()
	if c.Broker.Known {
		config = config.OnBroker(c.Broker.ID)
	}
	offsets := []int64{from, to}
	for _, change := range model.SettingChanges(p.Cluster.State, p.Metadata.Topic, clusterstate.DeleteRetentionMs) {
		if from < change.Offset && change.Offset < to {
			offsets = append(offsets, change.Offset)
		}
	}
	at := func(offset int64) clusterstate.Setting { return config.At(offset).Get(clusterstate.DeleteRetentionMs) }
	lowest := at(lists.MinBy(offsets, func(offset int64) int64 { return at(offset).Int() }))
	return lowest.Int(), lowest.Origin == clusterstate.KafkaDefault && lowest.Assumed
}

// LowestRetention returns the lowest delete.retention.ms that a copy's broker is known to have had. If isAssumed is set, that
// is only Kafka's default.
func LowestRetention(p *model.Partition, c *model.Copy) (ms int64, isAssumed bool) {
	from := int64(clusterstate.Now)
	if len(p.Changes) > 0 {
		from = p.Changes[0].Offset
	}
	return retentionIn(p, c, from, clusterstate.Now)
}

// InSyncUntilMs returns the time at which a replica fell behind, if it may have been out of sync at a moment. Otherwise it
// returns that moment.
func InSyncUntilMs(p *model.Partition, c *model.Copy, ms int64) int64 {
	earliest := ms
	for _, a := range absencesOf(p, c, c) {
		// The time before the oldest snapshot says nothing about a copy whose own metadata reach beyond it.
		precedesMetadata := !a.isKnown && a.FromMs == 0 && a.ToMs <= c.Disk.End().EarliestMs
		if a.isOngoing || (ms <= a.ToMs && !precedesMetadata) {
			earliest = min(earliest, a.FromMs)
		}
	}
	return earliest
}

// mayHaveTruncated reports whether the cluster state shows an event in which a replica can have dropped the records that
// its log was compacted against. After a crash, only the followers do that.
func mayHaveTruncated(p *model.Partition, witness *model.Copy) bool {
	isRebuilt := len(p.Changes) > 0 && p.Cluster.IsFromRebuild(&p.Changes[0])
	hasFollowed := slices.ContainsFunc(p.Crashes, func(c model.Crash) bool { return !c.Pending && !witness.Broker.Is(c.Leader) })
	return isRebuilt || hasFollowed || slices.ContainsFunc(p.Changes, func(c kraft.Change) bool { return c.Unclean })
}

// gap is a range in which neither log has a record at every offset.
type gap struct {
	replica.Span
	// previousMs and nextMs are the timestamps of the batches around it, or -1.
	previousMs, nextMs int64
	// fetchedByMs is a time at which the holder had the batch after it, or 0.
	fetchedByMs int64
	// isOwn is set if the holder was the leader when it was written.
	isOwn bool
	// absence is the one in which the holder can have missed it.
	absence absence
}

// allows reports whether the holder can have fetched a gap at the end of an absence, whatever the length of that.
func (x *pair) allows(a absence, g *gap) bool {
	if g.From >= x.end {
		_, isUncopied := x.holder.UncopiedUpTo()
		mayHaveFetched := x.p.SeemsHot(x.holder) && !a.isStillAway
		if isUncopied || mayHaveFetched {
			return false
		}
	}
	hadItBefore := g.fetchedByMs > 0 && g.fetchedByMs <= a.FromMs
	wasWrittenLater := !a.isOngoing && g.previousMs > a.ToMs+marginMs
	return !g.isOwn && !hadItBefore && !wasWrittenLater
}

// outlasts reports whether an absence can have been longer than the tombstones and markers of a gap were kept.
func (a absence) outlasts(g *gap) bool {
	from := a.FromMs
	if !a.isKnown {
		from = max(from, g.previousMs)
	}
	to := a.ToMs
	if !a.isKnown && g.fetchedByMs > 0 {
		to = min(to, g.fetchedByMs)
	}
	return to-from > a.retentionMs
}

// fitsCleanedBatch reports whether an absence explains why the witness's cleaner has taken a record out of a batch. It had
// seen a later record of that key, so no default of delete.retention.ms counts against it, unless records were lost.
func (x *pair) fitsCleanedBatch(a absence, g *gap) bool {
	wasAway := a.isKnown || x.neverHad(g)
	return x.allows(a, g) && (a.outlasts(g) || (a.isAssumed && wasAway && !x.hasOtherCause))
}

// fitsMissingBatch reports whether an absence explains why the witness lacks an entire batch. That needs more evidence,
// because the alternative is a loss.
func (x *pair) fitsMissingBatch(a absence, g *gap) bool {
	isCredible := a.isKnown || !x.hasOtherCause
	if !isCredible || !x.allows(a, g) || g.From >= x.cleanedByOthers() {
		return false
	}
	if x.neverHad(g) {
		isSettingUnknown := a.isAssumed && x.p.Metadata.Topic == nil
		return a.outlasts(g) || isSettingUnknown
	}
	// Producers can choose their timestamps, and one from before the topic existed is not the time of the write.
	isDated := len(x.p.Changes) > 0 && g.nextMs >= x.p.Changes[0].TimeMs-marginMs
	wasWrittenEarlier := isDated && !a.beganEmpty && g.nextMs < a.FromMs-x.p.Cluster.Timing.FollowerLag().UsualMs-marginMs
	return a.outlasts(g) && !wasWrittenEarlier
}

// neverHad reports whether the holder's own cleaner cannot have made a gap.
func (x *pair) neverHad(g *gap) bool {
	l := x.holder.Log
	if g.From >= min(x.end, lists.Last(l.Segments).BaseOffset) {
		return true
	}
	// The possible bound would turn the records that it has missed into a loss, whenever its file is deleted.
	return !l.Partition.IsLoose() && g.From >= l.Partition.Cleaner().Proved
}

// cleanedByOthers returns the offset below which the cleaner of another replica than the holder can have worked. The
// witness can have fetched its gaps from any of them.
func (x *pair) cleanedByOthers() (offset int64) {
	for _, c := range x.p.ReadableLive() {
		if c != x.holder {
			offset = max(offset, c.Log.CleanedBelow().Possible)
		}
	}
	return offset
}
