package match

import (
	"slices"

	"github.com/zeebo/xxh3"

	"kafsck/cmd/kafsck-restore/lostfile"
)

// Live is a data record of the live log.
type Live struct {
	Offset        int64
	Timestamp     int64
	ProducerID    int64
	Epoch         int32
	Sequence      int32
	ProducerEpoch int16
	AppendTime    bool // the broker set the timestamp
	Transactional bool
	Body          []byte // as lostfile.AppendBody encodes it
}

// seen is a live record, in the form of an entry so that the indexes can look it up.
type seen struct {
	entry
	appendTime bool
}

// producer is what the log has shown about a producer since the fork. Where the broker sets the
// timestamps, that is all that distinguishes a copy of a lost record from a new, equal record.
type producer struct {
	// replaying: it is new, and all that it wrote are lost records in their order, as with
	// PutBack.java. They are in replayed, until the end of the log confirms that.
	replaying bool
	replayed  []replay
	// isDistinct is set if one of them was lost only once. Values that repeat, such as heartbeats, show no replay.
	isDistinct bool
}

type replay struct {
	offset, timestamp int64
	epoch, entry      int32
}

// Observe takes in the next data record of the live log.
func (p *Partition) Observe(r *Live) {
	s := seen{entry{body: xxh3.Hash128(r.Body), timestamp: r.Timestamp, offset: r.Offset, producerID: r.ProducerID,
		epoch: r.Epoch, sequence: r.Sequence, key: p.keyOf(lostfile.KeyOf(r.Body)), producerEpoch: r.ProducerEpoch}, r.AppendTime}
	p.noteReuse(&s)
	switch {
	case r.ProducerID == p.Writer:
		p.observeOwn(&s)
	case r.ProducerID == p.Rewriter:
		p.rewritten[s.key] = rewrite{s.offset, s.body.Lo}
	case r.Transactional:
		p.observeTransactional(&s)
	default:
		p.observeOther(&s, false)
	}
}

// observeOwn takes in a record that this run or an earlier one sent.
func (p *Partition) observeOwn(s *seen) {
	i := p.expected(s)
	if i == none {
		by := p.byContent
		if s.appendTime {
			by = p.byBody
		}
		if group := by.equal(&s.entry); len(group) > 0 {
			i = by.pick(group)
		}
	}
	if i == none { // it was restored from another export
		p.Unexpected++
		p.noteOther(s.key, s.position(), s.timestamp, s.body)
		return
	}
	if p.isSecondCopy(i, s) {
		p.Twice = append(p.Twice, s.offset)
	}
	p.ownSequence = max(p.ownSequence, s.sequence)
	if p.firstOwn == none && !p.Compacted {
		p.firstOwn, p.ownBefore = i, s.sequence
	}
	p.noteCopy(i, s.offset, restored)
}

// isSecondCopy reports whether the log had entry i before the Writer's record s. A sender that has not
// seen its first copy repeats a sequence number; without that, s is an equal record of another export.
func (p *Partition) isSecondCopy(i int32, s *seen) bool {
	switch e := &p.entries[i]; {
	case e.key != none && p.keys[e.key].copy != i:
		return false // an older value came in between
	case e.found == present:
		return !s.appendTime
	default:
		return e.found == restored && s.sequence <= p.ownSequence
	}
}

// expected returns the entry that the Writer sends next, if s equals it. That is the usual case,
// and needs no index.
func (p *Partition) expected(s *seen) int32 {
	for p.next < len(p.entries) && (p.entries[p.next].kind != sendable || p.entries[p.next].found >= restored) {
		p.next++
	}
	i := int32(p.next)
	if s.key != none {
		i = p.keys[s.key].last
	}
	if i == none || int(i) == len(p.entries) || p.entries[i].body != s.body || !s.appendTime && p.entries[i].timestamp != s.timestamp {
		return none
	}
	return i
}

// observeOther takes in a record of another producer that readers can see.
func (p *Partition) observeOther(s *seen, transactional bool) {
	i, isProved := p.findCopy(s)
	if !s.appendTime && p.mayBeNewAndEqual(s, i, isProved) {
		return
	}
	isUntimed := s.appendTime || p.untimed
	if i == none && isUntimed && p.mayBeReplayed(s, transactional) {
		return
	}
	if i != none {
		p.noteCopy(i, s.offset, present)
	} else if !p.precedesLostValue(s) {
		p.noteOther(s.key, s.position(), s.timestamp, s.body)
	}
}

// copyOf returns the entry of which s is a copy, or none.
func (p *Partition) copyOf(s *seen) int32 {
	i, _ := p.findCopy(s)
	return i
}

// findCopy is copyOf. isProved is false if only the content and the timestamp show that.
func (p *Partition) findCopy(s *seen) (i int32, isProved bool) {
	if !p.Redirected && !s.position().after(p.last) {
		if i := p.inPlace(s); i != none {
			return p.originalOf(i), true // a replica that has it leads again
		}
	}
	if p.isTaken(s) {
		return none, false
	}
	if !p.Redirected {
		for _, i := range p.bySequence.equal(&s.entry) {
			if s.identity(s.appendTime).IsRetryOf(p.entries[i].identity(s.appendTime)) {
				return p.originalOf(i), true
			}
		}
	}
	if s.appendTime {
		return none, false
	}
	group := p.byContent.equal(&s.entry)
	if len(group) == 0 {
		return none, false
	}
	i = p.originalOf(p.byContent.pick(group))
	e := &p.entries[i]
	sameSession := s.producerID == e.producerID && s.producerEpoch == e.producerEpoch && (s.producerID >= 0 || s.epoch == e.epoch)
	isLater := s.position().after(e.position()) || p.isLaterByTime(s.offset, s.timestamp, e)
	if !p.Redirected && (sameSession || !isLater) {
		return none, false // an equal record that was written in the same millisecond
	}
	return i, false
}

// isTaken reports whether the export has found that s stands for a record which is not lost.
func (p *Partition) isTaken(s *seen) bool {
	_, _, isTaken := p.Taken.Original(s.epoch, s.offset)
	return isTaken
}

// precedesLostValue reports whether s stands for a record that the fork has before the last lost value of its key.
func (p *Partition) precedesLostValue(s *seen) bool {
	epoch, offset, isTaken := p.Taken.Original(s.epoch, s.offset)
	if !isTaken || s.key == none || p.keys[s.key].last == none {
		return false
	}
	return p.entries[p.keys[s.key].last].position().after(position{offset, epoch})
}

// mayBeReplayed takes a record whose timestamp cannot be compared. It reports whether it has put s aside until the rest
// of its producer's records are known.
func (p *Partition) mayBeReplayed(s *seen, transactional bool) bool {
	from := p.producers[s.producerID]
	if from == nil {
		// Compaction and retention may have removed a new producer's first records.
		isNew := s.producerID >= 0 && s.producerEpoch == 0 && (s.sequence == 0 || p.Compacted)
		from = &producer{replaying: isNew && !transactional && !p.caughtUp && !p.wroteLostRecords(s.producerID)}
		p.producers[s.producerID] = from
	}
	group := p.byBody.equal(&s.entry)
	if len(group) > 0 && !s.appendTime && p.entries[group[0]].timestamp >= 0 {
		group = nil
	}
	if !from.replaying {
		return false
	}
	previous := int32(none)
	if n := len(from.replayed); n > 0 {
		previous = from.replayed[n-1].entry
	}
	if at, _ := slices.BinarySearch(group, previous+1); at < len(group) && !p.isTaken(s) {
		from.replayed = append(from.replayed, replay{s.offset, s.timestamp, s.epoch, group[at]})
		from.isDistinct = from.isDistinct || len(group) == 1
		return true
	}
	p.rejectReplay(from)
	return false
}

func (p *Partition) rejectReplay(from *producer) {
	for _, r := range from.replayed {
		p.noteOther(p.entries[r.entry].key, position{r.offset, r.epoch}, r.timestamp, p.entries[r.entry].body)
	}
	from.replaying, from.replayed = false, nil
}

func (p *Partition) wroteLostRecords(producerID int64) bool {
	if p.lostProducers == nil {
		p.lostProducers = map[int64]bool{}
		for i := range p.entries {
			p.lostProducers[p.entries[i].producerID] = true
		}
	}
	return p.lostProducers[producerID]
}

// acceptReplays counts the records of the producers that wrote nothing but lost records as copies.
func (p *Partition) acceptReplays() {
	for _, from := range p.producers {
		if !from.isDistinct {
			p.rejectReplay(from)
		}
		for _, r := range from.replayed {
			i := r.entry
			if p.entries[i].found >= restored {
				i = p.byBody.pick(p.byBody.equal(&p.entries[i]))
			}
			p.noteCopy(i, r.offset, present)
		}
		from.replaying, from.replayed = false, nil
	}
}

// noteCopy records that the live log has entry i at an offset.
func (p *Partition) noteCopy(i int32, offset int64, how found) {
	e := &p.entries[i]
	if e.found < restored || e.key != none && offset > e.now {
		e.found, e.now = how, offset
	}
	if e.key != none {
		if k := &p.keys[e.key]; k.copy == none || offset >= p.entries[k.copy].now {
			k.copy = i
		}
	}
}
