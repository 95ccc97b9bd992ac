package loss

import (
	"fmt"
	"slices"

	"kafsck/diff"
	"kafsck/format/restorecall"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// If the running cluster has named a leader on another broker, an outline stands for its log. This file has what differs then:
// epochs decide where the outline has no batch.

// goneBesideOutline returns the records that a holder has, and that the leader lacks.
func goneBesideOutline(p *model.Partition, outline, holder *model.Copy) ([]diff.Gone, error) {
	from := max(outline.Log.LogStartOffset, holder.Log.LogStartOffset, p.DeletedIn(holder))
	gone := inOtherEpochs(p, outline, holder, from)
	var holes []diff.Gone
	if p.Asked != nil {
		for _, s := range spans.Clip(p.Asked.LeaderLacks, from, holder.Log.LogEndOffset) {
			holes = append(holes, diff.Gone{From: s.From, To: s.To, Reason: diff.Absent, Unsure: true})
		}
	}
	gone = append(gone, subtract(holes, diff.SpansOf(gone))...)
	lists.SortStableBy(gone, func(g diff.Gone) int64 { return g.From })
	start, end := outline.Content().Bounds()
	if holder.State == replica.Live || max(start, from) >= min(end, holder.Log.LogEndOffset) {
		return gone, nil
	}
	// The replica's batches are the leader's, but its gaps and its damage are its own.
	differing, err := diff.Missing(outline.Content(), holder.Content(), from, false)
	if err != nil {
		return nil, err
	}
	same := spans.Gaps(diff.SpansOf(differing), max(start, from), end)
	gone = subtract(gone, same)
	others := lists.Filter(differing, func(g diff.Gone) bool { return g.Reason == diff.Other && !p.CompactedAt(g.From) })
	gone = append(gone, subtract(others, diff.SpansOf(gone))...)
	lists.SortStableBy(gone, func(g diff.Gone) int64 { return g.From })
	return gone, nil
}

// standsForRunningLeader reports whether a log is what the running cluster has shown of its leader, or a replica in sync with that.
func standsForRunningLeader(p *model.Partition, c *model.Copy) bool {
	isInSync := p.Asked != nil && p.Asked.StandsForLeader && c == p.Ruling.LeaderCopy
	return c.IsOutline || isInSync
}

// lacksValuesByItself reports whether a value that a compacted replica once had, and lacks now in the same history, shows no loss of
// the partition. Its own cleaner may be ahead of the leader's, and a log that was moved aside may have missed the tombstone.
func lacksValuesByItself(p *model.Partition, c *model.Copy) bool {
	return p.Asked.IsSynced() && c == p.Ruling.LeaderCopy && (c.Broker != *p.Ruling.Leader || c.WasMovedAside())
}

// withoutSharedValues leaves of a holder's latest values only those at which the leader has a later epoch. A replica that has
// fetched a compacted log lacks the entries of the epochs that the cleaner had emptied, so its own files may not show that fork.
func withoutSharedValues(p *model.Partition, holder *model.Copy, gone []diff.Gone) (out []diff.Gone) {
	for _, g := range gone {
		if g.Reason == diff.Latest {
			e := holder.EpochAt(g.From)
			fork, found := lists.Find(p.Asked.State.Log.Epochs, func(x restorecall.Epoch) bool { return x.Epoch > e })
			if !found || fork.Start >= g.To || holder.EpochAt(g.To-1) != e {
				continue
			}
			g = diff.Gone{From: max(g.From, fork.Start), To: g.To, Reason: diff.Other}
		}
		out = append(out, g)
	}
	return out
}

// inOtherEpochs returns a holder's offsets at which the leader has another epoch, or has ended.
func inOtherEpochs(p *model.Partition, outline, holder *model.Copy, from int64) (gone []diff.Gone) {
	leader := outline.Log
	if known := model.SurveyOf(p).Log.Epochs; len(known) > 0 { // nothing shows what the leader has below its first entry
		from = max(from, known[0].Start)
	}
	for i, r := range holder.Log.Lineage {
		begin := max(r.From, from)
		if leader.Credible().Has(r.Epoch) {
			begin = max(begin, model.StartOrLogEnd(outline, r.Epoch+1))
		} else if r.Epoch < 0 || leadsUpToLeader(p, outline, holder, i) {
			continue
		}
		// A leader that has fetched a compacted log lacks the entries of the epochs that the cleaner had emptied.
		theirs := leader.Credible().EpochFor(begin)
		mayBeCleaned := p.Compacted() && 0 <= theirs && theirs < r.Epoch
		for _, g := range []diff.Gone{
			{From: begin, To: min(r.To, leader.LogEndOffset), Reason: diff.Other, Unsure: mayBeCleaned},
			{From: max(begin, leader.LogEndOffset), To: r.To, Reason: diff.Absent},
		} {
			if g.From < g.To {
				gone = append(gone, subtract([]diff.Gone{g}, spans.Merge(diff.SpansOf(gone)))...)
			}
		}
	}
	lists.SortStableBy(gone, func(g diff.Gone) int64 { return g.From })
	return gone
}

// leadsUpToLeader reports whether an epoch of a holder, of which the leader has no entry, precedes records that both have.
func leadsUpToLeader(p *model.Partition, outline, holder *model.Copy, index int) bool {
	r := holder.Log.Lineage[index]
	for _, later := range holder.Log.Lineage[index+1:] {
		if holder.State != replica.Deleted && later.Epoch > r.Epoch && outline.EpochAt(later.From) == later.Epoch {
			return true
		}
	}
	live := p.ReadableLive()
	return p.Asked != nil && r.To <= p.Asked.From && live[0].EpochAt(r.To-1) == r.Epoch && !p.Asked.MayForkEarlier
}

// outlineReach returns up to which offset the leader continues the history of a replica that ends too early.
func outlineReach(p *model.Partition, outline, c *model.Copy) int64 {
	if p.Asked == nil || p.Asked.From < p.Asked.End {
		return 0
	}
	if short := shortNow(p, c); short != nil {
		fork, _ := short.forkIn(p, outline)
		return max(fork, outline.Log.LogStartOffset)
	}
	return outline.Log.LogEndOffset
}

// findBeyondAllEnds finds what is lost although the leader in this disk's metadata is another broker, because the cluster has said
// where each of the other replicas ends.
func (j *Finder) findBeyondAllEnds() (err error) {
	if _, isKnown := j.p.EndOfOthers(); isKnown {
		j.p.Losses, err = beyondEnds(j.p, j.p.ReadableLive()[0])
	}
	return err
}

// leadersHoles returns the offsets that the leader lacks within its log, and that no copy has.
func leadersHoles(p *model.Partition, held []model.Loss) (out []model.Loss) {
	if p.Asked == nil {
		return nil
	}
	var inCopies []replica.Span
	for _, l := range held {
		inCopies = append(inCopies, replica.Span{From: *l.From, To: *l.To})
	}
	for _, hole := range p.Asked.LeaderLacks {
		for _, s := range spans.Gaps(spans.Merge(inCopies), max(hole.From, p.Asked.State.Log.Start), hole.To) {
			l := trace(s.From, s.To, model.CauseMissingRange)
			l.ToExact = true
			out = append(out, l)
		}
	}
	return out
}

// mayBeInLeader reports whether a trace concerns offsets of which nothing shows that the leader lacks them.
func mayBeInLeader(p *model.Partition, outline *model.Copy, l *model.Loss) bool {
	if l.Basis != "trace" || l.From == nil {
		return false
	}
	_, sharedEnd := outline.Content().Bounds()
	inLatestEpoch := len(l.Epochs) == 0 || slices.Max(l.Epochs) >= outline.Log.Credible().Latest()
	isRunning := slices.ContainsFunc(p.ReadableLive(), func(c *model.Copy) bool { return c.Log.Partition.LogDir.Live })
	mayBeNewer := isRunning && inLatestEpoch && *l.From >= outline.Log.LogEndOffset
	isOnlyAcknowledged := l.Acknowledged != commitment.AckedUnknown && l.Election == nil
	isUncompared := isOnlyAcknowledged && sharedEnd <= *l.From && *l.From < outline.Log.LogEndOffset
	return mayBeNewer || isUncompared
}

// settleBesideCluster completes the losses of a partition whose leader the running cluster has named.
func (j *Finder) settleBesideCluster() {
	p := j.p
	leader := p.Ruling.LeaderCopy
	if leader.IsOutline {
		p.Losses = slices.DeleteFunc(p.Losses, func(l model.Loss) bool { return mayBeInLeader(p, leader, &l) })
	}
	for l := range lists.Pointers(p.Losses) {
		// The answer stands for the other disks.
		l.MayHaveMore = nil
		l.AskFor = nil
	}
	a := p.Asked
	if a == nil {
		return
	}
	p.Losses = slices.DeleteFunc(p.Losses, func(l model.Loss) bool {
		isBare := isOnlyAnElection(&l)
		a.HadUncleanElection = a.HadUncleanElection || (isBare && l.Cause == model.CauseUnclean)
		return isBare
	})
	own := p.ReadableLive()[0]
	wasLast := model.StandingOf(p.Changes, own.Broker) == model.LastInSync
	isFirst := true
	for l := range lists.Pointers(p.Losses) {
		isOfFork := l.Basis == "copy" && slices.Contains(l.Copies, own.Ref())
		hasNoCause := l.Election == nil && l.Cause == model.CauseUnknown
		if isOfFork && hasNoCause && wasLast && l.Committed == commitment.Yes {
			l.Cause = model.CauseUnclean
		}
		if isOfFork && isFirst && a.MayForkEarlier {
			l.Uncounted = fmt.Sprintf("the leader's epochs begin at offset %d, so the logs may diverge earlier", a.From)
		}
		isFirst = isFirst && !isOfFork
	}
	all := p.Losses
	p.Losses = nil
	for _, l := range all {
		switch {
		case !isFailoverTail(p, leader, &l, all):
			p.Losses = append(p.Losses, l)
		case l.Basis == "copy":
			a.Tail = append(a.Tail, l)
		}
	}
}

// isOnlyAnElection reports whether nothing but the metadata suggests a loss.
func isOnlyAnElection(l *model.Loss) bool {
	return l.To == nil && !slices.ContainsFunc(l.Evidence, func(e commitment.Evidence) bool {
		return e.Kind != commitment.UncleanElectionKind && e.Kind != commitment.LostDisksKind
	})
}

// epochsOfFailover returns how far one failover raises the leader epoch. A partition with unreplicated records is busy, so the new
// leader soon writes in that epoch. If its log goes on in a later one, there have been further elections without a record, as
// when all replicas crash.
func epochsOfFailover(p *model.Partition) int32 {
	if p.Cluster.UsesZooKeeper() { // that controller may raise it again when it shrinks the ISR
		return 2
	}
	return 1
}

// isFailoverTail reports whether a loss may be what every failover leaves: records above the high watermark. Where the metadata
// on this disk show the next election, they have graded it. Otherwise it is a tail unless something speaks against that.
func isFailoverTail(p *model.Partition, leader *model.Copy, l *model.Loss, all []model.Loss) bool {
	if l.From == nil || l.To == nil {
		return false
	}
	e := p.Asked.Epoch
	if len(l.Epochs) > 0 {
		e = slices.Max(l.Epochs)
	} else if e < 0 {
		e = p.ReadableLive()[0].Log.LatestEpoch()
	}
	isSuspect := func(other model.Loss) bool {
		isOfSameEpoch := len(other.Epochs) == 0 || slices.Contains(other.Epochs, e)
		isAcknowledged := other.Acknowledged != commitment.AckedUnknown && other.Counts()
		hasOtherCause := other.Cause != model.CauseUnknown && other.Cause != model.CauseNotReplicated
		hasSign := other.Committed == commitment.Yes || hasOtherCause || isAcknowledged
		// An ordinary failover truncates no committed record, so it explains nothing that follows one.
		adjoins := other.To != nil && *other.To == *l.From
		precedes := other.Committed == commitment.Yes && adjoins && lists.ContainsAny(other.Copies, l.Copies)
		return precedes || (isOfSameEpoch && hasSign)
	}
	if slices.ContainsFunc(all, isSuspect) {
		return false
	}
	if !l.Counts() {
		return true
	}
	next := lastToShorten(leader, e)
	if !endsBefore(p, next) {
		return false
	}
	hadPeer := model.StandingOf(p.Changes, p.ReadableLive()[0].Broker) <= model.HasInSyncPeer
	isElected := next <= e+epochsOfFailover(p) && !model.UncleanAfter(p, e) && !p.Asked.MayForkEarlier
	return hadPeer && isElected && isAboveWatermark(p, l)
}

// endsBefore reports whether the metadata among the inputs do not reach an epoch.
func endsBefore(p *model.Partition, e int32) bool {
	last := lists.LastOrNil(p.Changes)
	return last == nil || last.LeaderEpoch < e
}

// isAboveWatermark reports whether the copies of a loss had a high watermark at or below it.
func isAboveWatermark(p *model.Partition, l *model.Loss) bool {
	var watermarks []int64
	for c := range p.ReadableCopies {
		isOfLoss := slices.Contains(l.Copies, c.Ref()) || (l.Basis == "trace" && c.State == replica.Live)
		if isOfLoss && c.Log.HighWatermark != nil {
			watermarks = append(watermarks, *c.Log.HighWatermark)
		}
	}
	isLive := slices.ContainsFunc(l.Copies, func(c model.CopyRef) bool { return c.State == replica.Live })
	if len(watermarks) == 0 { // a broker writes its first checkpoint only after some seconds
		return isLive
	}
	return slices.Max(watermarks) <= *l.From
}

// NoteAtRisk lists the losses that a start removes from the disk of a broker beside the running cluster.
func NoteAtRisk(p *model.Partition) {
	if p.Asked == nil {
		return
	}
	for l := range model.Pieces(p.Losses) {
		has := func(state replica.State) bool {
			return slices.ContainsFunc(l.Copies, func(c model.CopyRef) bool { return c.State == state })
		}
		if l.Counts() && len(l.Copies) > 0 && !has(replica.Prestart) {
			p.Asked.AtRisk = append(p.Asked.AtRisk, model.AtRisk{Span: replica.Span{From: *l.From, To: *l.To}, IsLive: has(replica.Live)})
		}
	}
}
