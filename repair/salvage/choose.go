package salvage

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/repair/epochfile"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/placement"
)

// chooseReference picks the copy whose history the result follows.
func (w *partitionBuilder) chooseReference() {
	usable := where(w.sources, func(x *source) bool { return x.Usable.From < x.Usable.To })
	usable = w.withoutOffloaded(usable)
	preferred := where(usable, func(x *source) bool { return slices.Contains(w.opt.Prefer, x.Partition.LogDir.Broker) })
	switch {
	case len(usable) == 0:
		w.chooseEmpty()
	case len(preferred) > 0:
		w.ref = slices.MinFunc(preferred, w.compareCopies)
		w.Why = "chosen with --prefer: " + w.ref.name()
	default:
		w.ref, w.Why = w.leaderOrNewest(usable)
		if len(w.opt.Prefer) > 0 {
			w.Why = fmt.Sprintf("the preferred broker %s has no intact batch of this partition; %s", w.opt.Prefer[0], w.Why)
		}
	}
}

// leaderOrNewest returns the leader's copy, or else the best one, and the reason.
func (w *partitionBuilder) leaderOrNewest(usable []*source) (*source, string) {
	r := &w.p.Ruling
	live := where(usable, func(x *source) bool { return x.Copy.State == replica.Live && !x.Extra })
	leader, found := lists.Find(live, func(x *source) bool { return r.Leader != nil && x.Broker == *r.Leader })
	// The leader is guessed from the latest epochs, so one flipped bit in a header may have decided the guess.
	flipped := slices.ContainsFunc(usable, func(x *source) bool { return w.latestCredibleEpoch(x) != x.Lineage.Latest() })
	why, doubt := r.Why, words.If(r.Judged, "", "; "+r.Reason)
	switch {
	case found && !r.Guess:
		return leader, leader.name() + " leads (" + why + ")" + doubt
	case found && !flipped:
		equal := where(live, func(x *source) bool { return w.compareHistories(x, leader) == 0 })
		best := slices.MinFunc(slices.Insert(equal, 0, leader), w.compareDamage)
		return best, best.name() + ": " + words.If(best == leader, why, "guess "+r.Grounds+", then the least damaged one") + doubt
	case flipped:
		why = "a leader epoch was ignored, because it occurs in only one batch and nothing confirms it"
	case r.Leader != nil:
		why += ", but no intact batch of broker " + r.Leader.Name + " is among the inputs"
	}
	best := slices.MinFunc(usable, w.compareCopies)
	return best, best.name() + " has the longest log of those with the newest epoch; the leader is unknown (" + why + ")"
}

func where(list []*source, keep func(*source) bool) []*source {
	return lists.Without(list, func(x *source) bool { return !keep(x) })
}

// compareCopies orders copies from the best to the worst.
func (w *partitionBuilder) compareCopies(a, b *source) int {
	return cmp.Or(w.compareHistories(a, b), w.compareDamage(a, b), cmp.Compare(a.Usable.From, b.Usable.From), cmp.Compare(a.Index, b.Index))
}

// compareHistories puts live copies first, then later epochs, then longer logs. Only usable batches count, because
// the epoch and the offset in a damaged header can have any value.
func (w *partitionBuilder) compareHistories(a, b *source) int {
	return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(w.latestCredibleEpoch(b), w.latestCredibleEpoch(a)), cmp.Compare(b.Usable.To, a.Usable.To))
}

// compareDamage puts the less damaged of two equally long copies first. Offsets and records do not count in a
// compacted log, because they depend on when the cleaner ran.
func (w *partitionBuilder) compareDamage(a, b *source) int {
	x, y := a.Usable, b.Usable
	if w.compacted {
		return cmp.Compare(x.Rejected, y.Rejected)
	}
	return cmp.Or(cmp.Compare(y.Offsets, x.Offsets), cmp.Compare(x.Rejected, y.Rejected), cmp.Compare(y.Records, x.Records))
}

// latestCredibleEpoch returns a copy's latest epoch, ignoring a likely bit flip. That is an epoch which only one batch
// has, which the copy's leader-epoch-checkpoint contradicts, and which appears in no other copy and not in the
// metadata.
func (w *partitionBuilder) latestCredibleEpoch(x *source) int32 {
	e := x.Lineage.Latest()
	epochs := x.Epochs
	if e < 0 || len(epochs) == 0 || epochs.Has(e) {
		return e
	}
	rest := int32(-1)
	for _, r := range x.Lineage {
		if r.Epoch != e {
			rest = max(rest, r.Epoch)
			continue
		}
		if said := epochs.EpochFor(r.From); said < 0 || said != epochs.EpochFor(r.To-1) {
			return e
		}
		if w.Find(x.Copy.Log, r.From, func(b *block.Block) bool { return placement.Flawless(b) && b.Next() != r.To }) != nil {
			return e
		}
		rest = max(rest, epochs.EpochFor(r.From))
	}
	for _, o := range w.sources {
		if o != x && (o.Lineage.Has(e) || o.Epochs.Has(e)) {
			return e
		}
	}
	if c := epochfile.NewestLeadership(w.p); c != nil && c.LeaderEpoch >= e {
		return e
	}
	return rest
}

// chooseEmpty chooses a live log that is empty and undamaged.
func (w *partitionBuilder) chooseEmpty() {
	w.ref = w.longestEmpty()
	switch {
	case w.ref == nil:
	case slices.ContainsFunc(w.sources, func(x *source) bool { return x.Usable.From < x.Usable.To }):
		w.Why = w.ref.name() + " has all its records in remote storage, and no other copy has later ones"
	default:
		w.Why = w.ref.name() + " has an empty log, and no other copy has a batch either"
	}
}

// longestEmpty returns the empty live log with the highest end offset, or nil.
func (w *partitionBuilder) longestEmpty() *source {
	empty := where(w.sources, func(x *source) bool { return x.rank == 0 && len(x.Segments) > 0 && x.Bytes == 0 })
	if len(empty) == 0 {
		return nil
	}
	return lists.MaxBy(empty, func(x *source) int64 { return x.LogEndOffset })
}
