package dfa

import (
	"slices"
	"unicode/utf8"
)

// thread is a partial match.
type thread struct {
	next  uint32 // the instruction at which it continues
	start int
}

// simulator runs the program without a table. It follows all partial matches at once, so its time is linear too.
type simulator struct {
	follower
	// waiting has the threads for this and the next few positions, because a character and a byte differ in length.
	waiting [utf8.UTFMax + 1][]thread
}

func (s *simulator) at(position int) *[]thread { return &s.waiting[position%len(s.waiting)] }

func (s *simulator) isIdle() bool {
	return !slices.ContainsFunc(s.waiting[:], func(threads []thread) bool { return len(threads) > 0 })
}

// simulate is Find. Unless longest is set, it returns any match.
func (m *Matcher) simulate(b []byte, from int, longest bool) (match []int) {
	s := m.simulators.Get().(*simulator)
	defer m.simulators.Put(s)
	for i := range s.waiting {
		s.waiting[i] = s.waiting[i][:0]
	}
	for position := from; position <= len(b); {
		threads := s.at(position)
		if match == nil {
			*threads = append(*threads, thread{uint32(m.program.Start), position})
		}
		start, size := m.step(s, b, position)
		if start >= 0 && (match == nil || start <= match[0]) {
			match = []int{start, position}
		}
		*threads = (*threads)[:0]
		if match != nil && (!longest || s.isIdle()) {
			break
		}
		position += size
	}
	return match
}

// charactersAt returns the characters on both sides of a position, and the distance to the position after the second.
func charactersAt(b []byte, position int) (previous, next rune, size int) {
	previous, size = utf8.DecodeLastRune(b[:position])
	if size == 0 {
		previous = noCharacter
	}
	next, size = utf8.DecodeRune(b[position:])
	if size == 0 {
		return previous, noCharacter, 1
	}
	return previous, next, size
}

// step advances the threads at a position. It returns the start of the longest match that ends there, or -1, and the
// distance to the next position.
func (m *Matcher) step(s *simulator, b []byte, position int) (matchStart, distance int) {
	previous, next, size := charactersAt(b, position)
	threads := *s.at(position)
	// Of two threads at one instruction, only the first is followed. It has to be the one that began earlier.
	slices.SortStableFunc(threads, func(a, b thread) int { return a.start - b.start })
	takesByte := m.hasBytes && next >= utf8.RuneSelf
	takesCharacter := next != noCharacter && (!takesByte || size > 1)
	holding := assertionsBetween(previous, next)
	matchStart = -1
	s.round++
	afterByte := s.at(position + 1)
	afterCharacter := s.at(position + size)
	for _, t := range threads {
		if matchStart >= 0 && t.start > matchStart {
			break
		}
		consuming, hasMatch := s.reach(holding, t.next)
		if hasMatch {
			matchStart = t.start
		}
		for _, inst := range consuming {
			if takesCharacter && inst.MatchRune(next) {
				*afterCharacter = append(*afterCharacter, thread{inst.Out, t.start})
			}
			if takesByte && inst.MatchRune(ByteRune(b[position])) {
				*afterByte = append(*afterByte, thread{inst.Out, t.start})
			}
		}
	}
	if takesByte {
		return matchStart, 1
	}
	return matchStart, size
}
