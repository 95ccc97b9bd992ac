package closing

import (
	"slices"

	"kafsck/incident/commitment"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/counterpart"
)

// sentBatches indexes batches by the number of their first record, which stays the same when the cleaner removes records.
type sentBatches map[counterpart.Number][]sentBatch

// sentBatch is a batch and the log that has it.
type sentBatch struct {
	block.Block
	log *replica.Log
}

func firstNumber(b *block.Block) counterpart.Number {
	return counterpart.Number{ProducerID: b.ProducerID, ProducerEpoch: b.ProducerEpoch, Sequence: b.BaseSequence}
}

// hasRetry reports whether one of some batches is the retry or the original of a batch of l.
func (a *account) hasRetry(batches sentBatches, l *replica.Log, b *block.Block) bool {
	candidates := batches[firstNumber(b)]
	if len(candidates) == 0 {
		return false
	}
	first, ok := a.firstRecord(l, b)
	if !ok {
		return false
	}
	for _, other := range candidates {
		for r, err := range recordsOf(other.log, &other.Block, a.decompressors.lost) {
			if err == nil && r.IsRetryOf(first.Record) {
				return true
			}
		}
	}
	return false
}

func (a *account) firstRecord(l *replica.Log, b *block.Block) (first record, ok bool) {
	for r, err := range recordsOf(l, b, a.decompressors.lost) {
		return r, err == nil
	}
	return first, false
}

// repeatsHidden reports whether a lost batch is the retry or the original of a hidden one, which a restore sends for both.
func (a *account) repeatsHidden(x *lack, b *block.Block) bool {
	if x.gap.Producer != nil || b.Summary {
		return false
	}
	hidden := a.hiddenBatches()
	// A bundle may have only the headers.
	hasSameBytes := slices.ContainsFunc(hidden[firstNumber(b)], func(other sentBatch) bool { return other.CRC == b.CRC })
	return hasSameBytes || a.hasRetry(hidden, x.Copy.Log, b)
}

// hiddenBatches returns the committed batches that the new log has without their COMMIT marker.
func (a *account) hiddenBatches() sentBatches {
	if a.hiddenIndex != nil {
		return a.hiddenIndex
	}
	a.hiddenIndex = sentBatches{}
	for _, x := range a.lacks {
		if x.gap.Producer == nil {
			continue
		}
		isHidden := func(b *block.Block) bool { return x.concerns(b) && !a.isAborted(x.Copy.Log, b) }
		a.addBatches(a.hiddenIndex, x.Copy.Log, x.From, x.To, isHidden)
	}
	return a.hiddenIndex
}

// batchesOf returns those of a producer's transaction in the new log.
func (a *account) batchesOf(producer int64, t transaction) sentBatches {
	key := beginning{producer, t.First}
	if a.newBatches[key] == nil {
		a.newBatches[key] = sentBatches{}
		isOwn := func(b *block.Block) bool { return b.ProducerID == producer && b.Whole() }
		a.addBatches(a.newBatches[key], a.leader.Log, max(t.First, a.from), t.Last+1, isOwn)
	}
	return a.newBatches[key]
}

// addBatches indexes the wanted batches of a log at the offsets [from, to).
func (a *account) addBatches(index sentBatches, l *replica.Log, from, to int64, wanted func(*block.Block) bool) {
	for b := range a.blocksOf(l, from, to) {
		if !b.Summary && wanted(&b) {
			lists.AppendAt(index, firstNumber(&b), sentBatch{b, l})
		}
	}
}

// wasLost reports whether the verdict on the evidence has counted a record as lost, or a restore has got it.
func (a *account) wasLost(r *pending) bool {
	hasGrade := func(grade commitment.Grade) bool { return a.graded(grade, r.lack.Epoch, r.offset, r.offset+1) > 0 }
	isCounted := r.lack.gap.Producer != nil || hasGrade(commitment.Yes) || hasGrade(commitment.Unknown)
	return isCounted || r.leftOut != ""
}
