package compare

import (
	"context"
	"slices"

	"kafsck/diff"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// Replicas compares the live and the requested copies: each with the leader, or all pairs where there is no leader or the
// leader's disk is absent.
func Replicas(inc *model.Inputs, p *model.Partition) error {
	if p.Ruling.Removed || p.Metadata.Foreign {
		return nil
	}
	live := lists.Filter(p.Copies, func(c *model.Copy) bool { return c.Readable() && c.IsCompared() && !c.Extra })
	if p.Compacted() {
		p.Work.Expect(bytesToCompare(live))
	}
	if leader := p.Ruling.LeaderCopy; leader != nil && p.Ruling.Judged {
		for _, c := range live {
			if c != leader {
				if err := comparePair(inc, p, leader, c, leader); err != nil {
					return err
				}
			}
		}
		return compareDuplicates(inc, p, leader)
	}
	for i, a := range live {
		for _, b := range live[i+1:] {
			if err := comparePair(inc, p, a, b, nil); err != nil {
				return err
			}
		}
	}
	return compareDuplicates(inc, p, nil)
}

// WithoutAbsentLeader takes the comparison of all pairs as complete, if only the leader's disk was missing.
func WithoutAbsentLeader(p *model.Partition) {
	r := &p.Ruling
	isAbsent := r.Leader != nil && !slices.ContainsFunc(p.Live(), func(c *model.Copy) bool { return c.Broker == *r.Leader })
	if !isAbsent || r.Judged || len(p.Errors) > 0 {
		return
	}
	r.Why = r.Reason
	r.Reason = ""
	r.Leader = nil
	r.Judged = true
}

// compareDuplicates compares each second live directory of a broker with the directory that the broker should keep.
func compareDuplicates(inc *model.Inputs, p *model.Partition, leader *model.Copy) error {
	for _, c := range p.ReadableLive() {
		for o := range p.ReadableCopies {
			if !o.Extra || o.Broker != c.Broker {
				continue
			}
			if err := comparePair(inc, p, c, o, leader); err != nil {
				return err
			}
		}
	}
	return nil
}

func comparePair(inc *model.Inputs, p *model.Partition, a, b, leader *model.Copy) error {
	overlaps := max(a.Log.LogStartOffset, b.Log.LogStartOffset) < min(a.Log.LogEndOffset, b.Log.LogEndOffset)
	if !overlaps && !a.IsRelatedTo(b) {
		return nil
	}
	opt := p.DiffOptions()
	opt.All = inc.Options.All
	if leader == a {
		opt.Ruler = 0
	}
	ds, err := diff.Pair(a.Content(), b.Content(), opt)
	if err != nil {
		return err
	}
	markFork(p, a, b, ds)
	if ds, err = withoutCleaned(p, [2]*model.Copy{a, b}, ds); err != nil {
		return err
	}
	for _, d := range ds {
		if err := markCopySkew(inc.Options.Known, p, &d, [2]*model.Copy{a, b}); err != nil {
			return err
		}
		if d.Kind == diff.Compaction && !opt.All {
			continue
		}
		if (d.Kind == diff.MissingRange || d.Kind == diff.EpochFork) && d.To <= p.DeletedOnBoth(a, b) {
			continue
		}
		superseded := d.Kind == diff.SameEpochConflict && p.CompactedAt(d.To-1) && diff.Superseded(a.Content(), b.Content(), d.From, d.To)
		p.Divergences = append(p.Divergences, model.Divergence{Divergence: d, A: a, B: b, Ruled: leader == a, Key: missingKey(&d, a, b), Superseded: superseded})
	}
	return nil
}

// missingKey returns the first key of a record-loss. The key only adds to a message, so it is "" where
// it cannot be read, as in a bundle without records.
func missingKey(d *diff.Divergence, a, b *model.Copy) string {
	if d.Kind != diff.RecordLoss || d.Bad < 0 {
		return ""
	}
	holder := [2]*model.Copy{a, b}[1-d.Bad]
	if holder.Log.RecordsHashed() {
		return ""
	}
	for r, err := range diff.Records(holder.Content(), []replica.Span{{From: d.From, To: d.To}}) {
		if err == nil {
			return string(lists.Head(r.Key, model.MaxKeyBytes))
		}
	}
	return ""
}

// Prepare finds the cleanup policy, and removes from the logs what would mislead a comparison:
// stale watermarks, traces of a hot copy and flipped epochs.
func Prepare(ctx context.Context, inc *model.Inputs, p *model.Partition) {
	dropStaleWatermarks(p)
	findPolicy(p)
	dropReplacedSegments(ctx, inc, p)
	classifyEnds(inc, p)
	prepareForBundles(p)
	if !inc.Options.FilesOnly {
		correctEpochs(ctx, p)
		weighLoneHeaders(p)
	}
	findEarlierCompaction(p)
	shared := new(diff.Shared) // the logs no longer change
	for _, c := range p.Copies {
		c.Shared = shared
	}
}

// bytesToCompare estimates what comparing compacted replicas by record reads.
func bytesToCompare(live []*model.Copy) (bytes int64) {
	for _, c := range live {
		if !c.Log.SameBlocks(live[0].Log) {
			bytes += c.Log.Bytes + live[0].Log.Bytes
		}
	}
	return bytes
}
