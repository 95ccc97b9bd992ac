package keep

import (
	"cmp"
	"context"
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// DefaultLimit is the size in bytes above which the operator has to choose what is kept.
var DefaultLimit = budget.Threshold[int64](1<<30, 4<<10)

// Piece is a range of one leader epoch in one copy.
type Piece struct {
	replica.Span
	Epoch int32
	Copy  *model.Copy
}

// Bytes estimates the size of the piece.
func (x Piece) Bytes() int64 { return x.Copy.Log.EstimateBytes(x.From, x.To) }

// Sources returns the copies that may be the last to have some records, the longest first. The order does not depend
// on which brokers run, so that the verdict and kafsck collect choose the same copy.
func Sources(p *model.Partition) []*model.Copy {
	list := slices.DeleteFunc(slices.Clone(p.Copies), func(c *model.Copy) bool {
		return !c.Readable() || c.Log.Empty() || c.State == replica.Cleaned
	})
	slices.SortStableFunc(list, func(a, b *model.Copy) int { return cmp.Compare(b.Log.LogEndOffset, a.Log.LogEndOffset) })
	if dirs := p.Directories(); p.Removal != "" && len(dirs) > 0 {
		// The export of a deleted topic reads this copy, and cannot use an equal one in its place.
		if at := slices.Index(list, model.Fullest(dirs)); at > 0 {
			list = slices.Concat(list[at:at+1], list[:at], list[at+1:])
		}
	}
	return list
}

// Unkept returns the records that some replica lacks and that no bundle among the inputs has, each once.
func Unkept(p *model.Partition) (list []Piece) {
	sources := Sources(p)
	survivors, leader := survivorsOf(p)
	intact := onceEach(p, Intact)
	taken := Holding{}
	for _, c := range sources {
		own := intact(c)
		lacked := Holding{}
		for _, h := range survivors {
			lacked.Merge(own.Without(h))
		}
		lacked = lacked.Without(leftByFailover(p, c)).Without(servedElsewhere(p, c, sources))
		for epoch, s := range lacked.Without(taken).All() {
			list = append(list, Piece{s, epoch, c})
		}
		taken.Merge(lacked)
	}
	list = append(list, missedPieces(p)...)
	// Here the leader epochs agree although the records differ.
	for i := range p.Divergences {
		d := &p.Divergences[i]
		for _, c := range []*model.Copy{d.A, d.B} {
			s := replica.Span{From: d.From, To: min(d.To, c.Log.LogEndOffset)}
			hidden := d.Kind == diff.ContentFork || d.Kind == diff.SameEpochConflict
			if hidden && c != leader && s.From < s.To {
				list = append(list, Piece{s, c.EpochAt(s.From), c})
			}
		}
	}
	return slices.DeleteFunc(list, func(x Piece) bool {
		return slices.ContainsFunc(sources, func(c *model.Copy) bool { return isBundled(c, intact(c), x) })
	})
}

// servedElsewhere returns the records below the log start of c that another source still serves. An export reads no copy
// below its log start, so they have to be kept from that source.
func servedElsewhere(p *model.Partition, c *model.Copy, sources []*model.Copy) Holding {
	h := Holding{}
	for _, other := range sources {
		if other.Log.LogStartOffset >= c.Log.LogStartOffset {
			continue
		}
		for epoch, s := range Intact(p, other).All() {
			h.Add(epoch, max(s.From, other.Log.LogStartOffset), min(s.To, c.Log.LogStartOffset))
		}
	}
	return h
}

// Abandoned returns a test of whether a replica truncates a piece as soon as it follows a leader, which takes no step if its
// broker runs. An unclean election has left those records behind, so nothing proves that they were never committed. Or the next
// leader begins with an empty log.
func Abandoned(p *model.Partition) func(Piece) bool {
	lastUnclean := lastUncleanEpoch(p)
	leaders := lists.Filter(p.ReadableLive(), func(c *model.Copy) bool {
		return c == p.Ruling.LeaderCopy || (p.Ruling.Leader == nil && c.Broker.In(p.Ruling.Eligible))
	})
	held := onceEach(p, afterStart)
	isLedEmpty := mayBeEmptied(p)
	return func(x Piece) bool {
		if isLedEmpty {
			return true
		}
		isListed := func(k model.KnownLoss) bool { return k.Loss.Overlaps(x.From, x.To) }
		followsUnclean := !p.Stale && 0 <= x.Epoch && x.Epoch < lastUnclean
		if x.Copy.State != replica.Live || !followsUnclean || slices.ContainsFunc(p.Known.Losses, isListed) {
			return false
		}
		return slices.ContainsFunc(leaders, func(c *model.Copy) bool {
			return c != x.Copy && len(held(c).Lacks(x.From, x.To, x.Epoch)) > 0
		})
	}
}

// mayBeEmptied reports whether one start can give a partition a leader with an empty log, and so empty another replica. A disk
// that is not formatted yet may only be unmounted. If it is new, its steps copy the logs onto it before a stopped broker starts.
func mayBeEmptied(p *model.Partition) bool {
	leaders := p.EmptyLeaders()
	if len(leaders) == 0 {
		return false
	}
	disk, isUnformatted := lists.Find(p.Cluster.EmptyDisks, func(d model.EmptyDisk) bool { return slices.Contains(leaders, d.Broker) && len(d.Paths) > 0 })
	if isUnformatted {
		return disk.IsNew && slices.ContainsFunc(p.ReadableLive(), func(c *model.Copy) bool { return c.Activity().IsAssumedToServe() })
	}
	return true
}

// lastUncleanEpoch returns the highest leader epoch of an unclean election, or -1.
func lastUncleanEpoch(p *model.Partition) int32 {
	last := int32(-1)
	for c := range lists.Pointers(p.Changes) {
		if c.Unclean {
			last = max(last, c.LeaderEpoch)
		}
	}
	return last
}

// onceEach remembers the holding of each copy, because a partition can have a piece for each of its epochs.
func onceEach(p *model.Partition, holdingOf func(*model.Partition, *model.Copy) Holding) func(*model.Copy) Holding {
	known := map[*model.Copy]Holding{}
	return func(c *model.Copy) Holding {
		if known[c] == nil {
			known[c] = holdingOf(p, c)
		}
		return known[c]
	}
}

// TrustedLeader returns the running leader whose records Unkept leaves out although another replica lacks some, or nil.
func TrustedLeader(p *model.Partition) *model.Copy {
	_, leader := survivorsOf(p)
	lacksSome := func(c *model.Copy) bool { return len(Intact(p, leader).Without(afterStart(p, c))) > 0 }
	if leader == nil || !slices.ContainsFunc(p.ReadableLive(), lacksSome) {
		return nil
	}
	return leader
}

// survivorsOf returns the logs of which any may be the only one that is left. A leader that still runs is not a
// prediction, and then only its log counts. The operator's word is not enough for that if the inputs contradict it.
func survivorsOf(p *model.Partition) (list []Holding, leader *model.Copy) {
	live := p.ReadableLive()
	mayGoWhole := p.Removal != "" || p.Metadata.Foreign || mayBeEmptied(p)
	if len(live) == 0 || mayGoWhole {
		return []Holding{{}}, nil
	}
	last := p.Metadata.Last()
	serves := last != nil && !p.Stale && p.PendingCrash() == nil
	for _, c := range live {
		h := afterStart(p, c)
		runs := c.Activity().IsAssumedToServe() && !c.Disk.Window.IsDisputed
		if serves && runs && c.Broker.ID == last.Leader {
			h.Add(last.LeaderEpoch, 0, math.MaxInt64) // a follower may have been copied later
			// The leader may have fetched more of its last epoch since the copy, unless it was elected from outside the ISR.
			latest := c.Log.LatestEpoch()
			if !slices.ContainsFunc(p.Changes, func(x kraft.Change) bool { return x.Unclean && x.LeaderEpoch > latest }) {
				h.Add(latest, c.Log.LogEndOffset, math.MaxInt64)
			}
			return []Holding{h}, c
		}
		list = append(list, h)
	}
	return list, nil
}

// isBundled reports whether c is a bundle with the records of a piece, or one to which they can no longer be added
// because its log has changed.
func isBundled(c *model.Copy, intact Holding, x Piece) bool {
	if !c.Log.FromBundle() {
		return false
	}
	lack := c.Log.Lacks(x.From, x.To, bundle.Records)
	if c == x.Copy {
		return lack == nil || lack.Anew
	}
	canStandIn := x.Epoch >= 0 && c.Log.LogStartOffset <= max(x.From, x.Copy.Log.LogStartOffset)
	return lack == nil && canStandIn && len(intact.Lacks(x.From, x.To, x.Epoch)) == 0
}

// ToCollect returns the pieces that Unkept finds, up to a size of limit bytes each. It adds the first records of the
// transactions that they end or that are open. Those stay in the log, but an abort can hide them, and they then have
// to be sent again. It also adds any other lost records, for the export.
func ToCollect(ctx context.Context, p *model.Partition, limit int64) []Piece {
	list := slices.DeleteFunc(Unkept(p), func(x Piece) bool { return x.Bytes() > limit })
	var starts []Piece
	for _, x := range list {
		// The export of a deleted topic whose replicas had diverged reads each history from its start.
		first := x.Copy.Log.Segments[0].BaseOffset
		coversStart := func(y Piece) bool { return y.Copy == x.Copy && y.From <= first && y.To >= x.From }
		if p.Removal != "" && first < x.From && !slices.ContainsFunc(list, coversStart) {
			starts = append(starts, Piece{Span: replica.Span{From: first, To: x.From}, Copy: x.Copy})
		}
	}
	add := func(c *model.Copy, cut int64) {
		l := c.Log
		defer l.Release()
		if !l.HasTransactions() {
			return
		}
		across, _ := l.TransactionsAcross(ctx, cut) // after an error, the export asks for what it lacks
		if len(across) > 0 {
			starts = append(starts, Piece{Span: replica.Span{From: max(across[0].First, l.Segments[0].BaseOffset), To: cut}, Copy: c})
		}
	}
	for i, x := range list {
		if i == 0 || list[i-1].Copy != x.Copy || list[i-1].To != x.From {
			add(x.Copy, x.From)
		}
	}
	if sources := Sources(p); len(sources) > 0 && len(p.Crashes)+len(p.Hanging) > 0 {
		add(sources[0], sources[0].Log.LogEndOffset)
	}
	// The export reads the kept bundles after the start. For inputs that are bundles, package supplement asks for these.
	if c := p.LossBaseline(); c.Readable() && !c.Log.FromBundle() && len(p.Losses)+len(p.Hanging) > 0 {
		add(c, c.Log.LogEndOffset)
		// A later marker can have aborted a transaction whose own marker is in no copy. The export then reads it from this log.
		for l := range model.Pieces(p.Losses) {
			if l.From != nil && *l.From < c.Log.LogEndOffset && l.Counts() {
				add(c, *l.From)
			}
		}
	}
	starts = append(starts, inOtherCopies(p, list)...)
	starts = append(starts, otherLost(p, slices.Concat(list, starts))...)
	starts = append(starts, damageAfter(p, slices.Concat(list, starts))...)
	return append(list, slices.DeleteFunc(starts, func(x Piece) bool { return x.From >= x.To || x.Bytes() > limit })...)
}

// inOtherCopies returns the same ranges in the other directories of a compacted partition. Each replica was cleaned on its
// own, so any of them may be the last to have a record.
func inOtherCopies(p *model.Partition, pieces []Piece) (list []Piece) {
	if !p.Compacted() || len(p.Losses) == 0 {
		return nil
	}
	for _, c := range Sources(p) {
		if c.Log.FromBundle() {
			continue
		}
		own := Intact(p, c)
		for _, x := range pieces {
			if x.Copy == c {
				continue
			}
			for _, s := range spans.Clip(own[x.Epoch], x.From, x.To) {
				list = append(list, Piece{s, x.Epoch, c})
			}
		}
	}
	return list
}
