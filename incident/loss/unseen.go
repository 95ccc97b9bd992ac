package loss

import (
	"fmt"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/internal/words"
	"kafsck/replica"
)

// Records are compared only where both logs have segments, but the leader epochs can show a fork below that. This file
// accounts for the offsets in between, so that a count is exact only if the entire range was seen.

// startOnBroker returns where a log begins for its broker. The inputs may have only the newest segments.
func startOnBroker(p *model.Partition, c *model.Copy) int64 {
	// Retention can remove segments of a running broker after its checkpoint was copied.
	isDeleting := c.Disk.Window.Hot() && (c.Log.Partition.Collected != nil || slices.ContainsFunc(p.Copies, func(o *model.Copy) bool {
		return o.Broker == c.Broker && o.State == replica.Deleted
	}))
	if start := p.StartOf(c); isDeleting || p.Tiered() || start < c.Log.LogStartOffset {
		return start
	}
	return c.Extent().Recorded
}

// unseenOf returns the offsets after a replica's fork from the leader that no copy of that history was compared at.
func (a *account) unseenOf(holder *model.Copy) []replica.Span {
	p := a.p
	leader := a.leader
	comparedFrom := p.StartOf(leader)
	to := min(max(holder.Log.LogStartOffset, comparedFrom), holder.Log.LogEndOffset)
	if holder == leader || to <= leader.Extent().Recorded {
		return nil
	}
	fork := p.ForkOf(leader, holder)
	if !fork.Parted || (fork.Unproved && !a.hasLossOf(holder)) {
		return nil
	}
	seen := slices.Clone(a.retried)
	for c := range p.ReadableCopies {
		from := max(c.Log.LogStartOffset, comparedFrom)
		if from < c.Log.LogEndOffset && a.hasLossOf(c) && !p.ForkOf(c, holder).Parted {
			seen = append(seen, replica.Span{From: from, To: c.Log.LogEndOffset})
		}
	}
	return spans.Gaps(spans.Merge(seen), max(fork.Offset, leader.Extent().Recorded), to)
}

func (a *account) hasLossOf(c *model.Copy) bool {
	return slices.ContainsFunc(a.held, func(l model.Loss) bool { return slices.Contains(l.Copies, c.Ref()) })
}

// uncopiedTraces returns the lost offsets whose segments a broker or the remote tier still has, although they are not among
// the inputs. It leaves out those of listed, which the list of remote segments shows.
func (a *account) uncopiedTraces(listed []model.Loss) (out []model.Loss) {
	for _, h := range a.p.ReadableLive() {
		from := max(startOnBroker(a.p, h), startOnBroker(a.p, a.leader))
		var shown []replica.Span
		for _, l := range listed {
			if slices.Contains(l.Epochs, h.EpochAt(*l.From)) {
				shown = append(shown, replica.Span{From: *l.From, To: *l.To})
			}
		}
		for _, s := range spans.Without(spans.Clip(a.unseenOf(h), from, h.Log.LogEndOffset), shown) {
			out = append(out, a.gradeUncopied(h, s)...)
		}
	}
	return out
}

// gradeUncopied asks those witnesses that need no batches. The records cannot be counted, because some offsets may be
// markers, retries or empty.
func (a *account) gradeUncopied(h *model.Copy, s replica.Span) (out []model.Loss) {
	p := a.p
	witnesses := commitment.Court{failoverWitness{p}}
	if h.Log.HighWatermark != nil {
		witnesses = append(witnesses, datedWatermark(p, h))
	}
	cuts := []int64{s.To}
	epochs := append(h.Log.Epochs().In(s.From, s.To), h.EpochAt(s.From))
	for _, e := range h.Log.CredibleLoaded().StartingIn(s.From+1, s.To) {
		cuts = append(cuts, e.StartOffset)
		epochs = append(epochs, e.Epoch)
	}
	if w := cleanElectionWitness(p, a.leader, epochs); w != nil {
		witnesses = append(witnesses, w)
	}
	for _, to := range lists.Distinct(append(cuts, witnesses.Cuts(s.From, s.To)...)) {
		e := h.EpochAt(s.From)
		evidence := witnesses.Hear(&commitment.Piece{From: s.From, To: to, Epoch: e, MaxTimestamp: -1, Copies: []int{h.Index}})
		t := trace(s.From, to, model.CauseUnknown, evidence...)
		t.Cause, t.Election = traceCause(p, a.leader, s.From, e)
		t.Epochs = []int32{e}
		t.Records = nil
		t.ToExact = true
		t.Uncopied = s.From >= h.Log.LogStartOffset || p.StartOf(h) == h.Log.LogStartOffset
		t.Uncounted = "the logs diverge in earlier segments, which " + words.If(t.Uncopied, "were not copied", "only the remote tier may still have")
		out = append(out, t)
		s.From = to
	}
	return out
}

// markExpired makes a lower bound of each loss whose first records no broker has kept until the copy. They get no range of
// their own, because retention would have removed them without the incident too. losses is sorted.
func (a *account) markExpired(losses []model.Loss) {
	for _, h := range a.p.ReadableLive() {
		i := slices.IndexFunc(losses, func(l model.Loss) bool { return l.Counts() && slices.Contains(l.Copies, h.Ref()) })
		if i < 0 {
			continue
		}
		var traced []replica.Span
		for l := range lists.Pointers(losses) {
			hasOffsets := l.From != nil && l.To != nil
			if hasOffsets && l.Basis == "trace" && a.sameHistory(l, &losses[i]) {
				traced = append(traced, replica.Span{From: *l.From, To: *l.To})
			}
		}
		unseen := spans.Without(a.unseenOf(h), traced)
		if len(unseen) == 0 {
			if !model.AnyCounts(losses[:i]) && a.p.ForkOf(a.leader, h).MayBeEarlier() {
				losses[i].Uncounted = "the logs may diverge in earlier segments, which retention has removed or which were not copied"
			}
			continue
		}
		gap := unseen[0]
		next := slices.IndexFunc(losses, func(l model.Loss) bool { return l.Counts() && l.From != nil && *l.From >= gap.To })
		if next >= 0 {
			losses[next].UncountedFrom = new(gap.From)
			losses[next].Uncounted = fmt.Sprintf("%s: retention or a request has deleted them, or their segments were not copied", words.Offsets(gap.From, gap.To))
		}
	}
}

// markUnseenForks makes a lower bound of a loss whose only copies are files that begin with it, if the leader has an older
// epoch directly below. That leader never had the epoch of the loss, so its log does not show where that began.
func markUnseenForks(p *model.Partition, leader *model.Copy, losses []model.Loss) {
	for l := range lists.Pointers(losses) {
		isExact := l.Basis == "copy" && l.Counts() && l.Uncounted == ""
		if !isExact || len(l.Epochs) == 0 {
			continue
		}
		below := *l.From - 1
		own := leader.EpochAt(below)
		showsMore := func(c *model.Copy) bool {
			isHolder := c.Readable() && slices.Contains(l.Copies, c.Ref())
			return isHolder && (!c.State.IsSetAside() || c.Log.LogStartOffset <= below)
		}
		precedes := func(other model.Loss) bool { return other.Overlaps(below, *l.From) && sameCause(&other, l) }
		isKnown := slices.ContainsFunc(p.Copies, showsMore) || slices.ContainsFunc(losses, precedes)
		if 0 <= own && own < l.Epochs[0] && !isKnown {
			l.Uncounted = fmt.Sprintf("the files that have them begin at offset %d, and epoch %d may have begun earlier", *l.From, l.Epochs[0])
		}
	}
}
