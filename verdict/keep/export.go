package keep

import (
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// The export from a folder judges the kept bundles anew. This file adds what it needs beyond the records that a start could
// destroy. It looks only at directories, because package supplement asks for the same where the inputs are bundles.

// otherLost returns the lost records that the pieces take from none of their holders. Leader epochs do not show that a
// compacted log lacks a record, so Unkept can leave those out, or take their offsets from a copy that the cleaner has emptied.
func otherLost(p *model.Partition, pieces []Piece) (list []Piece) {
	if len(p.Losses) == 0 {
		return nil
	}
	sources := Sources(p)
	kept := map[*model.Copy][]replica.Span{}
	for _, x := range pieces {
		lists.AppendAt(kept, x.Copy, x.Span)
	}
	for c, ranges := range kept {
		kept[c] = spans.Merge(ranges)
	}
	for l := range model.Pieces(p.Losses) {
		holders := HoldersOf(l, sources)
		needsNothing := func(c *model.Copy) bool { return c.Log.FromBundle() || spans.ContainsSorted(kept[c], *l.From, *l.To) }
		if len(holders) > 0 && !slices.ContainsFunc(holders, needsNothing) {
			list = append(list, Piece{replica.Span{From: *l.From, To: *l.To}, holders[0].EpochAt(*l.From), holders[0]})
		}
	}
	return list
}

// damageAfter returns the damaged offsets that the export reads together with the pieces.
func damageAfter(p *model.Partition, pieces []Piece) (list []Piece) {
	if len(p.Losses) == 0 {
		return nil
	}
	for _, x := range pieces {
		if to := PastDamage(p, x.Copy.Log, x.To); to > x.To {
			list = append(list, Piece{replica.Span{From: x.To, To: to}, x.Epoch, x.Copy})
		}
	}
	return list
}

// PastDamage extends a lost range over any damage directly after it, so that the export reports those bytes as skipped.
// After a crash, damage at the end of a log is a write that never reached the disk, like a torn batch.
func PastDamage(p *model.Partition, log *replica.Log, to int64) int64 {
	for _, a := range log.Anomalies.Kept {
		isDamage := a.Kind == anomaly.BadChecksum || a.Kind == anomaly.JunkBytes || a.Kind == anomaly.ZeroHole
		follows := a.From == to && a.To > to
		isUnwritten := a.To >= log.LogEndOffset && len(p.Crashes) > 0
		if isDamage && follows && !isUnwritten {
			to = a.To
		}
	}
	return to
}

// HoldersOf returns the sources that have the records of a loss.
func HoldersOf(l *model.Loss, sources []*model.Copy) []*model.Copy {
	if l.From == nil || l.To == nil {
		return nil
	}
	return lists.Filter(sources, func(c *model.Copy) bool { return slices.Contains(l.Copies, c.Ref()) })
}

// ToHash returns the ranges, of at most limit bytes each, whose record hashes show which records are lost. They are the same
// offsets in every copy, and have no epoch.
func ToHash(p *model.Partition, limit int64) (list []Piece) {
	if len(p.Losses)+len(p.Divergences) == 0 {
		return nil
	}
	sources := Sources(p)
	needed := comparedOffsets(p, sources)
	for _, c := range sources {
		x := Piece{Copy: c}
		x.From = max(needed.From, c.Log.Segments[0].BaseOffset)
		x.To = min(needed.To, c.Log.LogEndOffset)
		if x.From < x.To && !c.Log.FromBundle() && x.Bytes() <= limit {
			list = append(list, x)
		}
	}
	return list
}

// comparedOffsets covers the forks and the lost records. It reaches further only where a bundle without those hashes could
// hide a loss that counts, because that reads much of each log.
func comparedOffsets(p *model.Partition, sources []*model.Copy) replica.Span {
	all := replica.Span{From: math.MaxInt64, To: math.MinInt64}
	add := func(from, to int64) {
		all.From = min(all.From, from)
		all.To = max(all.To, to)
	}
	for d := range lists.Pointers(p.Divergences) {
		if d.Kind == diff.EpochFork {
			add(d.From, min(d.To, d.B.Log.LogEndOffset))
		}
	}
	hasTransactions := slices.ContainsFunc(sources, func(c *model.Copy) bool { return c.Log.HasTransactions() })
	for l := range model.Pieces(p.Losses) {
		holders := HoldersOf(l, sources)
		switch {
		case len(holders) == 0:
		case l.Counts() && isHiddenByCleaner(p, l, holders[0]): // the newest record of a key can lie at any offset
			add(0, math.MaxInt64)
		case l.Counts() && hasTransactions: // a marker can lie at any later offset
			add(*l.From, math.MaxInt64)
		default:
			add(*l.From, *l.To)
		}
	}
	return all
}

// isHiddenByCleaner reports whether only the keys show that a compacted log lacks some records of a loss, because it has
// no batch of another leader epoch there.
func isHiddenByCleaner(p *model.Partition, l *model.Loss, holder *model.Copy) bool {
	log := p.LossBaseline()
	if !log.Readable() || !p.CompactedAt(*l.From) {
		return false
	}
	return len(spans.Gaps(log.Log.OtherEpochs(holder.Log), *l.From, min(*l.To, log.Log.LogEndOffset))) > 0
}
