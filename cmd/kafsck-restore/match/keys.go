package match

import (
	"cmp"
	"slices"

	"github.com/zeebo/xxh3"

	"kafsck/records/receipt"
)

// key is a key of a compacted topic that has lost records. A million of them take 56 MB.
type key struct {
	sum sum
	// other is the offset of someone else's latest value, or none. Copies of lost records, whoever
	// sent them, are not someone else's.
	other      int64
	otherBody  uint64
	otherMs    int64
	otherEpoch int32
	last       int32 // the entry with the last lost value that may be sent, or none
	copy       int32 // the entry whose copy is the latest in the log, or none
	// inOpen: an open transaction has written the key.
	inOpen           bool
	markedSuperseded bool
}

// rewrite is the latest record of a key that the Rewriter sent.
type rewrite struct {
	offset int64
	body   uint64
}

// mergeKeys reduces the keys, one for each entry so far, to the distinct ones.
func (p *Partition) mergeKeys() {
	slices.SortFunc(p.keys, func(a, b key) int { return cmp.Or(compareSums(a.sum, b.sum), cmp.Compare(a.last, b.last)) })
	distinct := p.keys[:0]
	for _, k := range p.keys {
		if n := len(distinct); n == 0 || distinct[n-1].sum != k.sum {
			distinct = append(distinct, k)
		}
		distinct[len(distinct)-1].markedSuperseded = k.markedSuperseded
		p.entries[k.last].key = int32(len(distinct) - 1)
	}
	if p.keys = distinct; len(distinct) < cap(distinct)/2 {
		p.keys = slices.Clone(distinct)
	}
	p.findLastValues()
}

// findLastValues is repeated because LeaveOut can take a key's last value.
func (p *Partition) findLastValues() {
	for i := range p.keys {
		p.keys[i].last = none
	}
	for i := range p.entries {
		if e := &p.entries[i]; e.key != none && e.kind == sendable {
			if k := &p.keys[e.key]; k.last == none || !p.entries[k.last].position().after(e.position()) {
				k.last = int32(i)
			}
		}
	}
}

func (p *Partition) keyOf(bytes []byte) int32 {
	if len(p.keys) == 0 || bytes == nil {
		return none
	}
	i, ok := slices.BinarySearchFunc(p.keys, xxh3.Hash128(bytes), func(k key, s sum) int { return compareSums(k.sum, s) })
	if !ok {
		return none
	}
	return int32(i)
}

// noteOther records that someone else has written a key.
func (p *Partition) noteOther(i int32, at position, timestamp int64, body sum) {
	if i != none && at.offset > p.keys[i].other {
		k := &p.keys[i]
		k.other, k.otherEpoch, k.otherBody = at.offset, at.epoch, body.Lo
		k.otherMs = timestamp
	}
}

// superseded reports whether someone else has written a key since its last lost value.
func (p *Partition) superseded(k *key) bool {
	if k.other == none {
		// If the export saw a newer record and the log has none, a tombstone has expired.
		return k.markedSuperseded && k.copy == none
	}
	last := p.entries[k.last].position()
	if k.otherEpoch < 0 && last.epoch < 0 {
		last.offset = p.lowest - 1 // without epochs, all from the fork on is newer
	}
	return p.Redirected || position{k.other, k.otherEpoch}.after(last) || p.isLaterByTime(k.other, k.otherMs, &p.entries[k.last])
}

// keyedOutcome is Outcome for a committed record of a compacted topic.
func (p *Partition) keyedOutcome(i int32) (receipt.Outcome, int64) {
	e := &p.entries[i]
	k := &p.keys[e.key]
	// The last value has to be the latest of the key's copies, too: an older one may have been
	// sent after it.
	stands := k.copy == none || p.entries[k.copy].body == e.body
	switch found := e.found >= acknowledged && (i != k.last || stands || e.found == acknowledged || p.superseded(k)); {
	case found && e.found == present:
		return receipt.Present, e.now
	case found:
		return receipt.Restored, e.now
	case i != k.last:
		return receipt.Replaced, none
	case p.superseded(k), p.newerElsewhere(e.key):
		return receipt.Superseded, none
	case k.copy != none && stands:
		return receipt.Present, p.entries[k.copy].now
	case k.inOpen, p.elsewhere[e.key].open > 0:
		return receipt.Undecided, none
	}
	return receipt.Missing, none
}

// Overtaken returns the places of other producers' values that one of our records has replaced.
// That happens if someone writes a key between our last look at the log and our append. Their
// value is the right one, and has to be written again.
func (p *Partition) Overtaken() (places []Place, undecided bool) {
	for i := range p.keys {
		k := &p.keys[i]
		if k.last == none || k.copy == none || p.entries[k.copy].found != restored {
			continue
		}
		ours, body := p.entries[k.copy].now, p.entries[k.copy].body.Lo
		if r, ok := p.rewritten[int32(i)]; ok && r.offset > ours {
			ours, body = r.offset, r.body
		}
		switch x := p.elsewhere[int32(i)]; {
		case k.other > ours:
		case k.inOpen && p.openBefore(int32(i), ours):
			undecided = true
		case k.other != none && p.superseded(k):
			if body != k.otherBody {
				places = append(places, Place{Here, k.other})
			}
		case x.open > 0:
			undecided = true
		case body != x.body && p.overtakenElsewhere(int32(i), ours):
			places = append(places, x.Place)
		}
	}
	slices.SortFunc(places, func(a, b Place) int { return cmp.Compare(a.Offset, b.Offset) })
	return places, undecided
}
