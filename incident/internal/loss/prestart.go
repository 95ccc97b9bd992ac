package loss

import (
	"fmt"
	"slices"

	"kafsck/commitment"
	"kafsck/diff"
	"kafsck/incident/internal/model"
	"kafsck/internal/base/lists"
	"kafsck/replica"
)

// withoutCleaned leaves out what the cleaner has removed from a log since kafsck prestart kept the holder. Such a file
// can be older than the tombstones and markers that would explain the difference.
func withoutCleaned(log, holder *model.Copy, list []diff.Gone) []diff.Gone {
	return slices.DeleteFunc(list, func(g diff.Gone) bool {
		isHole := (g.Reason == diff.Absent || g.Reason == diff.Latest) && g.To <= log.Log.LogEndOffset
		return isHole && log.EpochAt(g.To-1) == holder.EpochAt(g.To-1)
	})
}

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
		isEnd := c.State == replica.Prestart || isLeftByTruncation(p, c)
		if !isEnd || len(c.Log.Lineage) == 0 {
			continue
		}
		first := c.Log.Lineage[0]
		l, found := lists.Find(held, func(l model.Loss) bool {
			return l.Counts() && *l.From == first.From && slices.Contains(l.Copies, c.Ref())
		})
		from := max(model.StartOrLogEnd(log, first.Epoch+1), log.Log.LogStartOffset)
		keepsMore := func(other *model.Copy) bool {
			isKept := other.State == replica.Prestart && other.Broker == c.Broker && other.Readable()
			return isKept && other.Log.Lineage.At(first.From-1) == first.Epoch && first.Epoch >= 0
		}
		// The cleaner may have emptied the offsets between the base of the first segment and its first batch.
		to := max(c.Log.Segments[0].BaseOffset, 0)
		if !found || from >= to || slices.ContainsFunc(p.Copies, keepsMore) {
			continue
		}
		claim := fmt.Sprintf("broker %s had these offsets before a start, but kafsck prestart kept its log only from offset %d on", c.Broker.Name, to)
		if c.State == replica.Deleted {
			claim = fmt.Sprintf("broker %s had these offsets before a truncation, but its .deleted files begin only at offset %d", c.Broker.Name, to)
		}
		t := trace(from, to, l.Cause, commitment.Evidence{Kind: commitment.LaterRecordKind, Says: l.Committed, Source: c.Ref().File, Claim: claim})
		t.Committed = l.Committed
		t.Election = l.Election
		traces = append(traces, t)
	}
	return traces
}

// isLeftByTruncation reports whether a copy consists of .deleted files that are not from retention or the cleaner.
func isLeftByTruncation(p *model.Partition, c *model.Copy) bool {
	if c.State != replica.Deleted || len(c.Log.Lineage) == 0 {
		return false
	}
	first := c.Log.Lineage[0]
	return slices.ContainsFunc(p.ReadableLive(), func(own *model.Copy) bool {
		isReplaced := own.Log.LogEndOffset <= first.From || own.EpochAt(first.From) > first.Epoch
		return own.Broker == c.Broker && own.Log.LogStartOffset < first.From && isReplaced
	})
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
