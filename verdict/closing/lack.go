package closing

import (
	"kafsck/incident/commitment"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/records/receipt"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/verdict/keep"
)

// lack is a range of the first evidence that the new log lacks, or in which it hides the records of one producer.
type lack struct {
	keep.Piece
	// gap has those of its records that turn out to be missing.
	gap      Gap
	receipts []*receiptRange
	// removed is set if the new log had these records, in segments that are gone.
	removed bool
	// expiredBelow is the offset below which the start of the new log accounts for these records.
	expiredBelow int64
}

func (a *account) addLack(piece keep.Piece, producer *int64) *lack {
	x := &lack{Piece: piece, gap: Gap{Piece: piece, Partition: a.old, Evidence: a.evidence, Producer: producer, Gone: a.recreated()}}
	x.expiredBelow = a.expiredIn(piece)
	x.receipts = a.receiptsOf(&x.gap)
	for _, r := range x.receipts {
		for outcome, records := range r.Outcomes {
			if records > 0 {
				x.gap.Outcomes = lists.AppendNew(x.gap.Outcomes, outcome)
			}
		}
	}
	a.lacks = append(a.lacks, x)
	return x
}

// concerns reports whether a block may have records of the lack.
func (x *lack) concerns(b *block.Block) bool {
	ofOtherProducer := x.gap.Producer != nil && !b.Summary && b.ProducerID != *x.gap.Producer
	return !ofOtherProducer && !b.Control() && b.Whole()
}

// settle accounts for the records of a lack, or leaves them to the search.
func (a *account) settle(x *lack) {
	byTime := a.maySettleByTime(x)
	for b := range a.blocksOf(x.Copy.Log, x.From, x.To) {
		if x.concerns(&b) && !a.repeatsHidden(x, &b) {
			a.settleBlock(x, &b, byTime)
		}
	}
}

func (a *account) settleBlock(x *lack, b *block.Block, byTime bool) {
	from := max(b.Base, x.From)
	to := min(b.Next(), x.To)
	if b.Summary {
		a.settleOffsets(x, from, to, false)
		return
	}
	proof, end := x.proofOfOffsets(from, to)
	isUnclaimed := proof == unclaimed && end == to
	isEntire := from == b.Base && to == b.Next() && b.Records >= 0
	if isUnclaimed && isEntire && to <= x.expiredBelow {
		a.count(Expired, int64(b.Records))
		return
	}
	outcome := wasCommitted
	if isUnclaimed {
		outcome = a.outcomeOf(x.Copy.Log, b)
	}
	isDense := isEntire && int64(b.Records) == to-from
	isRestored := proof >= inOtherTopic && end == to
	switch {
	case outcome != wasCommitted:
		a.count(Aborted, int64(b.Records))
		if outcome == beforeOtherCommit {
			a.doubt(UnprovedCommit, int64(b.Records))
		}
	case isDense && isRestored && a.showsNoneOf(x, from, to):
		a.countRestored(proof, to-from)
	case isDense && byTime && a.predatesNewLog(x, b):
		a.addMissing(x, from, to, unclaimed, a.newTimes.searched)
	default:
		a.settleBatch(x, b, from, to)
	}
}

func (a *account) settleBatch(x *lack, b *block.Block, from, to int64) {
	for r, err := range recordsOf(x.Copy.Log, b, a.decompressors.lost) {
		if err != nil {
			if b.Records >= 0 {
				to = min(to, from+int64(b.Records))
			}
			a.settleOffsets(x, from, to, true)
			break
		}
		if r.offset >= from && r.offset < to {
			a.settleRecord(x, r)
			from = r.offset + 1
		}
	}
	if len(a.pending) >= a.MaxPending {
		a.search()
	}
}

func (a *account) settleRecord(x *lack, r record) {
	wanted := pending{record: r, lack: x, proof: a.proofOfRecord(x, &r)}
	switch {
	case wanted.proof >= inOtherTopic:
		a.countRestored(wanted.proof, 1)
		return
	case r.offset < x.expiredBelow:
		a.count(Expired, 1)
		return
	case r.tombstone && x.removed && r.offset < a.leader.Log.LogStartOffset: // no older value of its key is left
		a.count(Superseded, 1)
		return
	case wanted.proof == unclaimed:
		wanted.leftOut, _ = x.takeLeftOut(r.offset, 1, true)
	}
	if wanted.leftOut == receipt.Declined {
		a.count(Declined, 1)
		return
	}
	a.pending = append(a.pending, wanted)
}

// settleOffsets accounts for records of which only the offsets are known. committed is set if they are known to be
// neither markers nor aborted.
func (a *account) settleOffsets(x *lack, from, to int64, committed bool) {
	for from < to {
		proof, end := x.proofOfOffsets(from, to)
		switch {
		case proof >= inOtherTopic:
			a.countRestored(proof, end-from)
		case from < x.expiredBelow:
			end = min(end, x.expiredBelow)
			a.count(Expired, end-from)
		case proof != unclaimed:
			a.addMissing(x, from, end, proof, false)
		default:
			if reason, n := x.takeLeftOut(from, end-from, committed); n > 0 {
				end = from + n
				a.countLeftOut(reason, n)
			} else {
				end = x.nextReceipt(from, end)
				a.addMissing(x, from, end, proof, false)
			}
		}
		from = end
	}
}

// nextReceipt returns the first offset in (from, to) at which a range of a receipt begins, or else to.
func (x *lack) nextReceipt(from, to int64) int64 {
	for _, r := range x.receipts {
		if *r.From > from {
			to = min(to, *r.From)
		}
	}
	return to
}

func (a *account) countRestored(p proof, n int64) {
	a.count(Restored, n)
	if p != proved {
		a.doubt(doubts[p], n)
	}
}

// countLeftOut counts records that a restore has left out, and about which the new log has shown nothing.
func (a *account) countLeftOut(reason receipt.Outcome, n int64) {
	switch reason {
	case receipt.Marker:
		return
	case receipt.Reproduced:
		a.doubt(NotReproduced, n)
	case receipt.Superseded, receipt.Replaced:
		a.doubt(NoNewerValue, n)
	}
	a.count(leftOutFates[reason], n)
}

// addMissing adds the records at the offsets [from, to) to the gap of a lack. The gap spans only such offsets.
func (a *account) addMissing(x *lack, from, to int64, p proof, searched bool) {
	g := &x.gap
	if g.Records == 0 {
		g.Span = replica.Span{From: from, To: to}
	}
	g.From = min(g.From, from)
	g.To = max(g.To, to)
	g.Records += to - from
	g.Committed += a.graded(commitment.Yes, x.Epoch, from, to)
	g.Uncommitted += a.graded(commitment.No, x.Epoch, from, to)
	g.Unsearched = g.Unsearched || !searched
	g.LostAgain = g.LostAgain || p == refuted
	a.Outdated = a.Outdated || p == notYet
}

// graded counts the offsets to which the verdict on the evidence gave a grade.
func (a *account) graded(grade commitment.Grade, epoch int32, from, to int64) (n int64) {
	for _, s := range spans.ClipSorted(a.grades[gradeKey{a.key, grade}][epoch], from, to) {
		n += s.To - s.From
	}
	return n
}
