package actions

import (
	"math"

	"kafsck/replica"
)

// inOrder hands all blocks of the log to block. Of two neighbours that are out of order a reader believes
// the first; here it is asked which of them is wrong, or whether they only changed places.
func (s *surgery) inOrder() error {
	c := replica.NewCursor(s.log.Blocks(math.MinInt64, math.MaxInt64))
	defer c.Stop()
	for c.OK && !s.many {
		if err := s.Ctx.Err(); err != nil {
			return err
		}
		first := c.Block
		c.Advance()
		second := &c.Block
		if c.OK && second.Flaws == replica.SuspectBase && second.WrittenBase == s.after() && second.WrittenBase+second.WrittenSpan() == first.Base {
			second.Flaws, second.Base, second.Last = replica.Misplaced, second.WrittenBase, first.Base-1 // that it fits behind as well is chance
		}
		if c.OK && first.Whole() && second.Flaws&^replica.SuspectEpoch == replica.Misplaced && follows(&first, second) {
			s.untangle(&first, second)
		}
		s.block(&first)
	}
	return c.Err
}

// untangle looks at a batch that steps back into the gap before the one in front of it.
//
//	| 0–9 | 20–29 | 10–19 | 30–39 |     they changed places: one goes on where the other ends
//	| 0–9 | 36–37 | 30–31 | 50–59 |     compacted: other replicas must tell
//
// Batches that change places get each other's place in the file, and moved has where their bytes lie.
func (s *surgery) untangle(first, second *replica.Block) {
	if second.Base < s.after() || first.Base <= s.after() || first.Legacy || second.Legacy {
		return
	}
	firstSays := s.witness(first, first.Next())
	secondSays := s.witness(second, first.Next())
	fills := second.Base == s.after() && second.Next() == first.Base
	switch {
	case firstSays == otherOffset && secondSays == otherOffset:
		first.Flaws, second.Flaws = replica.SuspectBase, replica.SuspectBase
	case second.Next() <= first.Base && (fills || firstSays == sameOffset && secondSays == sameOffset):
		at := first.Position
		*first, *second = *second, *first
		s.moved[batchPlace{first.Segment, at}] = first.Position
		s.moved[batchPlace{first.Segment, at + first.Length}] = at
		first.Position, second.Position = at, at+first.Length
		first.Flaws &^= replica.Misplaced
		if (s.last == nil || s.last.Epoch <= first.WrittenEpoch) && first.WrittenEpoch <= second.WrittenEpoch && second.WrittenEpoch <= s.log.LatestEpoch() {
			for _, b := range []*replica.Block{first, second} { // only their order had put the epochs in doubt
				b.Flaws, b.Epoch = b.Flaws&^replica.SuspectEpoch, b.WrittenEpoch
			}
		}
		s.turned = append(s.turned, *first, *second)
	case firstSays == otherOffset && second.Base > s.after():
		first.Flaws |= replica.SuspectBase
		first.Base, first.Last = s.after(), second.Base-1
		second.Flaws &^= replica.Misplaced
	}
}

// testimony is where other replicas have a batch.
type testimony int

const (
	noOffset testimony = iota
	otherOffset
	sameOffset
)

// witness looks in other replicas for a batch of this log, from the last one that stays up to an offset.
func (s *surgery) witness(b *replica.Block, to int64) testimony {
	says := noOffset
	for _, o := range s.others() {
		for x := range s.Blocks(o.Log, s.after(), max(to, b.Next())) {
			switch {
			case x.Flaws != 0:
			case x.CRC == b.CRC && x.Length == b.Length && x.Base == b.Base:
				return sameOffset
			case x.CRC == b.CRC && x.Length == b.Length:
				says = otherOffset
			case x.Base == b.Base && x.Last == b.Last && says == noOffset: // a cleaner changes the CRC, and keeps these
				says = sameOffset
			}
		}
	}
	return says
}
