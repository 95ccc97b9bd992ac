package incident

import (
	"context"

	"kafsck/diff"
	"kafsck/kraft"
)

// partitionMetadata is what the cluster metadata say of the partition.
type partitionMetadata struct {
	topic   *kraft.Topic
	part    *kraft.Partition // nil when the metadata do not know it
	removed bool
	// foreign: the metadata know the topic's name under another id only.
	foreign bool
	// owner is the topic that has this id by the metadata, "" where that is this one: then the
	// partition is foreign, too.
	owner string
}

func (k *partitionMetadata) last() *kraft.Change {
	if k.part == nil || len(k.part.Changes) == 0 {
		return nil
	}
	return &k.part.Changes[len(k.part.Changes)-1]
}

func (p *Partition) latestEpoch() int32 {
	latest := int32(-1)
	for _, c := range p.readableLive() {
		latest = max(latest, c.Log.LatestEpoch())
	}
	return latest
}

// compareReplicas compares the live replicas: each with the ruling leader, or all pairs
// where nobody rules or the leader's disk is absent.
func compareReplicas(inc *Inputs, p *Partition) error {
	if p.Ruling.Removed || p.metadata.foreign {
		return nil
	}
	live := p.readableLive()
	if leader := p.Ruling.leaderCopy; leader != nil && p.Ruling.Judged {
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

// compareDuplicates compares each second live directory of a broker with the one that it is to keep.
func compareDuplicates(inc *Inputs, p *Partition, leader *Copy) error {
	for _, c := range p.readableLive() {
		for _, o := range p.Copies {
			if !o.Extra || o.Broker != c.Broker || !o.readable() {
				continue
			}
			leads := leader
			if leader != c {
				leads = nil
			}
			if err := comparePair(inc, p, c, o, leads); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *Partition) readableLive() []*Copy {
	var out []*Copy
	for _, c := range p.Live() {
		if c.readable() {
			out = append(out, c)
		}
	}
	return out
}

func comparePair(inc *Inputs, p *Partition, a, b, leader *Copy) error {
	opt := diff.Options{Ruler: -1, Compacted: p.compacted(), All: inc.opt.All}
	if leader == a {
		opt.Ruler = 0
	}
	ds, err := diff.Pair(a.Content(), b.Content(), opt)
	if err != nil {
		return err
	}
	for _, d := range ds {
		if err := markCopySkew(p, &d, [2]*Copy{a, b}); err != nil {
			return err
		}
		if d.Kind == diff.Compaction && !opt.All {
			continue
		}
		p.Divergences = append(p.Divergences, Divergence{Divergence: d, A: a, B: b, Ruled: leader == a})
	}
	return nil
}

// prepare finds the cleanup policy, and removes from the logs what would mislead a comparison:
// stale watermarks, traces of a hot copy and flipped epochs.
func prepare(ctx context.Context, inc *Inputs, p *Partition) {
	dropStaleWatermarks(p)
	findPolicy(p)
	dropReplacedSegments(ctx, inc, p)
	classifyEnds(inc, p)
	if !inc.opt.FilesOnly {
		correctEpochs(ctx, p)
	}
}
