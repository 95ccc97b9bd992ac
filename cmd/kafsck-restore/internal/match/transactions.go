package match

import (
	"maps"
	"slices"
)

// transaction is lost records of one producer session that no marker in the export has ended.
// They are sent only once a COMMIT marker is found that belongs to them.
type transaction struct {
	epoch   int16 // of the producer
	last    position
	entries []int32
	// continued and restarted: the producer has written more since the fork, with the same epoch
	// or with another.
	continued, restarted bool
	// running: the coordinator may still commit it.
	running bool
}

// liveTransaction is a transaction of the live log that no marker has ended yet.
type liveTransaction struct {
	// records are those that matter for a lost record if it commits.
	records []seen
}

func (p *Partition) addOpen(i int32, e *entry) {
	list := p.open[e.producerID]
	if n := len(list); n == 0 || list[n-1].epoch != e.producerEpoch {
		list = append(list, &transaction{epoch: e.producerEpoch})
		p.open[e.producerID] = list
	}
	t := list[len(list)-1]
	t.last, t.entries = e.position(), append(t.entries, i)
}

// end applies a producer's marker to its unfinished lost records before it. The marker is theirs
// if it has their epoch and nothing was written in between or, with transaction.version 2, if it
// has the next epoch and nothing was written under that.
func (p *Partition) end(producerID int64, epoch int16, at position, commit bool) {
	if p.open[producerID] == nil {
		return
	}
	p.open[producerID] = slices.DeleteFunc(p.open[producerID], func(t *transaction) bool {
		if !at.after(t.last) {
			return false
		}
		result := uncommitted
		if theirs := !t.restarted && (epoch == t.epoch+1 || epoch == t.epoch && !t.continued); theirs && commit {
			result = sendable
		} else if theirs {
			result = aborted
		}
		for _, i := range t.entries {
			if p.entries[i].kind == unfinished {
				p.entries[i].kind = result
			}
			p.next = min(p.next, int(i))
		}
		return true
	})
}

func (p *Partition) observeTransactional(s *seen) {
	for _, t := range p.open[s.producerID] {
		if !p.Redirected && s.position().after(t.last) {
			t.continued, t.restarted = true, t.restarted || s.producerEpoch != t.epoch
		}
	}
	t := p.pending[s.producerID]
	if t == nil {
		t = &liveTransaction{}
		p.pending[s.producerID] = t
	}
	if i := p.copyOf(s); i != none || s.key != none || len(p.sameOutput(s)) > 0 {
		t.records = append(t.records, *s)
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

// ObserveMarker takes in the next transaction marker of the live log.
func (p *Partition) ObserveMarker(producerID int64, producerEpoch int16, offset int64, leaderEpoch int32, commit bool) {
	if !p.Redirected {
		p.end(producerID, producerEpoch, position{offset, leaderEpoch}, commit)
	}
	t := p.pending[producerID]
	delete(p.pending, producerID)
	if t == nil || len(t.records) == 0 {
		return
	}
	for i := range t.records {
		s := &t.records[i]
		if p.hold(s, p.copyOf(s), false); commit {
			p.observeOther(s, true)
			for _, same := range p.sameOutput(s) {
				p.repeated[same] = p.repeated[same] || s.epoch > p.entries[same].epoch
			}
		}
	}
	for _, other := range p.pending { // they may hold the same keys
		for i := range other.records {
			if k := other.records[i].key; k != none {
				p.keys[k].inOpen = true
			}
		}
	}
}

// openBefore reports whether an open transaction wrote a key below an offset.
func (p *Partition) openBefore(key int32, offset int64) bool {
	for _, t := range p.pending {
		if slices.ContainsFunc(t.records, func(s seen) bool { return s.key == key && s.offset < offset }) {
			return true
		}
	}
	return false
}

func (p *Partition) undecided(e *entry) bool {
	return slices.ContainsFunc(p.open[e.producerID], func(t *transaction) bool { return t.epoch == e.producerEpoch && t.running })
}

// AskCoordinator finds out, through running, which unfinished transactions may still be committed.
func (p *Partition) AskCoordinator(running func(producerID int64, epoch int16) bool) {
	for _, id := range slices.Sorted(maps.Keys(p.open)) {
		for _, t := range p.open[id] {
			t.running = running(id, t.epoch)
		}
	}
}

// Holds reports whether a producer's open transaction keeps lost records from being decided.
func (p *Partition) Holds(producerID int64) bool {
	t := p.pending[producerID]
	return t != nil && len(t.records) > 0
}
