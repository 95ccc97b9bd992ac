package salvage

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/internal/logs/placement"
	"kafsck/repair/internal/epochfile"
	"kafsck/replica"
)

// chooseReference picks the copy whose line the result follows.
func (w *partitionBuilder) chooseReference() {
	var with []*source
	for _, x := range w.sources {
		if x.log.Usable.From < x.log.Usable.To {
			with = append(with, x)
		}
	}
	if len(with) == 0 {
		w.chooseEmpty()
		return
	}
	tie := func(a, b *source) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(w.latestCredibleEpoch(b), w.latestCredibleEpoch(a)), cmp.Compare(b.log.Usable.To, a.log.Usable.To))
	}
	better := func(a, b *source) int {
		sounder, _ := w.compareSoundness(a, b)
		return cmp.Or(tie(a, b), sounder, cmp.Compare(a.log.Usable.From, b.log.Usable.From), cmp.Compare(a.copy.Index, b.copy.Index))
	}
	if len(w.opt.Prefer) > 0 {
		mine := slices.DeleteFunc(slices.Clone(with), func(x *source) bool {
			return !slices.Contains(w.opt.Prefer, x.log.Partition.LogDir.Broker)
		})
		if len(mine) > 0 {
			w.ref = slices.MinFunc(mine, better)
			w.report.Why = fmt.Sprintf("chosen with --prefer: %s", w.ref.name())
			return
		}
		defer func() {
			w.report.Why = fmt.Sprintf("the preferred broker %s has no intact batch of this partition; %s", w.opt.Prefer[0], w.report.Why)
		}()
	}
	implausibleEpoch := slices.ContainsFunc(with, func(x *source) bool { return w.latestCredibleEpoch(x) != x.log.Lineage.Latest() })
	if r := &w.p.Ruling; r.Leader != nil && !(r.Guess && implausibleEpoch) {
		for _, x := range with {
			if c := x.copy; c.State == replica.Live && !c.Extra && c.Broker == *r.Leader {
				w.ref = x
				if w.report.Why = fmt.Sprintf("%s leads (%s)", x.name(), r.Why); r.Guess {
					why := r.Why
					for _, o := range with {
						c := o.copy
						if n, _ := w.compareSoundness(o, w.ref); n < 0 && tie(o, x) == 0 && c.State == replica.Live && !c.Extra {
							_, by := w.compareSoundness(o, x)
							w.ref, why = o, "guess "+r.Grounds+", then "+by
						}
					}
					w.report.Why = fmt.Sprintf("%s: %s", w.ref.name(), why)
				}
				if !r.Judged {
					w.report.Why += "; " + r.Reason
				}
				return
			}
		}
	}
	w.ref = slices.MinFunc(with, better)
	why := w.p.Ruling.Why
	if implausibleEpoch {
		why = "a leader epoch was ignored, because it occurs in only one batch and nothing confirms it"
	} else if w.p.Ruling.Leader != nil {
		why = fmt.Sprintf("%s, but no intact batch of broker %s is among the inputs", why, w.p.Ruling.Leader.Name)
	}
	if e := w.latestCredibleEpoch(w.ref); e >= 0 {
		w.report.Why = fmt.Sprintf("%s has the newest epoch, %d, at offset %d; the leader is unknown (%s)", w.ref.name(), e, w.ref.log.Usable.To-1, why)
	} else {
		w.report.Why = fmt.Sprintf("%s has the longest log; the leader is unknown (%s)", w.ref.name(), why)
	}
}

// compareSoundness ranks two copies that end at the same offset, and names the criterion. Offsets and records do
// not count in a compacted log, where the cleaner decides them.
func (w *partitionBuilder) compareSoundness(a, b *source) (int, string) {
	if c := cmp.Compare(b.log.Usable.Offsets, a.log.Usable.Offsets); c != 0 && !w.compacted {
		return c, "fewest offsets missing"
	}
	if c := cmp.Compare(a.log.Usable.Rejected, b.log.Usable.Rejected); c != 0 {
		return c, "fewest conflicting batches"
	}
	if c := cmp.Compare(b.log.Usable.Records, a.log.Usable.Records); c != 0 && !w.compacted {
		return c, "most records"
	}
	return 0, ""
}

// latestCredibleEpoch returns a copy's latest epoch, ignoring a likely bit flip: an epoch of a single batch that
// its epoch file contradicts and that no other copy or the metadata know.
func (w *partitionBuilder) latestCredibleEpoch(x *source) int32 {
	e := x.log.Lineage.Latest()
	if e < 0 || len(x.log.Epochs) == 0 || x.log.Epochs.Has(e) {
		return e
	}
	rest := int32(-1)
	for _, r := range x.log.Lineage {
		if r.Epoch != e {
			rest = max(rest, r.Epoch)
			continue
		}
		if said := x.log.Epochs.EpochFor(r.From); said < 0 || said != x.log.Epochs.EpochFor(r.To-1) {
			return e
		}
		if w.Find(x.copy.Log, r.From, func(b *replica.Block) bool { return placement.Flawless(b) && b.Next() != r.To }) != nil {
			return e
		}
		rest = max(rest, x.log.Epochs.EpochFor(r.From))
	}
	for _, o := range w.sources {
		if o != x && (o.log.Lineage.Has(e) || o.log.Epochs.Has(e)) {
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
	for _, x := range w.sources {
		if x.rank == 0 && len(x.log.Segments) > 0 && x.log.Bytes == 0 {
			w.ref = x
			w.report.Why = fmt.Sprintf("%s has an empty log, and no other copy has a batch either", x.name())
			return
		}
	}
}
