package loss

import (
	"fmt"
	"slices"

	"kafsck/epoch"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// mayBeFailover reports whether the only sign of a loss is that a broker has truncated records which nothing proves
// committed. Every failover leaves that, and one broker's logs without metadata cannot rule it out.
func mayBeFailover(p *model.Partition, losses []model.Loss) bool {
	isElsewhere := func(c model.CopyRef) bool { return c.State != replica.Prestart }
	return p.Ruling.Guess && len(p.Live()) == 1 && !slices.ContainsFunc(losses, func(l model.Loss) bool {
		return l.Committed == commitment.Yes || slices.ContainsFunc(l.Copies, isElsewhere)
	})
}

// beforeKeptEnds returns the offsets that a log lacks directly before the lost records in a file of kafsck prestart.
// The start has truncated more than was kept there, as after damage far from the end. The .deleted files of a truncation
// lack their beginning too, because Kafka cuts the first segment in place.
func beforeKeptEnds(p *model.Partition, log *model.Copy, held []model.Loss) (traces []model.Loss) {
	for c := range p.ReadableCopies {
		l, found := lists.Find(held, func(l model.Loss) bool { return l.Counts() && slices.Contains(l.Copies, c.Ref()) })
		if !found {
			continue
		}
		start := *l.From
		e := c.Log.Epochs().At(start)
		isEnd := c.State == replica.Prestart || model.IsLeftByTruncation(p, c, start, e)
		beginsInOtherCopy := len(l.Epochs) > 0 && l.Epochs[0] != e
		if !isEnd || beginsInOtherCopy {
			continue
		}
		from := max(model.StartOrLogEnd(log, e+1), startOnBroker(p, log), p.DeletedIn(c))
		// The cleaner may have emptied the offsets between the base of a segment and its first batch.
		to := max(model.SegmentBase(c.Log, start), 0)
		keepsMore := func(other *model.Copy) bool {
			isKept := other.State == replica.Prestart && other.Broker == c.Broker && other.Readable()
			return isKept && hasHistoryIn(other, e, to-1, to)
		}
		claim := fmt.Sprintf("broker %s had these offsets before a start, but kafsck prestart kept its log only from offset %d on", c.Broker.Name, to)
		if c.State == replica.Deleted {
			claim = fmt.Sprintf("broker %s had these offsets before a truncation, but its .deleted files begin only at offset %d", c.Broker.Name, to)
		}
		isUncompared := start == p.StartOf(log) && from < start
		if isUncompared {
			to = start
			claim = fmt.Sprintf("broker %s had these offsets in an earlier epoch, but the leader's segments for them were not copied", c.Broker.Name)
		} else if from >= to || hasHistoryIn(c, e, from, to) || slices.ContainsFunc(p.Copies, keepsMore) {
			continue
		}
		t := trace(from, to, l.Cause, commitment.Evidence{Kind: commitment.LaterRecordKind, Says: l.Committed, Source: c.Ref().File, Claim: claim})
		t.Committed = l.Committed
		t.Election = l.Election
		if isUncompared { // producers may have sent some of them again
			t.Records = nil
		}
		traces = append(traces, t)
	}
	return traces
}

// hasHistoryIn reports whether a copy has batches of epoch e or an earlier one in [from, to). The .deleted files of a
// truncation can follow those that the cleaner has since left of the next epoch.
func hasHistoryIn(c *model.Copy, e int32, from, to int64) bool {
	return slices.ContainsFunc(c.Log.Lineage, func(r epoch.Range) bool { return r.Epoch <= e && r.From < to && from < r.To })
}

// TruncatedAtStart returns what a replica has lost since kafsck prestart kept the end of its log. It needs no leader.
func (j *Finder) TruncatedAtStart(own *model.Copy) ([]model.Loss, error) {
	losses, _, err := j.Under(own)
	if err != nil {
		return nil, err
	}
	unflushed, err := beyondKeptEnds(j.p, own, losses)
	last := j.p.Metadata.Last()
	inSync := last != nil && last.Leader >= 0 && own.Broker.In(last.ISR)
	losses = slices.DeleteFunc(losses, func(l model.Loss) bool {
		isKept := slices.ContainsFunc(l.Copies, func(c model.CopyRef) bool { return c.State == replica.Prestart && c.Broker == own.Broker })
		mayFetchAgain := !inSync && *l.From >= own.Log.LogEndOffset
		return !isKept || !l.Counts() || mayFetchAgain
	})
	return slices.Concat(losses, beforeKeptEnds(j.p, own, losses), unflushed), err
}
