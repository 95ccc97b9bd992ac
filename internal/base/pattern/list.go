package pattern

import (
	"sync"
	"unicode"
	"unicode/utf8"

	"kafsck/internal/base/dfa"
	"kafsck/internal/base/literal"
)

// list matches many plain texts.
type list struct {
	foldsCase, words bool

	places  []place
	indexes map[string]int // of the texts in places
	set     *literal.Set
}

// newLists returns the lists for the forms, and the empty forms, which no list can hold.
func newLists(forms []form, opt Options) (lists []*list, empty []form) {
	exact := &list{words: opt.Words, indexes: map[string]int{}}
	folded := &list{words: opt.Words, indexes: map[string]int{}, foldsCase: true}
	for _, f := range forms {
		switch {
		case f.bytes == "":
			empty = append(empty, f)
		case opt.IgnoreCase && !f.keepsCase && utf8.ValidString(f.bytes):
			folded.add(string(foldCase(nil, []byte(f.bytes))), f.place)
		default:
			exact.add(f.bytes, f.place)
		}
	}
	for _, l := range []*list{exact, folded} {
		if len(l.places) > 0 {
			l.set = literal.NewSet(l.indexes)
			lists = append(lists, l)
		}
	}
	return lists, empty
}

func (l *list) add(text string, at place) {
	if i, known := l.indexes[text]; known {
		l.places[i] |= at
		return
	}
	l.indexes[text] = len(l.places)
	l.places = append(l.places, at)
}

var foldBuffers = sync.Pool{New: func() any { return new([]byte) }}

func (l *list) anyOccurrence(b []byte, accept func(index, start, end int) bool) bool {
	if !l.foldsCase {
		return l.set.Any(b, accept)
	}
	buffer := foldBuffers.Get().(*[]byte)
	defer foldBuffers.Put(buffer)
	*buffer = foldCase(*buffer, b)
	return l.set.Any(*buffer, accept)
}

func (l *list) mayContain(b []byte) bool {
	return l.anyOccurrence(b, func(_, _, _ int) bool { return true })
}

// any calls accept for each match in a key, value or header until it returns true, and reports whether it did.
func (l *list) any(b []byte, accept func(start, end int) bool) bool {
	return l.anyOccurrence(b, func(index, start, end int) bool {
		at := anywhere
		if start == 0 {
			at |= atStart
		}
		if start == 0 && end == len(b) {
			at |= entire
		}
		return l.places[index]&at != 0 && (!l.words || isWord(b, start, end)) && accept(start, end)
	})
}

func isWord(b []byte, start, end int) bool {
	before, _ := utf8.DecodeLastRune(b[:start])
	after, _ := utf8.DecodeRune(b[end:])
	return !dfa.IsWord(before) && !dfa.IsWord(after)
}

// foldCase copies b into buffer, with one spelling for all cases of a letter. Positions stay the same, so it passes over
// the few spellings of another length, such as the Kelvin sign for k.
func foldCase(buffer, b []byte) []byte {
	folded := append(buffer[:0], b...)
	for i := 0; i < len(folded); i++ {
		if c := folded[i]; c < utf8.RuneSelf {
			folded[i] = upperASCII[c]
			continue
		}
		r, size := utf8.DecodeRune(folded[i:])
		least := r
		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			if utf8.RuneLen(other) == size {
				least = min(least, other)
			}
		}
		if least != r {
			utf8.EncodeRune(folded[i:], least)
		}
		i += size - 1
	}
	return folded
}

var upperASCII = func() (table [utf8.RuneSelf]byte) {
	for c := range table {
		table[c] = byte(unicode.ToUpper(rune(c)))
	}
	return table
}()
