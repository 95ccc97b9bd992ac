package pattern

import (
	"sync"
	"unicode/utf8"

	"kafsck/records/dfa"
	"kafsck/records/literal"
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
	var text foldedText
	for _, f := range forms {
		switch {
		case f.bytes == "":
			empty = append(empty, f)
		case opt.IgnoreCase && !f.keepsCase && utf8.ValidString(f.bytes):
			text.set([]byte(f.bytes))
			folded.add(string(text.bytes), f.place)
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

var foldBuffers = sync.Pool{New: func() any { return new(foldedText) }}

func (l *list) anyOccurrence(b []byte, accept func(index, start, end int) bool) bool {
	if !l.foldsCase {
		return l.set.Any(b, accept)
	}
	folded := foldBuffers.Get().(*foldedText)
	defer foldBuffers.Put(folded)
	folded.set(b)
	return l.set.Any(folded.bytes, func(index, start, end int) bool {
		return accept(index, folded.original(start), folded.original(end))
	})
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
