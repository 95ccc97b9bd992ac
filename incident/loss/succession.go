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
	since := inSyncSince{epochBegan: -1, joined: map[int32]int64{}}
	if p.Changes[first].LeaderEpoch == e {
		since.epochBegan = p.Changes[first].Offset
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
		case mayHaveLostData(p, since.elected(before, c), c), returnedWithNewDisk(p, c):
			return nil
		default:
			last = c
		}
		since.add(before, c)
	}
	return last
}

// inSyncSince has the metadata offsets from which on a restart can have cost a broker records of an epoch. A restart
// before it last joined the ISR does not count, because it had caught up by then.
type inSyncSince struct {
	epochBegan int64 // -1 if the metadata begin later
	joined     map[int32]int64
}

func (s inSyncSince) add(before, c *kraft.Change) {
	for _, id := range c.ISR {
		if !slices.Contains(before.ISR, id) {
			s.joined[id] = c.Offset
		}
	}
}

// elected returns that offset for the leader that c elects.
func (s inSyncSince) elected(before, c *kraft.Change) int64 {
	if c.HasCaughtUp(c.Leader, before) {
		return c.Offset
	}
	if offset, hasJoined := s.joined[c.Leader]; hasJoined {
		return offset
	}
	return s.epochBegan
}

// firstChangeOf returns the index of the change from which on the metadata show what followed epoch e, or -1.
func firstChangeOf(p *model.Partition, e int32) int {
	if e >= 0 && e == epochBeforeSnapshot(p) {
		return 0
	}
	rest := kraft.ChangesFrom(p.Changes, e)
	if len(rest) == 0 || rest[0].LeaderEpoch != e {
		return -1
	}
	return len(p.Changes) - len(rest)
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

// mayHaveLostData reports whether a cleanly elected leader may have lost records in a crash: as the leader, or in a
// restart without a clean shutdown between a metadata offset and its election.
func mayHaveLostData(p *model.Partition, since int64, elected *kraft.Change) bool {
	crashed := crashedInPlace(p, elected.LeaderEpoch, max(elected.TimeMs+p.Cluster.Timing.Unflushed().LongestMs, firstWriteMs(p, elected.LeaderEpoch)))
	return crashed || p.Processes().Worst(elected.Leader, since, elected.Offset) > processes.BeganShutdown
}

// firstWriteMs returns the time of the first batch of an epoch, or 0. A crash that this batch has survived removed nothing
// of earlier epochs, but one before it may have, however long the leader had led. In a compacted log, the first batch that
// is left says nothing.
func firstWriteMs(p *model.Partition, e int32) int64 {
	leader := p.Ruling.LeaderCopy
	if !leader.Readable() {
		return 0
	}
	i := leader.Log.Epochs().FirstFrom(e)
	if i == len(leader.Log.Lineage) {
		return math.MaxInt64
	}
	first := leader.Log.Lineage[i]
	if first.From > model.StartOrLogEnd(leader, e) || (first.From <= leader.Log.LogStartOffset && first.From > 0) {
		return 0
	}
	return leader.Log.EpochStarted[first.Epoch]
}

// inheritsEpoch reports whether every leader after epoch e, up to epoch until, had all records of e: it had written them
// itself, or had caught up with such a leader afterwards. No election then explains that it lacks some, so it has lost data.
func inheritsEpoch(p *model.Partition, e, until int32) bool {
	led := firstWithLeader(p, e)
	if led == nil {
		return false
	}
	complete := []int32{led.Leader}
	for i := len(p.Changes) - len(kraft.ChangesAfter(p.Changes, e)); i < len(p.Changes) && p.Changes[i].LeaderEpoch <= until; i++ {
		c := &p.Changes[i]
		if c.Leader < 0 {
			continue
		}
		if !slices.Contains(complete, c.Leader) {
			return false
		}
		if !c.LeaderWritten { // a follower joins the ISR only once it has reached the start of the current epoch
			complete = lists.AppendNew(complete, lists.Without(c.ISR, func(id int32) bool { return slices.Contains(p.Changes[i-1].ISR, id) })...)
		}
	}
	return true
}

// firstWithLeader returns the first change of an epoch in which some broker leads, or nil.
func firstWithLeader(p *model.Partition, e int32) *kraft.Change {
	for c := range lists.Pointers(kraft.ChangesIn(p.Changes, e)) {
		if c.Leader >= 0 {
			return c
		}
	}
	return nil
}

// crashedInPlace reports whether the leader of an epoch may have crashed before a time, and then led on in that epoch.
// Its followers truncate to what it has left, so a later leader can lack committed records although no election shows it.
func crashedInPlace(p *model.Partition, e int32, beforeMs int64) bool {
	if slices.ContainsFunc(p.Crashes, func(c model.Crash) bool { return c.LeaderEpoch == e && c.InPlace && c.FirstMs() < beforeMs }) {
		return true
	}
	// Crashes lists only those that are certain, and that no in-sync replica survived.
	changes := kraft.ChangesFrom(p.Changes, e)
	for i := 0; i < len(changes) && changes[i].LeaderEpoch == e; i++ {
		c := &changes[i]
		until := int64(math.MaxInt64)
		if i+1 < len(changes) {
			until = changes[i+1].Offset
		}
		for run := range lists.Pointers(p.Processes().Timeline.ReplacedBetween(c.Leader, c.Offset, until)) {
			if p.Processes().Ending(run) <= processes.BeganShutdown {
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
	listed, written := log.Log.CredibleLoaded().EpochAfter(e), log.Log.Epochs().Rebuilt().EpochAfter(e)
	if listed < 0 || written < 0 {
		return max(listed, written)
	}
	return min(listed, written)
}

// lastToShorten returns the last epoch whose leader can have removed the end of epoch e from a log. That is the next one
// that the log knows. If nothing was written since, it can be any.
func lastToShorten(log *model.Copy, e int32) int32 {
	if next := epochAfter(log, e); next >= 0 {
		return next
	}
	if log.Log.LatestEpoch() <= e {
		return math.MaxInt32
	}
	beginsAtEnd := func(x epoch.Entry) bool { return x.Epoch > e && x.StartOffset == log.Log.LogEndOffset }
	if x, found := lists.Find(log.Log.Credible(), beginsAtEnd); found {
		return x.Epoch
	}
	return math.MaxInt32
}

// cleanElectionWitness prepares, for each of the epochs that has ended, the proof that every election since was clean. Stale
// metadata cannot prove that, because they may lack an unclean election.
func cleanElectionWitness(p *model.Partition, leader *model.Copy, epochs []int32) commitment.Witness {
	if p.Stale || p.Metadata.Part == nil {
		return nil
	}
	w := &commitment.CleanElection{Source: p.Cluster.State.Source.Name, Numbering: p.Cluster.Numbering(), Files: p.Cluster.State.Source.Files, After: map[int32]commitment.CleanSuccession{}}
	doubts := lastDoubtsOf(p, leader)
	for _, e := range epochs {
		next := nextElection(p, e)
		clean := doubts.epoch <= e
		if next == nil || (!clean && !doubts.stillFollows(leader, next)) {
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

// olderTail counts the offsets below start if a log has only epochs before e there. A replica that stops with unreplicated
// records can be elected from the ELR without ever having followed the leader of e.
func olderTail(log *model.Copy, e int32, start int64) int64 {
	last := log.Log.Epochs().At(start - 1)
	if log.Log.Sparse { // the cleaner may have removed that batch
		last = log.EpochAt(start - 1)
	}
	if last < 0 || last >= e || hasEpoch(log, e) {
		return 0
	}
	return max(start-log.Log.LogStartOffset, 0)
}

// firstElectionIn returns the election of the first epoch after e that has batches in a log, and where they
// begin. It is nil if there is none, or if retention or compaction may have moved that beginning.
func firstElectionIn(p *model.Partition, log *model.Copy, e int32) (*kraft.Change, int64) {
	lineage := log.Log.Lineage
	i := log.Log.Epochs().FirstFrom(e + 1)
	if i == 0 || i == len(lineage) || lineage[i-1].To != lineage[i].From {
		return nil, 0
	}
	return firstWithLeader(p, lineage[i].Epoch), lineage[i].From
}

// lastDoubts has the last changes of a partition that were, or may have been, unclean. A field is the lowest value of its
// type if there is none.
type lastDoubts struct {
	epoch  int32 // of such an election
	offset int64 // of such a change, unless it certainly elected the broker of the leading log
}

func lastDoubtsOf(p *model.Partition, leader *model.Copy) lastDoubts {
	d := lastDoubts{math.MinInt32, math.MinInt64}
	for c := range lists.Pointers(p.Changes) {
		if isElection(c) && (c.Unclean || c.Uncertain) {
			d.epoch = c.LeaderEpoch
		}
		if c.Uncertain || (c.Unclean && c.Leader != leader.Broker.ID) {
			d.offset = c.Offset
		}
	}
	return d
}

func isElection(c *kraft.Change) bool { return c.LeaderWritten && c.Leader >= 0 }

// stillFollows reports whether a log continues the epoch of a clean election, and lacks what that election dropped. A
// later unclean election could have brought those records back, unless it elected this same replica.
func (d lastDoubts) stillFollows(log *model.Copy, elected *kraft.Change) bool {
	return !elected.Unclean && hasEpoch(log, elected.LeaderEpoch) && d.offset < elected.Offset
}

// nextElection returns the first election of a leader after epoch e. It returns nil if there was none, or if the metadata
// do not show that some broker led in e.
func nextElection(p *model.Partition, e int32) *kraft.Change {
	wasLed := firstWithLeader(p, e) != nil || (e >= 0 && e == epochBeforeSnapshot(p))
	if !wasLed {
		return nil
	}
	for c := range lists.Pointers(kraft.ChangesAfter(p.Changes, e)) {
		if isElection(c) {
			return c
		}
	}
	return nil
}
