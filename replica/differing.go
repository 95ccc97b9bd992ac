package replica

import (
	"iter"
	"math"
	"slices"

	"kafsck/format/bundle"
	"kafsck/internal/spans"
)

// comparison holds the offsets at which two logs differ, and the offsets that could not be compared because a
// bundle has too little detail.
type comparison struct{ differing, uncompared []Span }

// Differing returns the ascending spans in which two logs may have different blocks. If a log comes from a bundle,
// the result omits spans with too little detail to compare. The caller must report those, using [Log.Uncompared].
func (l *Log) Differing(o *Log) []Span {
	if l.collected == nil && o.collected == nil {
		differing := l.Fingerprint.Differing(&o.Fingerprint)
		if from := max(l.comparedFrom, o.comparedFrom); from > 0 {
			return spans.Clip(differing, from, math.MaxInt64)
		}
		return differing
	}
	c := l.comparedWith(o)
	if c == nil {
		c = l.compare(o)
		l.remember(o, c)
		o.remember(l, c)
	}
	return slices.Clone(c.differing)
}

// Uncompared returns the spans that an earlier call of Differing omitted for these two logs.
func (l *Log) Uncompared(o *Log) []Span {
	if c := l.comparedWith(o); c != nil {
		return c.uncompared
	}
	return nil
}

func (l *Log) comparedWith(o *Log) *comparison {
	l.comparedMu.Lock()
	defer l.comparedMu.Unlock()
	return l.compared[o]
}

func (l *Log) remember(o *Log, c *comparison) {
	l.comparedMu.Lock()
	defer l.comparedMu.Unlock()
	if l.compared == nil {
		l.compared = map[*Log]*comparison{}
	}
	l.compared[o] = c
}

func (l *Log) compare(o *Log) *comparison {
	shared := Span{max(l.LogStartOffset, o.LogStartOffset), min(l.LogEndOffset, o.LogEndOffset)}
	c := new(comparison)
	if !l.summarized() && !o.summarized() {
		c.differing = l.Fingerprint.Differing(&o.Fingerprint)
	} else {
		if !l.Ascending || !o.Ascending || c.byStretches(l, o) != nil {
			c.differing, c.uncompared = []Span{everything}, []Span{shared}
		}
		// A range that was not read has no checksum, and would seem equal to the nothing after the shorter log.
		if end := max(l.LogEndOffset, o.LogEndOffset); shared.To < end {
			c.differing = spans.Merge(append(c.differing, Span{shared.To, end}))
		}
		c.differing = spans.Clip(c.differing, shared.From, math.MaxInt64)
		if l.Ascending && o.Ascending {
			c.leaveOutUnread(l, o, shared)
		}
	}
	if l.comparesByRecord(shared.From) {
		// In a compacted log any later record may supersede one that differs, so record hashes are needed from
		// the difference to the end of the log.
		hashedFrom := max(l.hashedFrom(), o.hashedFrom())
		for _, s := range spans.Clip(c.differing, shared.From, shared.To) {
			if s.From < hashedFrom && l.comparesByRecord(s.From) {
				c.uncompared = append(c.uncompared, s)
			}
		}
	}
	c.uncompared = spans.Clip(spans.Merge(c.uncompared), shared.From, shared.To)
	var differing []Span
	for _, s := range c.differing {
		differing = append(differing, spans.Gaps(c.uncompared, s.From, s.To)...)
	}
	c.differing = differing
	return c
}

func (l *Log) hashedFrom() int64 {
	if m := l.Lacks(math.MinInt64, math.MaxInt64, bundle.Hashes); m != nil {
		return m.To
	}
	return math.MinInt64
}

// byStretches compares two logs by the checksums of their offset ranges (stretches). Where the checksums differ,
// it compares the individual blocks that the bundles have.
func (c *comparison) byStretches(a, b *Log) (err error) {
	coarse, _ := unequal(slices.Values(a.stretches()), slices.Values(b.stretches()))
	for _, s := range coarse {
		differing, summaries := unequal(a.finest(s, &err), b.finest(s, &err))
		c.differing, c.uncompared = append(c.differing, differing...), append(c.uncompared, summaries...)
	}
	// Batches with different leader epochs are known to differ without any further detail.
	c.uncompared = spans.Without(c.uncompared, a.OtherEpochs(b))
	return err
}

// OtherEpochs returns the offsets that two logs hold under different leader epochs.
func (l *Log) OtherEpochs(o *Log) (out []Span) {
	for _, x := range l.Lineage {
		for _, y := range o.Epochs().Around(x.From, x.To) {
			if s := (Span{max(x.From, y.From), min(x.To, y.To)}); s.From < s.To && x.Epoch != y.Epoch && min(x.Epoch, y.Epoch) >= 0 {
				out = spans.Append(out, s)
			}
		}
	}
	return out
}

func (l *Log) stretches() []bundle.Stretch {
	if l.collected != nil {
		return l.collected.stretches
	}
	list := l.Fingerprint.stretches(l.LogEndOffset)
	for i := range list {
		list[i].Detail = bundle.Batches
	}
	return list
}

// finest yields the offsets of a span in as much detail as is available. Where the individual blocks are known,
// it yields one stretch for each. Elsewhere it yields the stretches that the bundle stores, which summarize many
// blocks.
func (l *Log) finest(in Span, failed *error) iter.Seq[bundle.Stretch] {
	list := []bundle.Stretch{{From: in.From, To: in.To, Detail: bundle.Batches}}
	if l.collected != nil {
		list = l.collected.stretches
	}
	return func(yield func(bundle.Stretch) bool) {
		for _, s := range list {
			if s.To <= in.From || s.From >= in.To {
				continue
			}
			if s.Detail == bundle.Summary {
				if !yield(s) {
					return
				}
				continue
			}
			for b, err := range l.Blocks(s.From, s.To) {
				if err != nil {
					*failed = err
				}
				if err != nil || !yield(stretchOf(&b)) {
					return
				}
			}
		}
	}
}

// unequal compares two sequences of stretches whose boundaries need not match. It groups stretches until both
// sides end at the same offset, and compares the sums of each group. It returns the groups that differ, and the
// summary-only stretches inside them.
func unequal(a, b iter.Seq[bundle.Stretch]) (differing, summaries []Span) {
	var sides [2]struct {
		next func() (bundle.Stretch, bool)
		head bundle.Stretch
		ok   bool
	}
	for i, seq := range [...]iter.Seq[bundle.Stretch]{a, b} {
		next, stop := iter.Pull(seq)
		defer stop()
		sides[i].next = next
		sides[i].head, sides[i].ok = next()
	}
	for joined := false; sides[0].ok || sides[1].ok; {
		var group Span
		var sum, count [2]int64
		flawed, known := false, len(summaries)
		for first := true; ; first = false {
			i := int(flag(!sides[0].ok || sides[1].ok && sides[1].head.From < sides[0].head.From, 1))
			s := sides[i].head
			if first {
				group = Span{s.From, s.To}
			} else if !sides[i].ok || s.From >= group.To {
				break
			}
			group.To, sum[i], count[i], flawed = max(group.To, s.To), sum[i]+s.Sum, count[i]+s.Count, flawed || s.Flawed != 0
			if s.Detail == bundle.Summary {
				summaries = append(summaries, Span{s.From, s.To})
			}
			sides[i].head, sides[i].ok = sides[i].next()
		}
		switch {
		case !flawed && sum[0] == sum[1] && count[0] == count[1]:
			summaries, joined = summaries[:known], false
		case joined:
			differing[len(differing)-1].To = group.To
		default:
			differing, joined = append(differing, group), true
		}
	}
	return differing, summaries
}

// SameBlocks reports whether two logs hold the same blocks.
func (l *Log) SameBlocks(o *Log) bool {
	return l == o || l.LogEndOffset == o.LogEndOffset && l.Batches == o.Batches && l.Bytes == o.Bytes && len(l.Fingerprint.Differing(&o.Fingerprint)) == 0
}
