package dfa

import (
	"encoding/binary"
	"regexp/syntax"
	"slices"
	"unicode"
)

// maxSteps limits the time and the memory for building a table, which can grow exponentially with the expression.
const maxSteps = 2_000_000

// New prepares an expression. If hasBytes is set, it may name bytes with [ByteRune]. Otherwise an invalid byte counts as
// the replacement character, as in package regexp.
func New(re *syntax.Regexp, hasBytes bool) (*Matcher, error) {
	program, err := compile(re)
	if err != nil {
		return nil, err
	}
	m := &Matcher{program: program, hasBytes: hasBytes}
	m.simulators.New = func() any { return &simulator{follower: newFollower(program)} }
	b := builder{follower: newFollower(program), numbers: map[string]int{}}
	b.knowsWords = slices.ContainsFunc(program.Inst, func(inst syntax.Inst) bool {
		return inst.Op == syntax.InstEmptyWidth && syntax.EmptyOp(inst.Arg)&aboutWords != 0
	})
	tests := characterTests(program)
	m.firsts = b.ranges(tests)
	if len(m.firsts)*len(tests) > maxSteps {
		return m, nil
	}
	var examples []rune
	m.classes, examples = b.columns(m.firsts, tests)
	for c := range m.ascii {
		m.ascii[c] = m.classOf(rune(c))
	}
	m.table = b.table(examples)
	return m, nil
}

// characterTests returns the instructions that consume a character, without those that repeat another's test.
func characterTests(program *syntax.Prog) (tests []*syntax.Inst) {
	known := map[string]bool{}
	for i := range program.Inst {
		inst := &program.Inst[i]
		key := binary.AppendUvarint(nil, uint64(inst.Arg))
		for _, r := range inst.Rune {
			key = binary.AppendUvarint(key, uint64(r))
		}
		if len(inst.Rune) > 0 && !known[string(key)] {
			known[string(key)] = true
			tests = append(tests, inst)
		}
	}
	return tests
}

// state is what matters about the text so far.
type state struct {
	previous rune     // see builder.kindOf
	waiting  []uint32 // the instructions at which partial matches continue, in ascending order
}

// builder carries out the subset construction.
type builder struct {
	follower
	knowsWords bool // the expression has an assertion on words
	states     []state
	numbers    map[string]int // of the states
}

// kindOf returns a character that counts like r for anchors and word boundaries.
func (b *builder) kindOf(r rune) rune {
	switch {
	case r == noCharacter || r == '\n':
		return r
	case b.knowsWords && IsWord(r):
		return 'a'
	}
	return ' '
}

// ranges returns the first character of each range that the program treats alike, in ascending order.
func (b *builder) ranges(tests []*syntax.Inst) []rune {
	pairs := []rune("\n\n09AZ__az") // Anchors and word boundaries depend on these.
	if b.knowsWords {
		pairs = append(pairs, Ranges(WordTables...)...)
	}
	for _, inst := range tests {
		if len(inst.Rune) != 1 {
			pairs = append(pairs, inst.Rune...)
			continue
		}
		r := inst.Rune[0]
		pairs = append(pairs, r, r)
		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			pairs = append(pairs, other, other)
		}
	}
	firsts := []rune{noCharacter, 0}
	for pair := range slices.Chunk(pairs, 2) {
		firsts = append(firsts, pair[0], pair[1]+1)
	}
	slices.Sort(firsts)
	return slices.Compact(firsts)
}

// Ranges returns the characters of some tables as pairs of a first and a last one, in no particular order.
func Ranges(tables ...*unicode.RangeTable) (pairs []rune) {
	add := func(first, last, stride rune) {
		if stride == 1 {
			pairs = append(pairs, first, last)
			return
		}
		for r := first; r <= last; r += stride {
			pairs = append(pairs, r, r)
		}
	}
	for _, table := range tables {
		for _, r := range table.R16 {
			add(rune(r.Lo), rune(r.Hi), rune(r.Stride))
		}
		for _, r := range table.R32 {
			add(rune(r.Lo), rune(r.Hi), rune(r.Stride))
		}
	}
	return pairs
}

// columns gives one column to all ranges with the same results, since the letters alone have hundreds of ranges. It
// returns the column for each range, and a character for each column.
func (b *builder) columns(firsts []rune, tests []*syntax.Inst) (classes []int32, examples []rune) {
	byResults := map[string]int32{}
	for _, r := range firsts {
		results := []byte{byte(b.kindOf(r))}
		for i, inst := range tests {
			if inst.MatchRune(r) {
				results = binary.AppendUvarint(results, uint64(i))
			}
		}
		class, known := byResults[string(results)]
		if !known {
			class = int32(len(examples))
			byResults[string(results)] = class
			examples = append(examples, r)
		}
		classes = append(classes, class)
	}
	return classes, examples
}

func (b *builder) table(examples []rune) (table []int32) {
	b.number(state{previous: noCharacter})
	for i := 0; i < len(b.states); i++ {
		for _, r := range examples {
			next, hasMatch := b.after(b.states[i], r)
			switch {
			case b.steps > maxSteps:
				return nil
			case hasMatch:
				table = append(table, matched)
			default:
				table = append(table, int32(b.number(next)*len(examples)))
			}
		}
	}
	return table
}

// number returns the index of a state, and adds the state if it is new.
func (b *builder) number(s state) int {
	key := []byte{byte(s.previous)}
	for _, at := range s.waiting {
		key = binary.AppendUvarint(key, uint64(at))
	}
	n, known := b.numbers[string(key)]
	if !known {
		n = len(b.states)
		b.numbers[string(key)] = n
		b.states = append(b.states, s)
	}
	return n
}

// after returns the state after one more character, or reports that a match ends before that character.
func (b *builder) after(s state, r rune) (next state, hasMatch bool) {
	b.round++
	from := append([]uint32{uint32(b.program.Start)}, s.waiting...) // A match may begin anywhere.
	consuming, hasMatch := b.reach(assertionsBetween(s.previous, r), from...)
	for _, inst := range consuming {
		if inst.MatchRune(r) {
			next.waiting = append(next.waiting, inst.Out)
		}
	}
	slices.Sort(next.waiting)
	next.waiting = slices.Compact(next.waiting)
	next.previous = b.kindOf(r)
	return next, hasMatch
}
