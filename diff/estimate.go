package diff

import (
	"iter"
	"math"
	"slices"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/block"
)

// estimated is a Content that goes on where a bundle has too little detail.
type estimated struct {
	Content
	log    *replica.Log
	lacked func(error)
}

// Estimating returns a Content for a log that is in a bundle, or is compared with one. Where batch headers or record
// hashes are missing, comparisons rely on leader epochs: a leader assigns each offset once, so two logs have the same
// record where they have the same epoch. Blocks yields what [replica.Log.EstimatedBlocks] does. lacked is called
// whenever a result is an estimate, with the error that the exact answer would have been, if there is one.
func Estimating(c Content, lacked func(error)) Content {
	l := logOf(c)
	if l == nil {
		return c
	}
	return &estimated{c, l, lacked}
}

// Exact is the reverse of Estimating. It returns any other Content unchanged.
func Exact(c Content) Content {
	if e, ok := c.(*estimated); ok {
		return e.Content
	}
	return c
}

// Blocks implements Content.
func (e *estimated) Blocks(from, to int64) iter.Seq2[block.Block, error] {
	return func(yield func(block.Block, error) bool) {
		reported := false
		for b, err := range e.log.EstimatedBlocks(from, to) {
			if b.Summary && !reported {
				reported = true
				if lack := e.log.Lacks(b.Base, to, bundle.Batches); lack != nil {
					e.lacked(lack)
				}
			}
			if !yield(b, err) {
				return
			}
		}
	}
}

// Differing implements Content. It includes the spans that could not be compared.
func (e *estimated) Differing(o Content) []replica.Span {
	other, ok := o.(*estimated)
	if !ok {
		return e.Content.Differing(o)
	}
	return spans.Merge(append(e.log.Differing(other.log), e.log.Uncompared(other.log)...))
}

// uncomparedDamage returns the offsets of the damaged blocks of either log for which the other's bundle has no batch
// headers. Two logs are not equal there, whatever those headers are.
func uncomparedDamage(a, b Content) (out []replica.Span) {
	x, isEstimatedA := a.(*estimated)
	y, isEstimatedB := b.(*estimated)
	if !isEstimatedA || !isEstimatedB {
		return nil
	}
	x.log.Differing(y.log) // it prepares the answer of Uncompared
	for _, s := range x.log.Uncompared(y.log) {
		inX, errX := damagedIn(x.log, s)
		inY, errY := damagedIn(y.log, s)
		if errX == nil && errY == nil { // otherwise the span stays among those that the caller reports as not compared
			out = slices.Concat(out, inX, inY)
		}
	}
	return spans.Merge(out)
}

// damagedIn returns the offsets of a span that a log has in damaged blocks.
func damagedIn(l *replica.Log, s replica.Span) (out []replica.Span, err error) {
	for b, err := range l.Outline(s.From, s.To) {
		if err != nil {
			return nil, err
		}
		if b.Flaws&damagedBytes != 0 {
			out = spans.Append(out, replica.Span{From: b.Base, To: b.Next()})
		}
	}
	return spans.Clip(out, s.From, s.To), nil
}

// tolerates reports whether err only says that a bundle lacks detail, and c may be estimated instead.
func tolerates(c Content, err error) bool {
	e, ok := c.(*estimated)
	if !ok || !bundle.IsMissing(err) {
		return false
	}
	e.lacked(err)
	return true
}

// NoteEstimate says that a result about c is an estimate, because a bundle lacks the detail of another log. It does nothing
// unless c is from Estimating.
func NoteEstimate(c Content, lack *bundle.Missing) { tolerates(c, lack) }

// lackOfHeaders returns the error of the first log whose bundle has no batch headers at the offsets of a block, or nil.
func lackOfHeaders(b *block.Block, logs ...Content) error {
	for _, c := range logs {
		if e, ok := c.(*estimated); ok {
			if lack := e.log.Lacks(b.Base, b.Next(), bundle.Batches); lack != nil {
				return lack
			}
		}
	}
	return nil
}

// hidesFork reports whether two compacted logs have different leader epochs at offsets that a comparison of their
// records leaves out.
func hidesFork(a, b Content) bool {
	e, ok := b.(*estimated)
	if !ok {
		return false
	}
	omitted := spans.Without(a.Differing(b), Exact(a).Differing(Exact(b)))
	if len(spans.Intersect(omitted, forks(a, b))) == 0 {
		return false
	}
	e.lacked(nil)
	return true
}

// forks returns the offsets at which two compacted logs have different leader epochs.
func forks(a, b Content) (out []replica.Span) {
	theirs := epochBounds(b)
	for _, x := range epochBounds(a) {
		theirs = lists.From(theirs, x.From+1, func(y *epochBound) int64 { return y.To })
		for _, y := range lists.Through(theirs, x.To-1, func(y *epochBound) int64 { return y.From }) {
			s := replica.Span{From: max(x.From, y.From), To: min(x.To, y.To)}
			known := min(x.lowest, y.lowest) >= 0
			disjoint := x.highest < y.lowest || y.highest < x.lowest
			if s.From < s.To && known && disjoint {
				out = spans.Append(out, s)
			}
		}
	}
	return spans.Merge(out)
}

// epochBound limits the leader epochs that a log has, or had before it was cleaned, in a span.
type epochBound struct {
	replica.Span
	lowest, highest int32
}

// epochBounds covers a log. Where the cleaner has removed the batches between two epochs, the checkpoint gives only a
// lower bound, because a follower that fetches from a compacted log lists its epochs too late.
func epochBounds(c Content) (out []epochBound) {
	at, end := c.Bounds()
	cache := c.Cache()
	add := func(to int64, lowest, highest int32) {
		if at < to {
			out = append(out, epochBound{replica.Span{From: at, To: to}, min(lowest, highest), highest})
			at = to
		}
	}
	previous := int32(0)
	addCleaned := func(to int64, next int32) {
		for _, e := range cache.StartingIn(at+1, to) {
			add(e.StartOffset, max(previous, cache.EpochFor(at)), next)
		}
		add(to, max(previous, cache.EpochFor(at)), next)
	}
	for _, r := range c.Lineage() {
		addCleaned(r.From, r.Epoch)
		add(r.To, r.Epoch, r.Epoch)
		previous = r.Epoch
	}
	addCleaned(end, math.MaxInt32)
	return out
}

// recordsOrEpochs is compareRecords. If bundles lack the hashes for that, it finds only the forks.
func recordsOrEpochs(a, b Content, span replica.Span) (d *recordDiff, swapped bool, err error) {
	if !hidesFork(a, b) {
		d, swapped, err = compareRecords(Exact(a), Exact(b), span)
		if !tolerates(b, err) {
			return d, swapped, err
		}
	}
	d = new(recordDiff)
	for _, s := range spans.Clip(forks(a, b), span.From, span.To) {
		r := newRegion(EpochFork, -1, s.From)
		for side, c := range []Content{a, b} {
			r.add(side, s.To, c.Lineage().In(s.From, s.To))
			d.replaced[side] = append(d.replaced[side], Gone{From: s.From, To: s.To, Reason: Other})
		}
		d.conflicts = append(d.conflicts, r.divergence())
		d.endsForked = s.To == span.To
	}
	return d, false, nil
}
