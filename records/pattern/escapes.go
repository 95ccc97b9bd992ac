package pattern

import (
	"sync"

	"kafsck/records/jsonescape"
)

// escapeFilter returns the filter for the escapes that may hide one of the literal texts.
func (p *Pattern) escapeFilter(forms []form, opt Options) *jsonescape.Filter {
	filter := new(jsonescape.Filter)
	for _, e := range p.expressions {
		e.need.EachText(filter.Add)
	}
	for _, f := range forms {
		filter.Add(f.bytes, opt.IgnoreCase)
	}
	return filter
}

func (p *Pattern) decodes(b []byte, depth int) bool {
	return p.escapes != nil && depth > 0 && jsonescape.MayHave(b)
}

var unescapeBuffers = sync.Pool{New: func() any { return new([]byte) }}

// matchUnescaped reports whether b has a match after its escapes have been decoded, up to depth times.
func (p *Pattern) matchUnescaped(b []byte, depth int) bool {
	if !p.decodes(b, depth) {
		return false
	}
	buffer := unescapeBuffers.Get().(*[]byte)
	defer unescapeBuffers.Put(buffer)
	text, isNested := jsonescape.Append((*buffer)[:0], b)
	*buffer = text
	return p.matchAsStored(text) || (isNested && p.matchUnescaped(text, depth-1))
}

// findUnescaped returns where b has the first n matches of matchUnescaped.
func (p *Pattern) findUnescaped(b []byte, n, depth int) [][]int {
	if !p.decodes(b, depth) {
		return nil
	}
	text, isNested := jsonescape.Append(nil, b)
	if !isNested {
		depth = 1
	}
	matches := p.findAll(text, n, depth-1)
	jsonescape.MapBack(b, matches)
	return matches
}

// Reveal returns b with the characters in place of the escapes that hide a match. It leaves all other bytes as they are.
func (p *Pattern) Reveal(b []byte) []byte {
	matches := p.findUnescaped(b, -1, jsonescape.MaxDepth)
	if len(matches) == 0 {
		return b
	}
	var text []byte
	at := 0
	for _, m := range matches {
		part := b[m[0]:m[1]]
		for depth := 0; depth < jsonescape.MaxDepth && !p.matchAsStored(part); depth++ {
			part, _ = jsonescape.Append(nil, part)
		}
		text = append(append(text, b[at:m[0]]...), part...)
		at = m[1]
	}
	return append(text, b[at:]...)
}
