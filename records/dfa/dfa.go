// Package dfa answers whether a regular expression matches, with one table lookup for each character. Package regexp has
// no such automaton, and is many times slower on text without a match. It also cannot match single bytes, and its word
// boundaries know only ASCII. In all else, the answers are those of package regexp.
package dfa

import (
	"regexp/syntax"
	"slices"
	"sync"
	"unicode/utf8"
)

// matched is the entry of the table for a character before which a match ends.
const matched = -1

// Matcher runs an expression. It may be used from several goroutines.
type Matcher struct {
	program *syntax.Prog
	// hasBytes means that the expression names bytes, so that a match may begin or end inside a character.
	hasBytes   bool
	simulators sync.Pool

	// firsts has the first character of each range that the expression treats alike, and classes the column for that range.
	// Column 0 is the end of the text.
	firsts  []rune
	classes []int32
	ascii   [utf8.RuneSelf]int32 // the column for each ASCII character
	// table has a row for each state. An entry is where the next state's row begins. It is nil if there would be too many
	// states.
	table []int32
}

// Match reports whether b contains a match.
func (m *Matcher) Match(b []byte) bool {
	table := m.table
	if table == nil {
		return m.simulate(b, 0, false) != nil
	}
	row := int32(0)
	for i := 0; i < len(b); {
		switch c := b[i]; {
		case c < utf8.RuneSelf:
			row = table[row+m.ascii[c]]
			i++
		case m.hasBytes: // The table cannot follow both a character and its bytes.
			return m.simulate(b, 0, false) != nil
		default:
			r, size := utf8.DecodeRune(b[i:])
			row = table[row+m.classOf(r)]
			i += size
		}
		if row == matched {
			return true
		}
	}
	return table[row] == matched
}

// Find returns the start and the end of the first match that begins at or after a position, or nil. As in grep, that is
// the longest one there.
func (m *Matcher) Find(b []byte, from int) []int { return m.simulate(b, from, true) }

func (m *Matcher) classOf(r rune) int32 {
	after, _ := slices.BinarySearch(m.firsts, r+1)
	return m.classes[after-1]
}
