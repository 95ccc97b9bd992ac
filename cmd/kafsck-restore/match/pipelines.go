package match

import (
	"iter"
	"sort"

	"kafsck/records/receipt"
)

// between yields the entries that may be sent with offsets in [from, to), by offset and then by leader epoch.
func (p *Partition) between(from, to int64) []int32 {
	order := p.byPosition.sorted()
	first := func(offset int64) int {
		return sort.Search(len(order), func(i int) bool { return p.entries[order[i]].offset >= offset })
	}
	return order[first(from):first(max(from, to))]
}

// WrittenBy yields the lost records of a producer session among the offsets [from, to).
func (p *Partition) WrittenBy(producerID int64, epoch int16, from, to int64) iter.Seq[int] {
	return func(yield func(int) bool) {
		for _, i := range p.between(from, to) {
			if e := &p.entries[i]; e.producerID == producerID && e.producerEpoch == epoch && !yield(int(i)) {
				return
			}
		}
	}
}

// ReadUnder yields the lost records that a consumer got at the offsets [from, to), if its last one had a leader
// epoch. Two elections can have lost different records at one offset.
func (p *Partition) ReadUnder(epoch int32, from, to int64) iter.Seq[int] {
	return func(yield func(int) bool) {
		list := p.between(from, to)
		seen := func(i int32) bool { return epoch < 0 || p.entries[i].epoch <= epoch }
		for n, i := range list {
			replaced := n+1 < len(list) && p.entries[list[n+1]].offset == p.entries[i].offset && seen(list[n+1])
			if seen(i) && !replaced && !yield(int(i)) {
				return
			}
		}
	}
}

// Unsent reports whether record i is not in the log, and is to be sent now or once a transaction has ended.
func (p *Partition) Unsent(i int) bool {
	outcome, _ := p.Outcome(i)
	return outcome == receipt.Missing || outcome == receipt.Resent || p.Waits(i)
}

// Repeated reports whether a transaction has written the content of record i again since it was lost.
func (p *Partition) Repeated(i int) bool { return p.repeated[int32(i)] }

// sameOutput returns the entries with the content of a live record, if that may repeat a pipeline's lost output.
func (p *Partition) sameOutput(s *seen) []int32 {
	if !p.Output || p.Redirected || s.epoch <= p.first.epoch {
		return nil
	}
	return p.byBody.equal(&s.entry)
}

// LeaveOut keeps record i from being sent, unless it is in the log. outcome is Reproduced, Declined or Held.
// Call Decide afterwards.
func (p *Partition) LeaveOut(i int, outcome receipt.Outcome) {
	if e := &p.entries[p.originalOf(int32(i))]; e.kind == sendable && e.found <= inOpen {
		e.kind = map[receipt.Outcome]kind{receipt.Reproduced: reproduced, receipt.Declined: declined, receipt.Held: held}[outcome]
	}
}
