package closing

import (
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/counterpart"
)

// hiddenBatch is a committed batch that the new log has without its COMMIT marker, as a copy of the evidence holds it.
type hiddenBatch struct {
	block.Block
	log *replica.Log
}

// firstNumber stays the same when the cleaner removes records from a batch.
func firstNumber(b *block.Block) counterpart.Number {
	return counterpart.Number{ProducerID: b.ProducerID, ProducerEpoch: b.ProducerEpoch, Sequence: b.BaseSequence}
}

// repeatsHidden reports whether a lost batch is the retry or the original of a hidden one, which a restore sends for both.
func (a *account) repeatsHidden(x *lack, b *block.Block) bool {
	if x.gap.Producer != nil || b.Summary {
		return false
	}
	for _, hidden := range a.hiddenBatches[firstNumber(b)] {
		if lost, ok := a.firstRecord(x.Copy.Log, b); ok && a.hasRetry(&hidden, lost) {
			return true
		}
	}
	return false
}

// findHiddenBatches indexes the batches of the lacks that addHidden has added.
func (a *account) findHiddenBatches() {
	a.hiddenBatches = map[counterpart.Number][]hiddenBatch{}
	for _, x := range a.lacks {
		if x.gap.Producer == nil {
			continue
		}
		for b := range a.blocksOf(x.Copy.Log, x.From, x.To) {
			if !b.Summary && x.concerns(&b) && !a.isAborted(&b) {
				lists.AppendAt(a.hiddenBatches, firstNumber(&b), hiddenBatch{b, x.Copy.Log})
			}
		}
	}
}

func (a *account) firstRecord(l *replica.Log, b *block.Block) (first record, ok bool) {
	for r, err := range recordsOf(l, b, a.decompressors.lost) {
		return r, err == nil
	}
	return first, false
}

func (a *account) hasRetry(hidden *hiddenBatch, lost record) bool {
	for r, err := range recordsOf(hidden.log, &hidden.Block, a.decompressors.lost) {
		if err == nil && r.IsRetryOf(lost.Record) {
			return true
		}
	}
	return false
}
