package loss

import (
	"slices"

	"kafsck/diff"
	"kafsck/incident/internal/model"
	"kafsck/replica"
)

// maxMendBytes limits the bytes read to find a repair source.
const maxMendBytes = 256 << 20

// maxMends limits the ranges for which a repair source is sought.
const maxMends = 256

// findRepairSources finds for losses of a log that is damaged, or cut by its start at damage, the replicas that
// have what it lacks: those from which a repair takes it, so that nothing is lost.
func findRepairSources(p *model.Partition, leader *model.Copy, losses []model.Loss) error {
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
	for i := range losses[:min(len(losses), maxMends)] {
		l := &losses[i]
		if !l.Counts() || l.Basis != "copy" || !cut && l.Cause != model.CauseDamage && l.Cause != model.CauseMissingRange {
			continue
		}
		from := *l.From
		if cut {
			from = min(from, leader.Log.LogEndOffset)
		}
		var err error
		if l.MendedBy, err = repairSources(p, own, from, *l.To); err != nil {
			return err
		}
	}
	return nil
}

// repairSources names the brokers that have, whole, all that is damaged or missing in [from, to) of c, each
// hole of it between the same two batches: then it is the same line, and a repair takes the batches
// from there. nil: nothing is damaged there, or not all of it can be had, or it is not known.
//
//	c        | 180–189 | damaged 190–199 | 200–209 |
//	another  | 180–189 | 190–199         | 200–209 |   the first and the last batch are the same
func repairSources(p *model.Partition, c *model.Copy, from, to int64) ([]model.BrokerRef, error) {
	if c.Log.Sparse || c.Log.Swapped || to > c.Log.LogEndOffset {
		return nil, nil
	}
	from, err := wholeBefore(c, from)
	if err != nil || from < 0 {
		return nil, err
	}
	var (
		out   []model.BrokerRef
		prev  *replica.Block
		bytes int64
		open  bool
	)
	for b, err := range c.Content().Blocks(from, c.Log.LogEndOffset) {
		if err != nil {
			return nil, err
		}
		if bytes += b.Length; bytes > maxMendBytes {
			return nil, nil
		}
		if b.Flaws != 0 {
			open = true
			continue
		}
		if prev != nil && b.Base < prev.Next() {
			return nil, nil
		}
		if prev == nil && open {
			return nil, nil
		}
		if prev != nil && (open || b.Base > prev.Next()) {
			refs, err := enclosing(p, c, prev, &b)
			if err != nil || len(refs) == 0 {
				return nil, err
			}
			for _, r := range refs {
				if !slices.Contains(out, r) {
					out = append(out, r)
				}
			}
		}
		open = false
		next := b
		prev = &next
		if b.Base >= to {
			break
		}
	}
	if open || prev == nil || prev.Next() < to {
		return nil, nil
	}
	return out, nil
}

// wholeBefore is the first offset of the whole batch before an offset, -1 where there is none near.
func wholeBefore(c *model.Copy, at int64) (int64, error) {
	const most = 64 // damaged ones in between
	for range most {
		if at <= c.Log.LogStartOffset {
			return -1, nil
		}
		found := int64(-1)
		whole := false
		for b, err := range c.Content().Blocks(at-1, at) {
			if err != nil {
				return -1, err
			}
			found, whole = b.Base, b.Flaws == 0
			break
		}
		switch {
		case found < 0 || found >= at:
			return -1, nil
		case whole:
			return found, nil
		}
		at = found
	}
	return -1, nil
}

// enclosing names the other live replicas that have two batches of c and, between them, whole ones for
// every offset.
func enclosing(p *model.Partition, c *model.Copy, prev, next *replica.Block) (out []model.BrokerRef, err error) {
	for _, o := range p.Live() {
		if o == c || o.Broker == c.Broker || !o.Readable() || o.Log.Swapped || o.Log.Sparse {
			continue
		}
		at, epoch, met := prev.Base, prev.Epoch, false
		same := false
		for b, err := range o.Content().Blocks(prev.Base, next.Base+1) {
			if err != nil {
				return nil, err
			}
			if b.Flaws != 0 || b.Base != at || b.Epoch < epoch || b.Legacy != next.Legacy || !met && !b.Same(prev) {
				break
			}
			if met && b.Same(next) {
				same = true
				break
			}
			met, at, epoch = true, b.Next(), b.Epoch
		}
		if same && !slices.Contains(out, o.Broker) {
			out = append(out, o.Broker)
		}
	}
	return out, nil
}

// FindKeptRepairSources finds the replicas that can repair the ranges in which follower and leader differ.
func FindKeptRepairSources(p *model.Partition, leader, follower *model.Copy, kept []model.KeptRange) error {
	for i := range kept[:min(len(kept), maxMends)] {
		k := &kept[i]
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
