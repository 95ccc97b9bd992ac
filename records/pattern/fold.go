package pattern

import (
	"slices"
	"unicode"
	"unicode/utf8"
)

// foldedText is a copy of a text with one spelling for all cases of a letter.
type foldedText struct {
	bytes []byte
	// dropped has a position in bytes for each byte by which a letter got shorter, as ẞ does when it becomes ß.
	dropped []int
}

// set replaces the text, and reuses the memory.
func (f *foldedText) set(b []byte) {
	// The lowest code point of a letter is never longer than another one.
	folded := slices.Grow(f.bytes[:0], len(b))[:len(b)]
	f.dropped = f.dropped[:0]
	end := 0
	for i := 0; i < len(b); {
		if c := b[i]; c < utf8.RuneSelf {
			folded[end] = upperASCII[c]
			end++
			i++
			continue
		}
		r, size := utf8.DecodeRune(b[i:])
		written := copy(folded[end:], b[i:i+size])
		if lowest := lowestCase(r); lowest != r {
			written = utf8.EncodeRune(folded[end:], lowest)
		}
		for range size - written {
			f.dropped = append(f.dropped, end)
		}
		end += written
		i += size
	}
	f.bytes = folded[:end]
}

// original converts a position between two letters into that in the text that was given.
func (f *foldedText) original(position int) int {
	before, _ := slices.BinarySearch(f.dropped, position)
	return position + before
}

// lowestCase returns the lowest code point among the cases of a letter.
func lowestCase(r rune) rune {
	lowest := r
	for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
		lowest = min(lowest, other)
	}
	return lowest
}

var upperASCII = func() (table [utf8.RuneSelf]byte) {
	for c := range table {
		table[c] = byte(unicode.ToUpper(rune(c)))
	}
	return table
}()
