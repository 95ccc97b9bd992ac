package match

import (
	"slices"

	"kafsck/records/receipt"
)

// findResent finds the lost records that are another lost record once more. A producer got no answer from a leader, sent
// the record again to the next one, and a second election lost that copy too.
//
// A key of a compacted topic gets only its last value anyway, which can be the second copy.
func (p *Partition) findResent() {
	if p.first.epoch == p.last.epoch {
		return // one leader appends each sequence number once
	}
	var originals []int32 // of the entries that have the current sequence number and body
	for _, i := range p.bySequence.sorted() {
		e := &p.entries[i]
		isNumbered := e.producerID >= 0 && e.sequence >= 0
		if !isNumbered || e.kind != sendable || e.key != none {
			continue
		}
		if len(originals) > 0 && p.bySequence.compare(&p.entries[originals[0]], e) != 0 {
			originals = originals[:0]
		}
		if at := slices.IndexFunc(originals, func(o int32) bool { return p.isRetry(&p.entries[o], e) }); at >= 0 {
			e.kind = resent
			p.originals[i] = originals[at]
		} else {
			originals = append(originals, i)
		}
	}
}

// isRetry compares two lost records. One leader appends each sequence number once.
func (p *Partition) isRetry(a, b *entry) bool {
	return a.epoch != b.epoch && a.identity(p.appendTime).IsRetryOf(b.identity(p.appendTime))
}

// originalOf returns the entry that is sent in place of entry i. That is i itself, unless it was resent.
func (p *Partition) originalOf(i int32) int32 {
	if p.entries[i].kind == resent {
		return p.originals[i]
	}
	return i
}

// resentOutcome is Outcome for a resent record, which shares the fate of its original.
func (p *Partition) resentOutcome(i int32) (receipt.Outcome, int64) {
	outcome, now := p.Outcome(int(p.originals[i]))
	switch outcome {
	case receipt.Missing:
		return receipt.Resent, none
	case receipt.Restored:
		return receipt.Present, now
	}
	return outcome, now
}
