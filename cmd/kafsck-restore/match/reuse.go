package match

import (
	"math"
	"sort"
)

// Leader epochs and offsets order two records only if each epoch was written once. A leader that loses the end of its log and
// keeps its epoch uses offsets again. So does a cluster whose disks go back to a snapshot, perhaps in a lower epoch:
//
//	offset    4     5     6
//	lost    | a=1 | b=1 | c=1 |    epoch 2
//	live    | c=2 |                epoch 2
//
// Either fork can be the later one, so the timestamps then count too. They count nowhere else, because a producer may set
// them in any order.

// notReused is Partition.reusedFrom while nothing shows that offsets were used again.
const notReused = math.MaxInt64

// ObserveEnd takes in the offset and leader epoch that the next record of the live log will get.
func (p *Partition) ObserveEnd(offset int64, epoch int32) {
	if p.mayReuse(epoch) && offset <= p.last.offset {
		p.reusedFrom = min(p.reusedFrom, offset)
	}
}

func (p *Partition) mayReuse(epoch int32) bool {
	return !p.Redirected && 0 <= epoch && epoch <= p.last.epoch
}

// noteReuse checks whether s has taken the offset of another, lost record without a higher leader epoch.
func (p *Partition) noteReuse(s *seen) {
	if !p.mayReuse(s.epoch) || s.offset < p.lowest || s.offset >= p.reusedFrom {
		return
	}
	order := p.byPosition.sorted()
	next := sort.Search(len(order), func(i int) bool { return p.entries[order[i]].offset > s.offset })
	if next == 0 {
		return
	}
	e := &p.entries[order[next-1]] // it has the highest epoch at its offset
	if e.offset == s.offset && e.epoch >= s.epoch && p.inPlace(s) == none {
		p.reusedFrom = s.offset
	}
}

// inPlace returns the entry that s is, at its old offset, or none. An equal record with a later timestamp is a new one.
func (p *Partition) inPlace(s *seen) int32 {
	same := p.byPosition.equal(&s.entry)
	if len(same) == 0 || s.timestamp > p.entries[same[0]].timestamp {
		return none
	}
	return same[0]
}

// isLaterByTime reports whether offsets were used again, and a live record is later than e by its timestamp. An equal
// timestamp is enough only where the record cannot be from before the fork.
func (p *Partition) isLaterByTime(offset, timestamp int64, e *entry) bool {
	if offset >= p.reusedFrom {
		return timestamp >= e.timestamp
	}
	return p.reusedFrom != notReused && timestamp > e.timestamp
}

// ReusedSince returns the oldest timestamp of a lost value, if offsets of a compacted topic were used again. No leader epoch
// then marks the fork, so newer values can lie below the first offset of the export.
func (p *Partition) ReusedSince() (ms int64, ok bool) {
	if p.reusedFrom == notReused || len(p.keys) == 0 {
		return 0, false
	}
	ms = math.MaxInt64
	for i := range p.entries {
		if e := &p.entries[i]; e.key != none {
			ms = min(ms, e.timestamp)
		}
	}
	return ms, true
}
