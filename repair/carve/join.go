package carve

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"kafsck/batch"
	"kafsck/internal/lists"
)

// step is a possible link from run a to run b, with its score.
type step struct {
	a, b  *run
	score int32
	hole  bool // it crosses a hole on the evidence of a producerKey
}

// The weights of the evidence. A step must reach minScore, and must beat every other step from a or to b by margin.
const (
	minScore = 5
	margin   = 2

	forExact    = 4 // b continues a's offsets, at a position where a file can begin
	forOffset   = 1 // the same in the middle of a file, after a torn batch
	forHeader   = 8 // the torn header after a is b's
	forTouching = 3 // b begins at the byte where a ends
	forSequence = 6 // a producer's next sequence number is that of b
	forProducer = 5 // across a hole: no other runs have this producerKey
	forEpoch    = 1 // the same leader epoch
	forTime     = 1
	forCodec    = 1

	againstEpoch    = -3 // the leader epoch decreases
	againstSequence = -6 // the sequence number decreases
	againstHole     = -3 // sequence numbers are missing though no offset is
	againstTime     = -2 // the timestamp goes back by more than an hour
	againstType     = -1 // other timestamp type
)

// maxSteps bounds the candidate runs that begin at one offset. With more, the right one cannot be identified.
const maxSteps = 32

// joinRuns links runs into chains, one for each log.
func (c *imageScan) joinRuns() {
	for _, r := range c.runs {
		if r.before != nil && r.copyOf == nil && r.before.copyOf == nil && r.prev == nil && r.before.next == nil && !c.differ(r.before, r) {
			why := fmt.Sprintf("offset %d starts at the very next byte", r.from)
			if r.over != nil {
				why = fmt.Sprintf("the header of a damaged batch connects offsets %d and %d", r.before.to-1, r.from)
			}
			c.link(r.before, r, why)
		}
	}
	for range 20 {
		if !c.linkUnrivalled() {
			break
		}
	}
	c.joinIfSingleLog()
}

// differ reports whether two pieces are known to be of different logs.
func (c *imageScan) differ(a, b *run) bool {
	return c.conflicts[a][b] || a.name != "" && b.name != "" && a.name != b.name
}

// linkUnrivalled links the runs of each step that has no rival, and reports whether it linked any. There may be
// millions of steps, so only the two best scores of each run are kept.
func (c *imageScan) linkUnrivalled() bool {
	type rank struct{ best, second int32 }
	from, to := make([]rank, len(c.runs)), make([]rank, len(c.runs))
	note := func(r *rank, score int32) {
		switch {
		case score > r.best:
			r.second, r.best = r.best, score
		case score > r.second:
			r.second = score
		}
	}
	heads := c.headsByOffset()
	c.steps(heads, func(s step) {
		note(&from[s.a.index], s.score)
		note(&to[s.b.index], s.score)
	})
	var steps []step
	c.steps(heads, func(s step) {
		a, b := from[s.a.index], to[s.b.index]
		if s.score >= minScore && s.score == a.best && s.score == b.best && s.score-a.second >= margin && s.score-b.second >= margin {
			steps = append(steps, s)
		}
	})
	slices.SortStableFunc(steps, func(x, y step) int {
		return cmp.Or(cmp.Compare(y.score, x.score), cmp.Compare(x.a.index, y.a.index), cmp.Compare(x.b.index, y.b.index))
	})
	taken := false
	for s := range lists.Pointers(steps) {
		if s.a.next == nil && s.b.prev == nil && c.chainFits(s.a, s.b) {
			c.link(s.a, s.b, c.explainStep(s))
			taken = true
		}
	}
	return taken
}

// chainFits reports whether two chains have no conflicting runs. Only the ends of long chains are checked.
func (c *imageScan) chainFits(a, b *run) bool {
	var left, right []*run
	for r := a; r != nil && len(left) < 64; r = r.prev {
		left = append(left, r)
	}
	for r := b; r != nil && len(right) < 64; r = r.next {
		right = append(right, r)
	}
	for _, x := range left {
		for _, y := range right {
			if c.differ(x, y) {
				return false
			}
		}
	}
	return true
}

// headsByOffset returns the runs without a predecessor, by first offset.
func (c *imageScan) headsByOffset() []*run {
	heads := lists.Filter(c.runs, func(r *run) bool { return r.copyOf == nil && r.prev == nil })
	slices.SortFunc(heads, func(x, y *run) int { return cmp.Or(cmp.Compare(x.from, y.from), cmp.Compare(x.index, y.index)) })
	return heads
}

// steps calls each for the possible links between unlinked runs.
func (c *imageScan) steps(heads []*run, each func(step)) {
	add := func(a, b *run, more int32) {
		if a == b || a.copyOf != nil || a.next != nil || b.prev != nil || b.from < a.to || b.magic[0] < a.magic[1] || c.differ(a, b) {
			return
		}
		each(step{a, b, max(c.scoreStep(a, b), math.MinInt32/2) + more, more > 0})
	}
	for _, a := range c.runs {
		if a.next == nil && a.copyOf == nil {
			i, _ := slices.BinarySearchFunc(heads, a.to, func(r *run, offset int64) int { return cmp.Compare(r.from, offset) })
			if k := i + maxSteps; k >= len(heads) || heads[k].from != a.to {
				for ; i < len(heads) && heads[i].from == a.to; i++ {
					add(a, heads[i], 0)
				}
			}
		}
		// Cross a hole only if the runs are adjacent within a file system block.
		if t := a.touches; t != nil && a.prev == nil && a.copyOf == nil && a.from > t.to && a.pos%fileBlock != 0 &&
			a.from-t.to <= max(t.to-t.from, a.to-a.from, smallHole) {
			add(t, a, 0)
		}
	}
	c.producerSteps(add)
}

// producerSteps adds steps across holes between runs with the same producerKey.
func (c *imageScan) producerSteps(add func(a, b *run, more int32)) {
	var list []*run // runs with a single producer
	for _, r := range c.runs {
		if r.copyOf == nil && len(r.heads) == 1 && len(r.tails) == 1 && r.heads[0].key() == r.tails[0].key() {
			list = append(list, r)
		}
	}
	slices.SortFunc(list, func(x, y *run) int {
		a, b := &x.heads[0], &y.heads[0]
		return cmp.Or(cmp.Compare(a.id, b.id), cmp.Compare(a.epoch, b.epoch), cmp.Compare(a.shift, b.shift), cmp.Compare(x.from, y.from), cmp.Compare(x.index, y.index))
	})
	for len(list) > 0 {
		n, apart := 1, true
		for ; n < len(list) && list[n].heads[0].key() == list[0].heads[0].key(); n++ {
			apart = apart && list[n].from >= list[n-1].to
		}
		for i := 1; i < n && apart; i++ { // overlaps mean that the producer wrote to several partitions at the same pace
			if a, b := list[i-1], list[i]; b.from > a.to {
				add(a, b, forProducer)
			}
		}
		list = list[n:]
	}
}

// scoreStep sums the evidence for and against linking a to b.
func (c *imageScan) scoreStep(a, b *run) int32 {
	var score int32
	exact := b.from == a.to
	if exact {
		switch crc, length, torn := c.tornHeaderAfter(a); {
		case b.touches == a:
			score += forExact
		case torn && crc == b.crc && length == b.length:
			score += forHeader
		case torn: // the log of a has another batch there
			return math.MinInt32
		case c.startsFile(b):
			score += forExact
		default:
			score += forOffset
		}
	}
	if b.touches == a {
		if b.pos%fileBlock != 0 {
			score += forTouching
		} else {
			score++
		}
	}
	switch {
	case a.lastEpoch < 0 || b.firstEpoch < 0:
	case b.firstEpoch == a.lastEpoch:
		score += forEpoch
	case b.firstEpoch < a.lastEpoch && b.touches == a:
		score += againstEpoch
	case b.firstEpoch < a.lastEpoch:
		return math.MinInt32
	}
	if a.last >= 0 && b.first >= 0 {
		switch d := b.first - a.last; {
		case d >= -60_000:
			score += forTime
		case d < -3_600_000:
			score += againstTime
		}
		if a.appendTime != b.appendTime {
			score += againstType
		}
	}
	if a.codecs&b.codecs != 0 {
		score += forCodec
	}
	if t, h := a.sharedProducer(b); h != nil {
		switch {
		case h.base == t.base:
			score += forSequence
		case h.base > t.base && exact:
			score += againstHole
		case h.base < t.base && h.base != 0:
			score += againstSequence
		}
	}
	return score
}

// sharedProducer returns the first producer that wrote at the end of a and at the start of b, or nil.
func (a *run) sharedProducer(b *run) (tail, head *sequence) {
	for i := range a.tails {
		for k := range b.heads {
			if t, h := &a.tails[i], &b.heads[k]; h.id == t.id && h.epoch == t.epoch {
				return t, h
			}
		}
	}
	return nil, nil
}

// explainStep describes the evidence for a step.
func (c *imageScan) explainStep(s *step) string {
	a, b := s.a, s.b
	if s.hole {
		return fmt.Sprintf("the sequence numbers of producer %d continue exactly across the missing offsets %d–%d, and fit no other piece", b.heads[0].id, a.to, b.from-1)
	}
	why := fmt.Sprintf("offset %d is directly followed by offset %d", a.to-1, b.from)
	if b.from == a.to {
		why = fmt.Sprintf("offset %d follows offset %d", b.from, b.from-1)
		if b.touches == a {
			why += ", with no bytes in between"
		}
	}
	if b.touches == a && a.lastEpoch >= 0 && b.firstEpoch >= 0 && b.firstEpoch < a.lastEpoch {
		why += fmt.Sprintf(", though the leader epoch goes back from %d to %d", a.lastEpoch, b.firstEpoch)
	}
	if t, h := a.sharedProducer(b); h != nil && h.base == t.base {
		why += fmt.Sprintf(", and sequence number %d of producer %d follows too", h.base, h.id)
	}
	return why
}

// tornHeaderAfter reads the header of a torn or damaged batch after a run, if it continues the run's offsets.
func (c *imageScan) tornHeaderAfter(r *run) (crc uint32, length int64, torn bool) {
	if !r.probed {
		r.probed = true
		var b [batch.HeaderSize]byte
		n, _ := c.r.ReadAt(b[:], r.end)
		c.reread += int64(n)
		if h, err := batch.ParseHeader(b[:n]); n == len(b) && err == nil && h.BaseOffset == r.to && h.LastOffsetDelta >= 0 && h.RecordCount >= 0 && int64(h.RecordCount) <= int64(h.LastOffsetDelta)+1 {
			r.torn, r.tornCRC, r.tornLength = true, h.CRC, h.Size()
		}
		var before [16]byte
		k := 0
		if r.pos >= int64(len(before)) {
			k, _ = c.r.ReadAt(before[:], r.pos-int64(len(before)))
			c.reread += int64(k)
		}
		r.fileBegin = r.pos%fileBlock == 0 || k == len(before) && before == [16]byte{}
	}
	return r.tornCRC, r.tornLength, r.torn
}

// startsFile reports whether a file can begin with a run: at a block boundary, or after zeros.
func (c *imageScan) startsFile(r *run) bool {
	c.tornHeaderAfter(r)
	return r.fileBegin
}

// joinIfSingleLog joins all chains if nothing suggests a second log: offsets do not overlap, epochs and times
// ascend, and no hole is wider than the chains beside it.
func (c *imageScan) joinIfSingleLog() {
	heads := c.headsByOffset()
	if len(heads) < 2 || c.ignored {
		return
	}
	last := func(r *run) *run {
		for r.next != nil {
			r = r.next
		}
		return r
	}
	for i, b := range heads[1:] {
		first, a := heads[i], last(heads[i])
		hole := b.from - a.to
		if hole < 0 || hole > max(a.to-first.from, last(b).to-b.from) || b.firstEpoch >= 0 && b.firstEpoch < a.lastEpoch || b.first >= 0 && a.last >= 0 && b.first < a.last-60_000 ||
			a.codecs&b.codecs == 0 || c.differ(a, b) || b.magic[0] < a.magic[1] {
			return
		}
	}
	for i, b := range heads[1:] {
		a := last(heads[i])
		why := fmt.Sprintf("offsets %d–%d are missing between two pieces", a.to, b.from-1)
		if a.to == b.from {
			why = fmt.Sprintf("offset %d follows offset %d", b.from, a.to-1)
		}
		c.link(a, b, why+", and nothing suggests that the file contains batches of a second log")
	}
}
