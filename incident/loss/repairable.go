package loss

import (
	"cmp"
	"context"
	"iter"
	"math"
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
	if own.State != replica.Live {
		return nil
	}
	search := newRepairSearch(p, own)
	for l := range lists.Pointers(losses) {
		isDefect := cut || slices.Contains([]string{model.CauseDamage, model.CauseMissingRange, model.CauseRecordLoss}, l.Cause)
		if !l.Counts() || l.Basis != "copy" || !isDefect {
			continue
		}
		from := *l.From
		if cut {
			from = min(from, leader.Log.LogEndOffset)
		}
		var err error
		l.MendedBy, err = search.sources(from, *l.To, cut)
		if bundle.IsMissing(err) {
			j.Estimates.Add(err)
			l.MendedBy = likelySources(p, own, l)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// likelySources stands in for a repairSearch where bundles lack the headers around a hole. It names the other live
// replicas that hold a loss, if c has an intact batch after it. In a compacted log, only the batches show that.
func likelySources(p *model.Partition, c *model.Copy, l *model.Loss) (out []model.BrokerRef) {
	if last := lists.LastOrNil(c.Log.Lineage); last == nil || last.To <= *l.To || p.CompactedAt(*l.From) {
		return nil
	}
	for _, holder := range l.Copies {
		if holder.State == replica.Live && holder.Broker != c.Broker {
			out = append(out, holder.Broker)
		}
	}
	return out
}

// repairSearch finds the brokers from which a repair fills the holes of one log.
type repairSearch struct {
	compactedDonors
	isCompacted bool
	copyOf      map[*replica.Log]*model.Copy
}

func newRepairSearch(p *model.Partition, c *model.Copy) *repairSearch {
	s := &repairSearch{compactedDonors{p: p, copy: c, found: map[int64]*model.Copy{}}, p.Compacted() || c.Log.Sparse, map[*replica.Log]*model.Copy{c.Log: c}}
	for _, o := range p.ReadableLive() {
		if o.Broker != c.Broker && !o.Log.Swapped && (s.isCompacted || !o.Log.Sparse) {
			s.others, s.copyOf[o.Log] = append(s.others, o), o
		}
	}
	return s
}

// sources names the brokers that fill all holes in [from, to). It returns nil if there is no hole, or if one cannot be filled or
// was not examined. hasIntact is set if those offsets also have batches that are not lost themselves.
func (s *repairSearch) sources(from, to int64, hasIntact bool) (out []model.BrokerRef, err error) {
	log := s.copy.Log
	if s.p.Assumed || log.Swapped || to > log.LogEndOffset { // an assumed pairing supplies no repair
		return nil, nil
	}
	read := &logread.Reader{Ctx: context.Background()}
	t := splice.NewTarget(read, log, s.isCompacted)
	t.Blocks = func(l *replica.Log, from, to int64) iter.Seq[block.Block] {
		return logread.Each(read, diff.Exact(s.copyOf[l].Content()).Blocks(from, to))
	}
	var h splice.Hole
	var bytes int64
	begin := intactBefore(t, from, s.isCompacted)
	isAtStart := log.LogStartOffset <= from && len(log.Lineage) > 0 && from < log.Lineage[0].From
	if isAtStart { // no batch precedes the hole, as after the oldest segments were emptied
		h.From = from
		if s.isCompacted {
			h.From = log.LogStartOffset
		}
		begin = h.From
	}
	for b := range t.Blocks(log, begin, log.LogEndOffset) {
		bytes += b.Length
		isOutOfOrder := b.Flaws == 0 && b.Base < h.From
		lacksRecord := s.isCompacted && !hasIntact && b.Flaws == 0 && b.Base < to && from < b.Next()
		if bytes > maxMendBytes || isOutOfOrder || lacksRecord {
			return nil, read.Err()
		}
		if b.Flaws != 0 {
			h.Headers = append(h.Headers, b)
			h.Bytes += b.Length
			continue
		}
		h.Next, h.To = &b, b.Base
		isGap := h.From < h.To && !(s.isCompacted && hasIntact)
		if (h.Prev != nil || isAtStart) && (h.Headers != nil || isGap) {
			sources, err := s.fill(t, &h)
			if sources == nil {
				return nil, cmp.Or(err, read.Err())
			}
			for _, l := range sources {
				out = lists.AppendNew(out, s.copyOf[l].Broker)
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

// fill returns the logs that fill one hole.
func (s *repairSearch) fill(t *splice.Target, h *splice.Hole) ([]*replica.Log, error) {
	if s.isCompacted {
		donor, err := s.of(t, *h)
		if donor == nil {
			return nil, err
		}
		return []*replica.Log{donor.Log}, nil
	}
	donors, err := donorsFor(s.copy.Log, h.Span, model.Logs(s.others))
	if err != nil {
		return nil, err
	}
	return t.Sources(h, donors...), nil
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
func intactBefore(t *splice.Target, at int64, mayHaveGap bool) int64 {
	const most = 64 // the most damaged batches to step over
	for i := 0; i < most && at > t.Log.LogStartOffset; i++ {
		found := slices.Collect(t.Blocks(t.Log, at-1, at))
		for distance := int64(2); len(found) == 0 && mayHaveGap && distance/2 <= at-t.Log.LogStartOffset; distance = 2 * min(distance, math.MaxInt64/2) {
			found = slices.Collect(t.Blocks(t.Log, at-distance, at))
		}
		if len(found) == 0 {
			break
		}
		at = lists.Last(found).Base
		if lists.Last(found).Flaws == 0 {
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
			refs, err := newRepairSearch(p, c).sources(k.From, k.To, true)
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
