package loss

import (
	"context"
	"iter"
	"slices"

	"kafsck/diff"
	"kafsck/diff/splice"
	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/logread"
)

// maxMendBytes limits the bytes read to find a repair source.
const maxMendBytes = 256 << 20

// findRepairSources sets MendedBy on the losses that a repair can undo. These are the losses of a log that is damaged,
// or that its start truncates at damage, and whose records another replica can supply.
func (j *Finder) findRepairSources(leader *model.Copy, losses []model.Loss) error {
	p := j.p
	cut := leader.Clipped
	own := leader
	if cut {
		i := slices.IndexFunc(p.Copies, func(c *model.Copy) bool { return c.Index == leader.Index })
		if i < 0 {
			return nil
		}
		own = p.Copies[i]
	}
	if own.State != replica.Live || p.Compacted() {
		return nil
	}
	for l := range lists.Pointers(losses) {
		isDefect := cut || l.Cause == model.CauseDamage || l.Cause == model.CauseMissingRange
		if !l.Counts() || l.Basis != "copy" || !isDefect {
			continue
		}
		from := *l.From
		if cut {
			from = min(from, leader.Log.LogEndOffset)
		}
		var err error
		l.MendedBy, err = repairSources(p, own, from, *l.To)
		if bundle.IsMissing(err) {
			j.Estimates.Add(err)
			l.MendedBy = likelySources(own, l)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// likelySources stands in for repairSources where bundles lack the headers around a hole. It names the other live
// replicas that hold a loss, if c has an intact batch after it.
func likelySources(c *model.Copy, l *model.Loss) (out []model.BrokerRef) {
	if last := lists.LastOrNil(c.Log.Lineage); last == nil || last.To <= *l.To {
		return nil
	}
	for _, holder := range l.Copies {
		if holder.State == replica.Live && holder.Broker != c.Broker {
			out = append(out, holder.Broker)
		}
	}
	return out
}

// repairSources names the brokers from which a repair fills all holes in [from, to) of c. It returns nil
// if there is no hole, or if one cannot be filled or was not examined.
func repairSources(p *model.Partition, c *model.Copy, from, to int64) (out []model.BrokerRef, err error) {
	if p.Assumed { // an assumed pairing supplies no repair
		return nil, nil
	}
	log := c.Log
	if log.Sparse || log.Swapped || to > log.LogEndOffset {
		return nil, nil
	}
	var others []*replica.Log
	copyOf := map[*replica.Log]*model.Copy{log: c}
	for _, o := range p.ReadableLive() {
		if o.Broker != c.Broker && !o.Log.Swapped && !o.Log.Sparse {
			others, copyOf[o.Log] = append(others, o.Log), o
		}
	}
	read := &logread.Reader{Ctx: context.Background()}
	t := splice.NewTarget(read, log, false)
	t.Blocks = func(l *replica.Log, from, to int64) iter.Seq[block.Block] {
		return logread.Each(read, diff.Exact(copyOf[l].Content()).Blocks(from, to))
	}
	var h splice.Hole
	var bytes int64
	begin := intactBefore(t, from)
	isAtStart := log.LogStartOffset <= from && len(log.Lineage) > 0 && from < log.Lineage[0].From
	if isAtStart { // no batch precedes the hole, as after the oldest segments were emptied
		begin = from
		h.From = from
	}
	for b := range t.Blocks(log, begin, log.LogEndOffset) {
		bytes += b.Length
		isOutOfOrder := b.Flaws == 0 && b.Base < h.From
		if bytes > maxMendBytes || isOutOfOrder {
			return nil, read.Err()
		}
		if b.Flaws != 0 {
			h.Headers = append(h.Headers, b)
			continue
		}
		h.Next, h.To = &b, b.Base
		if (h.Prev != nil || isAtStart) && (h.Headers != nil || h.From < h.To) {
			donors, err := donorsFor(log, h.Span, others)
			if err != nil {
				return nil, err
			}
			sources := t.Sources(&h, donors...)
			if sources == nil {
				return nil, read.Err()
			}
			for _, l := range sources {
				out = lists.AppendNew(out, copyOf[l].Broker)
			}
		}
		if h = (splice.Hole{Prev: &b, Span: replica.Span{From: b.Next()}}); b.Base >= to {
			break
		}
	}
	if h.Headers != nil || h.From < to {
		out = nil
	}
	return out, read.Err()
}

// donorsFor returns the logs that may have some of what log lacks in a hole.
func donorsFor(log *replica.Log, hole replica.Span, others []*replica.Log) (donors []*replica.Log, err error) {
	holdings, err := splice.Holders(log, hole, others...)
	for _, h := range holdings {
		if len(h.Offsets(splice.OtherHistory)) == 0 {
			donors = append(donors, h.Log)
		}
	}
	return donors, err
}

// intactBefore returns the base of the intact batch before an offset, or the log end if none is near.
func intactBefore(t *splice.Target, at int64) int64 {
	const most = 64 // the most damaged batches to step over
	for i := 0; i < most && at > t.Log.LogStartOffset; i++ {
		found := slices.Collect(t.Blocks(t.Log, at-1, at))
		if len(found) == 0 {
			break
		}
		at = found[0].Base
		if found[0].Flaws == 0 {
			return at
		}
	}
	return t.Log.LogEndOffset
}

// FindKeptRepairSources finds the replicas that can repair the ranges in which follower and leader differ.
func FindKeptRepairSources(p *model.Partition, leader, follower *model.Copy, kept []model.KeptRange) error {
	for k := range lists.Pointers(kept) {
		if k.Kind != diff.Damaged && k.Kind != diff.MissingRange {
			continue
		}
		for _, c := range []*model.Copy{follower, leader} {
			refs, err := repairSources(p, c, k.From, k.To)
			if err != nil {
				return err
			}
			if len(refs) > 0 {
				k.MendedBy = refs
				break
			}
		}
	}
	return nil
}
