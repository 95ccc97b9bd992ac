// Package literal works out which literal texts every match of a search must contain, and looks for them quickly.
// Bytes that lack them need not be decoded or matched. A [Filter] may accept bytes that have no match, but it never
// rejects bytes that have one.
package literal

import (
	"cmp"
	"slices"
)

// text is a string to look for.
type text struct {
	bytes string
	fold  bool // ASCII letters match in either case
	// rare marks a text that stands for an unusual spelling of the others, such as an escape. It is short, but seldom
	// found.
	rare bool
	// accepts, if set, tests the bytes after the text. It is a pointer so that texts can be compared.
	accepts *func(rest []byte) bool
}

// choice is satisfied by any one of its texts.
type choice []text

// shortest returns the length of the shortest text that is not rare. The longer it is, the faster the search, and the
// more it rules out.
func (c choice) shortest() int {
	n := maxLength
	for _, t := range c {
		if !t.rare {
			n = min(n, len(t.bytes))
		}
	}
	return n
}

// Need says which texts a match contains. The zero value needs nothing.
type Need struct {
	choices []choice // all are needed; the most selective comes first
}

// maxChoices limits how often the same bytes are searched.
const maxChoices = 4

// Text needs exactly these bytes.
func Text(s string) Need { return needOf(choice{{bytes: s}}) }

// Rare is Text for an unusual spelling that a match may have in place of another need. Combine them with [Need.Or].
func Rare(s string) Need { return needOf(choice{{bytes: s, rare: true}}) }

func needOf(choices ...choice) Need {
	choices = slices.DeleteFunc(choices, func(c choice) bool { return len(c) == 0 || c.shortest() == 0 })
	slices.SortStableFunc(choices, func(a, b choice) int { return cmp.Or(b.shortest()-a.shortest(), len(a)-len(b)) })
	choices = slices.CompactFunc(choices, slices.Equal)
	return Need{choices[:min(len(choices), maxChoices)]}
}

// Before narrows a Text or a Rare to the places where accepts is true for the bytes after it.
func (n Need) Before(accepts func(rest []byte) bool) Need {
	t := n.choices[0][0]
	t.accepts = &accepts
	return needOf(choice{t})
}

// And needs both.
func (n Need) And(other Need) Need { return needOf(slices.Concat(n.choices, other.choices)...) }

// Or needs either.
func (n Need) Or(other Need) Need {
	var choices []choice
	for _, a := range n.choices {
		for _, b := range other.choices {
			choices = append(choices, union(a, b))
		}
	}
	return needOf(choices...)
}

func union(a, b choice) choice {
	all := slices.Clone(a)
	for _, t := range b {
		if !slices.Contains(a, t) {
			all = append(all, t)
		}
	}
	return all
}

// EachText calls add for each of the texts, and says whether its letters match in either case.
func (n Need) EachText(add func(text string, anyCase bool)) {
	for _, t := range slices.Concat(n.choices...) {
		add(t.bytes, t.fold)
	}
}

// Filter tests bytes for a Need. It may be used from several goroutines. An empty Filter accepts everything.
type Filter []*finder

// Filter prepares the search for the texts.
func (n Need) Filter() Filter {
	var filter Filter
	for _, c := range n.choices {
		filter = append(filter, newFinder(c))
	}
	return filter
}

// Accepts reports whether b may contain a match.
func (f Filter) Accepts(b []byte) bool {
	for _, finder := range f {
		if !finder.in(b) {
			return false
		}
	}
	return true
}
