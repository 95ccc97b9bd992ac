package loss

import (
	"math"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/broker/processes"
	"kafsck/epoch"
	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// cleanSuccession is the rule for every truncation, whether a copy, a file of kafsck prestart or a server log shows it.
// If the metadata prove that each leader from epoch e up to epoch until had every committed record, then what
// those leaders lacked was never committed. It returns the last of their elections, or nil without such proof.
// See also withdrawRefuted.
func cleanSuccession(p *model.Partition, e, until int32) (last *kraft.Change) {
	first := firstChangeOf(p, e)
	isOutlived := p.Ruling.Outline != nil && endsBefore(p, until) // a stopped broker's metadata end when it went down
	isUnknown := first < 0 || p.Stale || isOutlived
	if isUnknown || crashedInPlace(p, e, math.MaxInt64) {
		return nil
	}
	for i := first + 1; i < len(p.Changes); i++ {
		before := &p.Changes[i-1]
		c := &p.Changes[i]
		switch {
		case !c.LeaderWritten:
		case before.LeaderEpoch >= until:
			return last
		case c.Unclean || mayHideElection(before, c):
			return nil
		case c.Leader < 0:
		case mayHaveLostData(p, e, c), returnedWithNewDisk(p, c):
			return nil
		default:
			last = c
		}
	}
	return last
}

// firstChangeOf returns the index of the change from which on the metadata show what followed epoch e, or -1.
func firstChangeOf(p *model.Partition, e int32) int {
	if e >= 0 && e == epochBeforeSnapshot(p) {
		return 0
	}
	return slices.IndexFunc(p.Changes, func(c kraft.Change) bool { return c.LeaderEpoch == e })
}

// epochBeforeSnapshot returns the last epoch of which the metadata have expired, if they still show who had its committed
// records, and else -1. The partition went offline, and a snapshot with its ELR then replaced the earlier records.
func epochBeforeSnapshot(p *model.Partition) int32 {
	if len(p.Changes) == 0 {
		return -1
	}
	first := &p.Changes[0]
	isOffline := first.Leader < 0 && len(first.ELR) > 0
	if !isOffline || !first.FromSnapshot || first.Uncertain {
		return -1
	}
	return first.LeaderEpoch - 1
}

// mayHideElection reports whether the metadata do not show how a partition got from one state to the next.
func mayHideElection(before, c *kraft.Change) bool {
	isNext := c.PartitionEpoch == before.PartitionEpoch+1 && (c.Leader < 0 || slices.Contains(before.ISR, c.Leader))
	return c.Uncertain || (c.FromSnapshot && !isNext)
}

// mayHaveLostData reports whether a cleanly elected leader may have lost records of epoch e or later in a crash.
func mayHaveLostData(p *model.Partition, e int32, elected *kraft.Change) bool {
	crashed := crashedInPlace(p, elected.LeaderEpoch, max(elected.TimeMs+p.Cluster.Timing.Unflushed().LongestMs, firstWriteMs(p, elected.LeaderEpoch)))
	return crashed || uncleanRestart(p, e, elected)
}

// firstWriteMs returns the time of the first batch of an epoch, or 0. A crash that this batch has survived removed nothing
// of earlier epochs, but one before it may have, however long the leader had led. In a compacted log, the first batch that
// is left says nothing.
func firstWriteMs(p *model.Partition, e int32) int64 {
	leader := p.Ruling.LeaderCopy
	if !leader.Readable() {
		return 0
	}
	first, found := lists.Find(leader.Log.Lineage, func(r epoch.Range) bool { return r.Epoch >= e })
	switch {
	case !found:
		return math.MaxInt64
	case first.From > model.StartOrLogEnd(leader, e), first.From <= leader.Log.LogStartOffset && first.From > 0:
		return 0
	}
	return leader.Log.EpochStarted[first.Epoch]
}

// inheritsEpoch reports whether every leader after epoch e, up to epoch until, had all records of e: it had written them
// itself, or had caught up with such a leader afterwards. No election then explains that it lacks some, so it has lost data.
func inheritsEpoch(p *model.Partition, e, until int32) bool {
	first := slices.IndexFunc(p.Changes, func(c kraft.Change) bool { return c.LeaderEpoch == e && c.Leader >= 0 })
	if first < 0 {
		return false
	}
	complete := []int32{p.Changes[first].Leader}
	for i := first + 1; i < len(p.Changes) && p.Changes[i].LeaderEpoch <= until; i++ {
		c := &p.Changes[i]
		if c.Leader < 0 || c.LeaderEpoch == e {
			continue
		}
		if !slices.Contains(complete, c.Leader) {
			return false
		}
		if !c.LeaderWritten { // a follower joins the ISR only once it has reached the start of the current epoch
			complete = append(complete, lists.Without(c.ISR, func(id int32) bool { return slices.Contains(p.Changes[i-1].ISR, id) })...)
		}
	}
	return true
}

// crashedInPlace reports whether the leader of an epoch may have crashed before a time, and then led on in that epoch.
// Its followers truncate to what it has left, so a later leader can lack committed records although no election shows it.
func crashedInPlace(p *model.Partition, e int32, beforeMs int64) bool {
	if slices.ContainsFunc(p.Crashes, func(c model.Crash) bool { return c.LeaderEpoch == e && c.InPlace && c.FirstMs() < beforeMs }) {
		return true
	}
	// Crashes lists only those that are certain, and that no in-sync replica survived.
	for i := range p.Changes {
		c := &p.Changes[i]
		if c.LeaderEpoch != e {
			continue
		}
		until := int64(math.MaxInt64)
		if i+1 < len(p.Changes) {
			until = p.Changes[i+1].Offset
		}
		for _, run := range p.Cluster.Runs[c.Leader] {
			isReplaced := c.Offset < run.Replaced.Offset && run.Replaced.Offset < until
			if !isReplaced || p.Processes().Ending(&run) <= processes.BeganShutdown {
				continue
			}
			if seenMs, _ := clusterstate.LastSeenMs(p.Cluster.State, p.Cluster.Timing, run.Registered.Offset, run.Down.Offset, run.Down.TimeMs); seenMs < beforeMs {
				return true
			}
		}
	}
	return false
}

// withdrawRefuted takes back the proof of each clean election whose leader turns out to have lacked a committed record,
// such as one below a high watermark. That leader had lost data, so the records after it may have been committed too.
func withdrawRefuted(losses []model.Loss) {
	var refuted []string
	for l := range lists.Pointers(losses) {
		for _, e := range l.Evidence {
			if e.Kind == commitment.CleanElectionKind && l.Committed == commitment.Yes {
				refuted = lists.AppendNew(refuted, e.Source)
			}
		}
	}
	isRefuted := func(e commitment.Evidence) bool {
		return e.Kind == commitment.CleanElectionKind && slices.Contains(refuted, e.Source)
	}
	for l := range lists.Pointers(losses) {
		if l.Committed == commitment.No && slices.ContainsFunc(l.Evidence, isRefuted) {
			l.Evidence = lists.Without(l.Evidence, isRefuted)
			l.Committed = commitment.Weigh(l.Evidence)
		}
	}
}

// epochAfter returns the first leader epoch above e that a log knows, or -1.
func epochAfter(log *model.Copy, e int32) int32 {
	next := int32(-1)
	for _, x := range slices.Concat(log.Log.CredibleLoaded(), log.Log.Lineage.Rebuild()) {
		if x.Epoch > e && (next < 0 || x.Epoch < next) {
			next = x.Epoch
		}
	}
	return next
}

// lastToShorten returns the last epoch whose leader can have removed the end of epoch e from a log. That is the next one
// that the log knows. If nothing was written since, it can be any.
func lastToShorten(log *model.Copy, e int32) int32 {
	if next := epochAfter(log, e); next >= 0 {
		return next
	}
	beginsAtEnd := func(x epoch.Entry) bool { return x.Epoch > e && x.StartOffset == log.Log.LogEndOffset }
	if x, found := lists.Find(log.Log.Credible(), beginsAtEnd); found {
		return x.Epoch
	}
	return math.MaxInt32
}

// cleanElectionWitness prepares, for each epoch that has ended, the proof that every election since was clean. Stale
// metadata cannot prove that, because they may lack an unclean election.
func cleanElectionWitness(p *model.Partition, leader *model.Copy) commitment.Witness {
	if p.Stale || p.Metadata.Part == nil {
		return nil
	}
	w := &commitment.CleanElection{Source: p.Cluster.State.Source.Name, Numbering: p.Cluster.Numbering(), Files: p.Cluster.State.Source.Files, After: map[int32]commitment.CleanSuccession{}}
	for _, e := range epochsWithLeader(p) {
		next, clean := nextElection(p, e)
		if next == nil || (!clean && !stillFollows(p, leader, next)) {
			continue
		}
		until := next.LeaderEpoch
		if leader == p.Ruling.LeaderCopy {
			until = max(until, lastToShorten(leader, e))
		} else if live := p.ReadableLive(); p.Ruling.Leader == nil && len(live) > 0 {
			until = max(until, lastToShorten(model.MostRecent(live), e))
		}
		if cleanSuccession(p, e, until) == nil {
			continue
		}
		start, ok := successorStart(p, leader, next.Leader, next.LeaderEpoch)
		if !ok {
			continue
		}
		// A candidate may have been elected later, with less than the leaders in between had.
		own, ownStart := firstElectionIn(p, leader, e)
		hadLess := clean && own != nil && ownStart < start
		if hadLess && cleanSuccession(p, e, own.LeaderEpoch) != nil {
			next, start = own, ownStart
		}
		if inheritsEpoch(p, e, max(until, next.LeaderEpoch)) {
			continue
		}
		w.After[e] = commitment.CleanSuccession{Leader: next.Leader, Epoch: next.LeaderEpoch, Start: start, MetadataOffset: next.Offset,
			OlderTail: olderTail(leader, e, start)}
	}
	if len(w.After) == 0 {
		return nil
	}
	return w
}

// epochsWithLeader returns the epochs in which the metadata show that some broker led, in ascending order.
func epochsWithLeader(p *model.Partition) (epochs []int32) {
	if e := epochBeforeSnapshot(p); e >= 0 {
		epochs = append(epochs, e)
	}
	for _, c := range p.Changes {
		if c.Leader >= 0 {
			epochs = append(epochs, c.LeaderEpoch)
		}
	}
	return lists.Distinct(epochs)
}

// olderTail counts the offsets below start if a log has only epochs before e there. A replica that stops with unreplicated
// records can be elected from the ELR without ever having followed the leader of e.
func olderTail(log *model.Copy, e int32, start int64) int64 {
	last := log.Log.Lineage.At(start - 1)
	if log.Log.Sparse { // the cleaner may have removed that batch
		last = log.EpochAt(start - 1)
	}
	if last < 0 || last >= e || hasEpoch(log, e) {
		return 0
	}
	return start - log.Log.LogStartOffset
}

// firstElectionIn returns the election of the first epoch after e that has batches in a log, and where they
// begin. It is nil if there is none, or if retention or compaction may have moved that beginning.
func firstElectionIn(p *model.Partition, log *model.Copy, e int32) (*kraft.Change, int64) {
	lineage := log.Log.Lineage
	i := slices.IndexFunc(lineage, func(r epoch.Range) bool { return r.Epoch > e })
	if i <= 0 || lineage[i-1].To != lineage[i].From {
		return nil, 0
	}
	run := lineage[i]
	k := slices.IndexFunc(p.Changes, func(c kraft.Change) bool { return c.LeaderEpoch == run.Epoch && c.Leader >= 0 })
	if k < 0 {
		return nil, 0
	}
	return &p.Changes[k], run.From
}

// stillFollows reports whether a log continues the epoch of a clean election, and lacks what that election dropped. A
// later unclean election could have brought those records back, unless it elected this same replica.
func stillFollows(p *model.Partition, log *model.Copy, elected *kraft.Change) bool {
	return !elected.Unclean && hasEpoch(log, elected.LeaderEpoch) && !slices.ContainsFunc(p.Changes, func(c kraft.Change) bool {
		mayBringBack := c.Uncertain || (c.Unclean && c.Leader != log.Broker.ID)
		return c.Offset >= elected.Offset && mayBringBack
	})
}

// nextElection returns the first election of a leader after epoch e, and whether it and all later ones were clean. It
// returns nil if there was none, or if the metadata do not go back to e.
func nextElection(p *model.Partition, e int32) (next *kraft.Change, clean bool) {
	clean = true
	reached := firstChangeOf(p, e) == 0
	for c := range lists.Pointers(p.Changes) {
		reached = reached || c.LeaderEpoch == e
		if c.LeaderEpoch <= e || !c.LeaderWritten || c.Leader < 0 {
			continue
		}
		if !reached {
			return nil, false
		}
		if next == nil {
			next = c
		}
		clean = clean && !c.Unclean && !c.Uncertain
	}
	return next, clean
}

// uncleanRestart reports whether the next leader restarted without a clean shutdown between the start of epoch e
// and its election. It may then have lost records that it had not flushed. A restart before it last joined the ISR does
// not count, because it had caught up by then.
func uncleanRestart(p *model.Partition, e int32, next *kraft.Change) bool {
	from := int64(-1)
	for _, c := range p.Changes {
		if c.LeaderEpoch == e {
			from = c.Offset
			break
		}
	}
	for i := 1; i < len(p.Changes) && p.Changes[i].Offset <= next.Offset; i++ {
		c := &p.Changes[i]
		before := &p.Changes[i-1]
		hasJoined := slices.Contains(c.ISR, next.Leader) && !slices.Contains(before.ISR, next.Leader)
		if (hasJoined && c.Offset < next.Offset) || c.HasCaughtUp(next.Leader, before) {
			from = max(from, c.Offset)
		}
	}
	return p.Processes().Worst(next.Leader, from, next.Offset) > processes.BeganShutdown
}
