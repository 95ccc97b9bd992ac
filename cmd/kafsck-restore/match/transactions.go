package match

import "slices"

func (p *Partition) observeTransactional(s *seen) {
	if i := p.copyOf(s); i != none || s.key != none || len(p.sameOutput(s)) > 0 {
		p.pending[s.producerID] = append(p.pending[s.producerID], *s)
		p.hold(s, i, true)
	}
}

// hold keeps the key of s and entry i, of which s is a copy, from being sent, or releases them.
func (p *Partition) hold(s *seen, i int32, held bool) {
	if s.key != none {
		p.keys[s.key].inOpen = held
	}
	switch {
	case i == none || p.entries[i].found > inOpen:
	case held:
		p.entries[i].found = inOpen
	default:
		p.entries[i].found = notFound
	}
}

// ObserveMarker takes in the next transaction marker of the live log. It proves nothing about lost records, because it
// is in another fork, where it may end a later transaction of their producer.
func (p *Partition) ObserveMarker(producerID int64, commit bool) {
	records := p.pending[producerID]
	delete(p.pending, producerID)
	if len(records) == 0 {
		return
	}
	for i := range records {
		s := &records[i]
		if p.hold(s, p.copyOf(s), false); commit {
			p.observeOther(s, true)
			for _, same := range p.sameOutput(s) {
				p.repeated[same] = p.repeated[same] || s.epoch > p.entries[same].epoch
			}
		}
	}
	for _, other := range p.pending { // they may hold the same keys
		for i := range other {
			if k := other[i].key; k != none {
				p.keys[k].inOpen = true
			}
		}
	}
}

// openBefore reports whether an open transaction wrote a key below an offset.
func (p *Partition) openBefore(key int32, offset int64) bool {
	for _, records := range p.pending {
		if slices.ContainsFunc(records, func(s seen) bool { return s.key == key && s.offset < offset }) {
			return true
		}
	}
	return false
}

// Holds reports whether a producer's open transaction keeps lost records from being decided.
func (p *Partition) Holds(producerID int64) bool {
	return len(p.pending[producerID]) > 0
}
