package match

// A record of another producer session is a copy of a lost one if their content and their timestamps are equal, because a clock
// does not come back. That proves nothing if the producer gives every record the same timestamp, and its values repeat.

// fixedTime is what the log has shown about the timestamps of a producer.
type fixedTime struct {
	timestamp int64
	// hasOthers is set once it has used another timestamp.
	hasOthers bool
	// equal are its records that equal a lost one, until it is known whether they are copies.
	equal []replay
}

// mayBeNewAndEqual takes a record, and the entry that findCopy has found for it. It reports whether it has put that record aside.
// A key of a compacted topic has the same value either way.
func (p *Partition) mayBeNewAndEqual(s *seen, i int32, isProved bool) bool {
	if p.Compacted {
		return false
	}
	from := p.times[s.producerID]
	if from == nil {
		from = &fixedTime{timestamp: s.timestamp}
		p.times[s.producerID] = from
	}
	if !from.hasOthers && s.timestamp != from.timestamp {
		from.hasOthers = true
		p.acceptEqual(from)
	}
	if i == none || isProved || from.hasOthers {
		return false
	}
	from.equal = append(from.equal, replay{offset: s.offset, entry: i})
	return true
}

// acceptEqual counts the equal records of a producer as copies.
func (p *Partition) acceptEqual(from *fixedTime) {
	for _, r := range from.equal {
		p.noteCopy(p.originalOf(p.byContent.pick(p.byContent.equal(&p.entries[r.entry]))), r.offset, present)
	}
	from.equal = nil
}

// acceptDistinct recognises the replays among those producers: each has a value that both logs have only once.
func (p *Partition) acceptDistinct() {
	for _, from := range p.times {
		written := map[int32]int{}
		for _, r := range from.equal {
			written[r.entry]++
		}
		for i, count := range written {
			if count == 1 && len(p.byContent.equal(&p.entries[i])) == 1 {
				p.acceptEqual(from)
				break
			}
		}
	}
}

// MayBeRetried returns one unsent record for each equal record that is not proved to be its copy.
func (p *Partition) MayBeRetried() map[int]bool {
	counts := map[int32]int{} // by the first entry of a group
	for _, from := range p.times {
		for _, r := range from.equal {
			counts[p.byContent.equal(&p.entries[r.entry])[0]]++
		}
	}
	doubted := map[int]bool{}
	for first, count := range counts {
		for _, i := range p.byContent.equal(&p.entries[first]) {
			if count > 0 && p.Unsent(int(i)) {
				doubted[int(i)] = true
				count--
			}
		}
	}
	return doubted
}
