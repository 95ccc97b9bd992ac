package model

import (
	"cmp"
	"slices"

	"kafsck/internal/spans"
	"kafsck/replica"
)

// EarlierPart is a range of offsets that one directory supplies. Its From replaces that of Earlier.
type EarlierPart struct {
	Earlier
	To int64
}

// EarlierParts returns the records in [from, to) that any directory of the partition has, in ascending order and each
// offset once. to must not be above the first segment of c. Replicas that are in sync come first, then those that followed
// the latest leader. Records that are proved to be of another history than that of c are left out.
func (p *Partition) EarlierParts(c *Copy, from, to int64) (parts []EarlierPart) {
	var taken []replica.Span
	take := func(e Earlier, end int64) {
		for _, s := range spans.Gaps(taken, max(from, e.From), min(to, end)) {
			e.From = s.From
			parts = append(parts, EarlierPart{e, s.To})
			taken = spans.Insert(taken, s)
		}
	}
	take(p.Earliest(c, to), to)
	others := p.Directories()
	slices.SortStableFunc(others, func(a, b *Copy) int { return replica.CompareRecency(b.Log, a.Log) })
	for _, other := range others {
		isOfOtherTopic := other.State == replica.Stray && other.Log.Partition.HasTopicID != c.Log.Partition.HasTopicID
		if isOfOtherTopic || !c.IsRelatedTo(other) {
			continue
		}
		end := other.Log.LogEndOffset
		if fork := p.ForkOf(c, other); fork.Parted && !fork.Unproved {
			end = min(end, fork.Offset)
		}
		take(p.EarlierOf(other, to), end)
	}
	slices.SortFunc(parts, func(a, b EarlierPart) int { return cmp.Compare(a.From, b.From) })
	return parts
}
