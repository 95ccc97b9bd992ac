package loss

import (
	"slices"

	"kafsck/diff"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// belowSegments returns the records of a holder that the leader lacks below its first local segment, in ascending order.
func belowSegments(p *model.Partition, leader, holder *model.Copy) ([]diff.Gone, error) {
	removed, err := heldBelowStart(p, leader, holder)
	if err != nil {
		return nil, err
	}
	forked, err := forkedBelowStart(p, leader, holder)
	replaced := spans.Merge(append(forked, p.ReplacedBelowSegments(leader, holder)...))
	gone := subtract(removed, replaced)
	for _, s := range replaced {
		gone = append(gone, diff.Gone{From: s.From, To: s.To, Reason: diff.Other})
	}
	lists.SortStableBy(gone, func(g diff.Gone) int64 { return g.From })
	return gone, err
}

// forkedBelowStart returns the offsets below the leader's log start at which it never had the holder's records. Retention does not
// explain those. The leader's own files no longer show that, but a copy that begins earlier can.
func forkedBelowStart(p *model.Partition, leader, holder *model.Copy) ([]replica.Span, error) {
	start := leader.Log.LogStartOffset
	witness := witnessOfFork(p, leader, holder)
	if witness == nil {
		return nil, nil
	}
	gone, err := goneFrom(p, witness, holder)
	if err != nil {
		return nil, err
	}
	gone, retries, err := diff.MatchRetries(witness.Content(), holder.Content(), gone)
	var again []replica.Span
	for _, r := range retries {
		again = append(again, r.Span)
	}
	if p.Compacted() {
		again = append(again, storedAsResent(holder, gone)...)
	}
	fork := holder.Log.SharedEnd(witness.Log)
	gone = lists.Filter(gone, func(g diff.Gone) bool { return g.Reason == diff.Other || g.From >= fork })
	forked := spans.Clip(spans.Merge(diff.SpansOf(gone)), 0, start)
	return spans.Without(forked, spans.Merge(again)), err
}

// witnessOfFork returns the most recent log of the leader's history that has left the holder's below the leader's start, or nil.
func witnessOfFork(p *model.Partition, leader, holder *model.Copy) (witness *model.Copy) {
	start := leader.Log.LogStartOffset
	if holder.Log.LogStartOffset >= start {
		return nil
	}
	for c := range p.ReadableCopies {
		l := c.Log
		beginsEarlier := c.State == replica.Live && l.LogStartOffset < start && c.IsRelatedTo(holder)
		isBetween := holder.Log.LatestEpoch() < l.LatestEpoch() && l.LatestEpoch() <= leader.Log.LatestEpoch()
		if !beginsEarlier || !isBetween || l.DivergesFrom(leader.Log) {
			continue
		}
		isMoreRecent := witness == nil || replica.CompareRecency(l, witness.Log) > 0
		if isMoreRecent && holder.Log.DivergesFrom(l) && holder.Log.SharedEnd(l) < start {
			witness = c
		}
	}
	if witness == nil || mayHaveLedAgain(p, leader, holder, witness.Log.LatestEpoch()) {
		return nil
	}
	return witness
}

// mayHaveLedAgain reports whether an unclean election after an epoch may have made the holder's history that of the leader again.
func mayHaveLedAgain(p *model.Partition, leader, holder *model.Copy, after int32) bool {
	return slices.ContainsFunc(kraft.ChangesBetween(p.Changes, after+1, leader.Log.LatestEpoch()), func(elected kraft.Change) bool {
		hadLeftHolder := func(c *model.Copy) bool {
			isFromBefore := c.Readable() && c.Broker.Is(elected.Leader) && c.Log.LatestEpoch() < elected.LeaderEpoch
			return isFromBefore && holder.Log.DivergesFrom(c.Log)
		}
		return elected.Unclean && !slices.ContainsFunc(p.Copies, hadLeftHolder)
	})
}
