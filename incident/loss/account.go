package loss

import (
	"cmp"
	"math"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// account is the only list of a partition's lost records, keyed by history and offset. Every source of evidence adds
// what it knows, and the account decides which records are new. Because no source keeps a count of its own, no record
// is counted twice.
type account struct {
	p *model.Partition
	// leader is the log that lacks the records; nil if the partition has no leader.
	leader *model.Copy
	// held are the ranges that some copy still has. They were compared record by record.
	held []model.Loss
	// retried are the offsets whose records the leader has at other offsets.
	retried []replica.Span
	// explained are the parts of traces that need no entry; see explainedOffsets.
	explained []model.Loss
	// traces are the ranges that no copy has. Those of one history do not overlap.
	traces []model.Loss
	end    int64 // no trace reaches beyond it
	// open are the traces whose end is not recorded.
	open []model.Loss
}

func newAccount(p *model.Partition, leader *model.Copy, held []model.Loss, retried []replica.Span) *account {
	return &account{p: p, leader: leader, held: held, retried: retried, end: math.MinInt64}
}

// addReported adds offsets that a group's commit, a server log or the metadata show to have existed. If a copy has
// these records, they are listed already, and the new evidence only grades them.
func (a *account) addReported(traces ...model.Loss) {
	for _, t := range traces {
		if t.From == nil || t.To == nil {
			a.open = append(a.open, t)
			continue
		}
		a.gradeHeld(&t)
		if a.p.Compacted() {
			// The cleaner empties offsets, so only copies can say how many records were left.
			t.Records = nil
			if a.holdsFork(&t) {
				continue
			}
		}
		for _, s := range spans.Gaps(a.covered(&t), *t.From, *t.To) {
			a.addUnheld(pieceOf(t, s.From, s.To)...)
		}
	}
}

// addUnheld enters records that were looked for in every copy, and that none has.
func (a *account) addUnheld(traces ...model.Loss) {
	for _, t := range traces {
		if *t.From >= a.end { // damaged batches come in order, so they need no merging
			a.traces = append(a.traces, t)
		} else {
			a.traces = a.foldIn(t)
		}
		a.end = max(a.end, *t.To)
	}
}

// addAcknowledged adds acknowledged records that no copy has. In a compacted partition they may belong to a loss that
// is listed already, because the copy that holds that loss may have compacted them away.
func (a *account) addAcknowledged(traces ...model.Loss) {
	if a.p.Compacted() {
		a.addReported(traces...)
	} else {
		a.addUnheld(traces...)
	}
}

// covered returns the offsets of a trace's history that are in copies, or are known not to be lost.
func (a *account) covered(t *model.Loss) []replica.Span {
	list := slices.Clone(a.retried)
	for _, losses := range [][]model.Loss{a.held, a.explained} {
		for l := range lists.Pointers(losses) {
			if a.sameHistory(l, t) {
				list = append(list, replica.Span{From: *l.From, To: *l.To})
			}
		}
	}
	return spans.Merge(list)
}

// holdsFork reports whether a copy has records of the abandoned history that a trace belongs to.
func (a *account) holdsFork(t *model.Loss) bool {
	return slices.ContainsFunc(a.held, func(l model.Loss) bool {
		isOfFork := l.Counts() && l.Cause != model.CauseRecordLoss && !isInLeadingHistory(&l)
		return isOfFork && a.sameHistory(&l, t) && !a.holdsOnlyEnd(&l, t)
	})
}

// holdsOnlyEnd reports whether all copies of a loss are ends of a log without the offsets of a trace. A broker truncated a long
// tail, and only its last segments are left as .deleted files, or were kept by kafsck prestart.
func (a *account) holdsOnlyEnd(l, t *model.Loss) bool {
	return !slices.ContainsFunc(a.p.Copies, func(c *model.Copy) bool {
		if !c.Readable() || !slices.Contains(l.Copies, c.Ref()) {
			return false
		}
		return !c.State.IsSetAside() || len(l.Epochs) == 0 || hasHistoryIn(c, l.Epochs[0], *t.From, *t.To)
	})
}

// sameHistory reports whether two losses may be the same records where their offsets overlap. A leader has one record
// at each offset, so they differ only if one was removed before the other was written. In doubt they count as the same,
// which keeps every total a lower bound.
func (a *account) sameHistory(x, y *model.Loss) bool {
	return !a.excludes(x, y) && !a.excludes(y, x)
}

// excludes reports whether no leader can ever have had the records of both x and y in its log.
func (a *account) excludes(x, y *model.Loss) bool {
	if len(y.Epochs) == 0 {
		return false
	}
	leading := int32(-1) // the epoch of the leader's record at the first offset that x and y share
	if a.leader != nil && x.From != nil && y.From != nil {
		leading = a.leader.EpochAt(max(*x.From, *y.From))
	}
	switch {
	case isInLeadingHistory(x):
		return !isInLeadingHistory(y) && leading >= 0 && !slices.Contains(y.Epochs, leading)
	case x.Election != nil:
		return x.Election.Epoch <= slices.Min(y.Epochs)
	}
	return len(x.Epochs) > 0 && slices.Max(x.Epochs) < leading && leading <= slices.Min(y.Epochs)
}

// isInLeadingHistory reports whether a loss is a defect of the leader's log rather than an abandoned fork.
func isInLeadingHistory(l *model.Loss) bool {
	return l.Cause == model.CauseDamage || l.Cause == model.CauseMissingRange
}

// gradeHeld marks records in copies as committed if a trace proves that for the same records.
func (a *account) gradeHeld(t *model.Loss) {
	if t.Committed != commitment.Yes {
		return
	}
	for i := 0; i < len(a.held); i++ {
		l := &a.held[i]
		if l.Committed != commitment.Unknown || !wereInOneLog(a.p, l, t) {
			continue
		}
		if *l.From < *t.From || *l.From >= *t.To {
			continue
		}
		if *l.To > *t.To {
			if !hasDataAtEveryOffset(l) {
				continue // splitting the count would need another read of the log
			}
			a.held = slices.Insert(a.held, i+1, splitOff(l, *t.To))
			l = &a.held[i]
		}
		prove(l, t.Evidence...)
	}
}

func hasDataAtEveryOffset(l *model.Loss) bool {
	return len(l.Parts) == 0 && *l.DataRecords == *l.To-*l.From && l.AbortedRecords == 0
}

// splitOff ends l at an offset and returns the rest. l has a data record at every offset.
func splitOff(l *model.Loss, at int64) model.Loss {
	rest := *l
	rest.From, rest.Records, rest.DataRecords = new(at), new(*l.To-at), new(*l.To-at)
	l.To, l.Records, l.DataRecords = new(at), new(at-*l.From), new(at-*l.From)
	return rest
}

// losses closes the account and returns its ranges in order.
func (a *account) losses() []model.Loss {
	var open []model.Loss
	openAt := map[int64][]int{} // positions in open, by first offset
	for _, t := range a.open {
		if a.absorb(&t) {
			continue
		}
		if t.From != nil {
			if i, found := lists.Find(openAt[*t.From], func(i int) bool { return isSameTail(&open[i], &t) }); found {
				open[i].Evidence = appendEvidence(open[i].Evidence, t.Evidence)
				continue
			}
			lists.AppendAt(openAt, *t.From, len(open))
		}
		open = append(open, t)
	}
	list := slices.Concat(a.held, joinTraces(a.traces), open)
	Sort(list)
	withdrawRefuted(list)
	commitEarlier(a.p, list)
	for l := range lists.Pointers(list) {
		if l.Basis == "trace" {
			l.DataRecords = l.Records
		}
	}
	return joinLosses(list)
}

// isSameTail reports whether two traces with one start and no end report the same thing, as the logs of two followers do.
func isSameTail(a, b *model.Loss) bool { return a.Committed == b.Committed && sameCause(a, b) }

// absorb handles a trace whose end is unknown. If other traces of the same history give offsets, it adds its evidence
// to them and returns true. Otherwise it makes the trace begin after the records that copies hold.
func (a *account) absorb(open *model.Loss) bool {
	if open.From != nil {
		began := *open.From
		for _, s := range a.covered(open) {
			if s.From <= *open.From || a.canReach(open, s.From) {
				open.From = new(max(*open.From, s.To))
			}
		}
		if !open.Counts() && *open.From > began {
			return true
		}
	}
	first := int64(math.MaxInt64)
	for _, t := range a.tracesOf(open) {
		first = min(first, *t.From)
		t.Evidence = appendEvidence(t.Evidence, open.Evidence)
		t.Committed = commitment.Weigh(t.Evidence)
		if len(t.Epochs) == 0 {
			t.Epochs = slices.Clone(open.Epochs)
		}
		if open.Cause != model.CauseUnknown && (t.Election == nil || !t.Election.Unclean) {
			t.Cause, t.Election = open.Cause, cmp.Or(open.Election, t.Election)
		}
	}
	if open.From == nil {
		return first < math.MaxInt64
	}
	if first == math.MaxInt64 {
		return false
	}
	if *open.From < first {
		// A log has no gaps unless it is compacted, so the offsets below a known record existed.
		below := *open
		below.To = new(first)
		if !a.p.Compacted() {
			below.Records = new(first - *open.From)
		}
		a.traces = append(a.traces, below)
	}
	return true
}
