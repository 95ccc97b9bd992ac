package loss

import (
	"cmp"
	"context"
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/diff/splice"
	"kafsck/epoch"
	"kafsck/format/kraft"
	"kafsck/incident/cleaning"
	"kafsck/incident/commitment"
	"kafsck/incident/compare"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// Find finds what the leader's log lacks, or, where there is no leader, what each live replica would lack
// if it led, and what acknowledged records no copy has.
func (j *Finder) Find() error {
	r := &j.p.Ruling
	if r.Outline != nil { // only this package can do without the leader's files
		r.LeaderCopy = r.Outline
		defer func() { r.LeaderCopy = nil }()
	}
	if err := j.find(); err != nil {
		return err
	}
	j.addLostDisks()
	blameNewFolders(j.p)
	if r.Basis == model.LeaderByCluster {
		j.settleBesideCluster()
	}
	nameEpochs(j.p)
	return withdrawUnreadable(j.p)
}

func (j *Finder) find() error {
	p := j.p
	isOutOfService := p.Ruling.Removed || (p.Removal != "" && len(p.Live()) == 0 && p.Ruling.Outline == nil)
	if isOutOfService || p.Metadata.Foreign {
		return nil
	}
	if !p.Ruling.Judged {
		if err := j.findBeyondAllEnds(); err != nil {
			return err
		}
		return j.findDroppedSince()
	}
	defer nameAbsentHolders(p)
	defer model.NameSetAsideFiles(p)
	if leader := p.Ruling.LeaderCopy; leader != nil {
		losses, retried, err := j.Under(leader)
		if err != nil {
			return err
		}
		if mayBeFailover(p, losses) {
			losses = nil
		}
		for _, s := range retried {
			p.Retried += s.To - s.From
		}
		p.Losses = losses // the search for traces looks at them
		a := newAccount(p, leader, losses, retried)
		if err := j.addTraces(a); err != nil {
			return err
		}
		p.Losses = a.losses()
		blameElections(p, leader, p.Losses)
		a.markExpired(p.Losses)
		markUnseenForks(p, leader, p.Losses)
		excuseElections(p, leader, p.Losses)
		nameAbsentReplicas(p, leader, p.Losses)
		if err := markUnclassified(leader, p.Losses); err != nil {
			return err
		}
		j.addReaders(p.Losses, nil)
		return nil
	}
	return j.findWithoutLeader()
}

func Sort(list []model.Loss) {
	slices.SortStableFunc(list, func(a, b model.Loss) int {
		switch {
		case a.From == nil && b.From == nil:
			return 0
		case a.From == nil:
			return 1
		case b.From == nil:
			return -1
		}
		return cmp.Or(cmp.Compare(*a.From, *b.From), slices.Compare(a.Epochs, b.Epochs))
	})
}

// Under finds and grades the records that some copy holds and leader lacks. retried are those that leader
// has at another offset.
func (j *Finder) Under(leader *model.Copy) (losses []model.Loss, retried []replica.Span, err error) {
	p := j.p
	holders := lists.Filter(p.Copies, func(c *model.Copy) bool {
		hasRecords := c.Readable() && c.State != replica.Cleaned && !c.Log.Empty()
		return c != leader && hasRecords && leader.IsRelatedTo(c)
	})
	compacted := p.Compacted()
	estimatesBefore := j.Estimates.Count
	gone := map[int][]diff.Gone{}
	unreported := map[int][]replica.Span{}
	forked := map[int]bool{} // by copy: it has other records at the leader's end
	for _, h := range holders {
		list, err := goneFrom(p, leader, h)
		if err != nil {
			return nil, nil, err
		}
		forked[h.Index] = slices.ContainsFunc(list, func(g diff.Gone) bool { return g.Reason == diff.Other && g.To == leader.Log.LogEndOffset })
		if list, err = compare.WithoutCopySkew(j.inc.Options.Known, p, leader, h, list); err != nil {
			return nil, nil, err
		}
		list, retries, err := diff.MatchRetries(leader.Content(), h.Content(), list)
		if err != nil {
			return nil, nil, err
		}
		var again []replica.Span
		for _, r := range retries {
			again = append(again, r.Span)
		}
		if compacted {
			again = append(again, storedAsResent(h, list)...)
		}
		again = spans.Merge(again)
		retried = spans.Merge(append(retried, again...))
		gone[h.Index], unreported[h.Index] = subtract(list, again), again
	}
	estimated := j.Estimates.Count > estimatesBefore
	witnesses, err := j.witnesses(leader, holders, gone)
	if err != nil {
		return nil, nil, err
	}
	grader := &grader{Finder: j, leader: leader, witnesses: witnesses, estimated: estimated, from: math.MaxInt64, aborted: map[*model.Copy]diff.Aborted{}}
	for _, list := range gone {
		if len(list) > 0 {
			grader.from = min(grader.from, list[0].From)
		}
	}
	// Each record is reported for one holder only, and ranges are split where the holders change.
	for i, h := range holders {
		mine, err := reportedFor(holders, i, gone, unreported)
		if err != nil {
			return nil, nil, err
		}
		parts := []part{}
		for _, g := range mine {
			parts = append(parts, part{Gone: g, copies: []*model.Copy{h}, forked: forked[h.Index]})
		}
		for _, later := range holders[i+1:] {
			also, err := heldBy(later, h, mine)
			if err != nil {
				return nil, nil, err
			}
			parts = shareParts(parts, also, later)
		}
		for _, x := range parts {
			// A producer's retry can put the same records at the same offsets in the next epoch. A holder
			// that has them there shows that the leader has only compacted them away.
			if p.CompactedAt(x.To-1) && x.Reason == diff.Other && slices.ContainsFunc(x.copies, func(c *model.Copy) bool {
				e := c.EpochAt(x.To - 1)
				return e > h.EpochAt(x.To-1) && e == leader.EpochAt(x.To-1)
			}) {
				continue
			}
			list, err := grader.grade(x)
			if err != nil {
				return nil, nil, err
			}
			losses = append(losses, list...)
		}
	}
	Sort(losses)
	withdrawRefuted(losses)
	commitEarlier(p, losses)
	losses = joinLosses(losses)
	if compacted || slices.ContainsFunc(holders, func(h *model.Copy) bool { return h.Log.Sparse }) {
		losses = joinCompactedForks(leader, losses)
	}
	nameAbsentReplicas(p, leader, losses)
	return losses, retried, j.findRepairSources(leader, losses)
}

// goneFrom returns the records that h has, and that the leader lacks.
func goneFrom(p *model.Partition, leader, h *model.Copy) ([]diff.Gone, error) {
	if leader.IsOutline {
		return goneBesideOutline(p, leader, h)
	}
	from := max(leader.Log.LogStartOffset, p.DeletedOnBoth(leader, h), p.DeletedIn(h))
	list, err := diff.MissingWith(leader.Content(), h.Content(), from, p.DiffOptions())
	if err != nil {
		return nil, err
	}
	below, err := belowSegments(p, leader, h)
	if err != nil {
		return nil, err
	}
	list = append(below, list...)
	for g := range lists.Pointers(list) {
		if g.Reason == diff.Latest && model.DamagedAt(leader, g.From, g.To) {
			g.Reason = diff.Rotten
		} else if g.Reason == diff.Latest && isBeforeUncleanElection(p, leader, h.EpochAt(g.From), g.From) {
			g.Reason, g.Unsure = diff.Other, false
		}
	}
	if lacksValuesByItself(p, leader) {
		list = withoutSharedValues(p, h, list)
	}
	if list, err = (cleaning.Pair{Partition: p, Log: leader, Holder: h}).Unexplained(list); err != nil {
		return nil, err
	}
	return separateForks(leader, h, list)
}

// isBeforeUncleanElection reports whether the leader's log goes from an epoch before e to one after an unclean election,
// around an offset. It has then forked there, even if the cleaner has removed all its own records at those offsets.
func isBeforeUncleanElection(p *model.Partition, leader *model.Copy, e int32, offset int64) bool {
	epochs := leader.Log.Credible()
	next, found := lists.Find(epochs, func(x epoch.Entry) bool { return x.StartOffset > offset })
	own := epochs.EpochFor(offset)
	if !found || own < 0 || own >= e {
		return false
	}
	return slices.ContainsFunc(kraft.ChangesBetween(p.Changes, e+1, next.Epoch), func(c kraft.Change) bool { return c.Unclean })
}

// separateForks corrects the reason for records of another history at offsets where the leader's log is
// damaged. The leader never had those, so the fork explains their loss and the damage does not.
func separateForks(leader, holder *model.Copy, list []diff.Gone) (out []diff.Gone, err error) {
	for _, g := range list {
		if g.Reason != diff.Rotten {
			out = append(out, g)
			continue
		}
		holdings, err := splice.Holders(leader.Log, replica.Span{From: g.From, To: g.To}, holder.Log)
		if err != nil {
			return nil, err
		}
		add := func(s replica.Span, reason diff.Reason) {
			if s.From < s.To {
				out = append(out, diff.Gone{From: s.From, To: s.To, Reason: reason, Unsure: g.Unsure})
			}
		}
		for _, s := range holdings[0].Offsets(splice.OtherHistory) {
			add(replica.Span{From: g.From, To: s.From}, diff.Rotten)
			add(s, diff.Other)
			g.From = s.To
		}
		add(replica.Span{From: g.From, To: g.To}, diff.Rotten)
	}
	return out, nil
}

// part is a range of gone records with all copies that hold them.
type part struct {
	diff.Gone
	copies []*model.Copy
	forked bool // the first copy had left the leader's line before the leader's log ends
}

// shareParts cuts parts where copy starts or stops holding them.
func shareParts(parts []part, held []replica.Span, c *model.Copy) (out []part) {
	for _, p := range parts {
		add := func(to int64, copies []*model.Copy) {
			if q := p; q.From < to {
				q.To, q.copies, p.From = to, copies, to
				out = append(out, q)
			}
		}
		for _, s := range spans.Clip(held, p.From, p.To) {
			add(s.From, p.copies)
			add(s.To, append(slices.Clone(p.copies), c))
		}
		add(p.To, p.copies)
	}
	return out
}

// subtract removes ascending ranges from list.
func subtract(list []diff.Gone, ranges []replica.Span) (out []diff.Gone) {
	for _, g := range list {
		for _, s := range spans.Gaps(spans.ClipSorted(ranges, g.From, g.To), g.From, g.To) {
			g.From, g.To = s.From, s.To
			out = append(out, g)
		}
	}
	return out
}

func canJoin(a, b *model.Loss) bool {
	adjoins := a.Basis == "copy" && b.Basis == "copy" && *a.To == *b.From
	if !adjoins || !sameGrade(a, b) || !sameCause(a, b) {
		return false
	}
	return slices.Equal(kinds(a.Evidence), kinds(b.Evidence)) && slices.Equal(a.Copies, b.Copies)
}

func sameGrade(a, b *model.Loss) bool {
	return a.Committed == b.Committed && a.Acknowledged == b.Acknowledged
}

func joinLoss(a, b *model.Loss) {
	a.To = b.To
	a.Evidence = joinEvidence(a.Evidence, b.Evidence)
	a.Records = new(*a.Records + *b.Records)
	a.FirstMs = min(a.FirstMs, b.FirstMs)
	a.LastMs = max(a.LastMs, b.LastMs)
	a.DataRecords = new(*a.DataRecords + *b.DataRecords)
	a.AbortedRecords += b.AbortedRecords
	a.Estimated = a.Estimated || b.Estimated
	a.Epochs = lists.AppendNew(a.Epochs, b.Epochs...)
}

// joinLosses joins losses of different parts that touch and agree. list is sorted.
func joinLosses(list []model.Loss) []model.Loss {
	var out []model.Loss
next:
	for _, l := range list {
		for i := len(out) - 1; i >= 0 && i >= len(out)-4; i-- {
			if canJoin(&out[i], &l) {
				joinLoss(&out[i], &l)
				continue next
			}
		}
		out = append(out, l)
	}
	return out
}

func kinds(list []commitment.Evidence) (out []string) {
	for _, e := range list {
		out = lists.AppendNew(out, string(e.Kind)+"/"+string(e.Says))
	}
	slices.Sort(out)
	return out
}

// Finder finds and grades the losses of one partition. It reads an internal topic only when it
// needs evidence from it.
type Finder struct {
	ctx context.Context
	inc *model.Inputs
	*topics.Source
	ignored *IgnoredEvidence
	p       *model.Partition
	// Estimates records where bundles had too little detail.
	Estimates model.Estimates

	placed     []placed        // group commits with a known leader epoch
	unplaced   []topics.Commit // the others
	placedOnce bool
	tieredRuns []tieredRun
	tieredOnce bool
	byProducer map[int64][]topics.LoggedTransaction
	goneAcks   map[ackedID]bool // the acknowledgements that have counted as losses
}

// NewFinder returns a Finder for a partition whose replicas have been compared.
func NewFinder(ctx context.Context, source *topics.Source, ignored *IgnoredEvidence, p *model.Partition) *Finder {
	return &Finder{ctx: ctx, inc: source.Inputs, Source: source, ignored: ignored, p: p, goneAcks: map[ackedID]bool{}}
}

// notChecked records that evidence about the partition did not fit in the memory budget.
func (j *Finder) notChecked(why string) {
	j.p.Errors = append(j.p.Errors, model.NotChecked(j.p.Name, why))
}

// isInternalTopic reports whether the partition belongs to one of Kafka's own topics.
func (j *Finder) isInternalTopic() bool { return slices.Contains(model.InternalTopics, j.p.Topic) }
