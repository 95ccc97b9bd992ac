package pattern

import (
	"fmt"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"

	"kafsck/records/dfa"
)

// The classes are those of the GNU C library in a UTF-8 locale, which GNU grep uses. There, only the digits of ASCII are
// digits, and all others are letters.
const (
	// blanks are the tab and the spaces that allow a line break.
	blanks   = `\t \x{1680}\x{2000}-\x{2006}\x{2008}-\x{200a}\x{205f}\x{3000}`
	spaces   = blanks + `\n-\r\p{Zl}\p{Zp}`
	controls = `\p{Cc}\p{Zl}\p{Zp}`
	printing = `\pL\pM\pN\pP\pS\p{Zs}\p{Cf}\p{Co}`
)

var perlClasses = map[string]string{`\w`: "[:word:]", `\W`: "[:^word:]", `\s`: "[:space:]", `\S`: "[:^space:]"}

// unicodeClass returns the content of brackets for \w, \s, a named class such as [:alpha:], or the negation of one. It
// returns "" for anything else, and for the classes that stay within ASCII.
func unicodeClass(member string) string {
	if named, isPerl := perlClasses[member]; isPerl {
		member = named
	}
	name, isNamed := strings.CutPrefix(member, "[:")
	if !isNamed {
		return ""
	}
	name, negated := strings.CutPrefix(strings.TrimSuffix(name, ":]"), "^")
	class := namedClass(name)
	if negated && class != "" {
		return complement(class)
	}
	return class
}

func namedClass(name string) string {
	switch name {
	case "word":
		return namedClass("alnum") + "_"
	case "alnum":
		return spell(dfa.Ranges(dfa.WordTables...))
	case "alpha":
		return without(namedClass("alnum"), "0-9")
	case "upper":
		return `\p{Lu}\p{Lt}` + spell(dfa.Ranges(unicode.Other_Uppercase))
	case "lower":
		return `\p{Ll}` + spell(dfa.Ranges(unicode.Other_Lowercase))
	case "blank":
		return blanks
	case "space":
		return spaces
	case "cntrl":
		return controls
	case "print":
		return printing
	case "graph":
		return without(printing, spaces)
	case "punct":
		return without(printing, spaces+namedClass("alnum"))
	}
	return ""
}

func without(class, removed string) string { return complement(complement(class) + removed) }

func complement(class string) string {
	re, err := syntax.Parse("[^"+class+"]", syntax.Perl)
	if err != nil {
		panic(err)
	}
	return spell(re.Rune)
}

// spell writes pairs of a first and a last character as the content of brackets.
func spell(pairs []rune) string {
	var b strings.Builder
	for pair := range slices.Chunk(pairs, 2) {
		fmt.Fprintf(&b, `\x{%x}-\x{%x}`, pair[0], pair[1])
	}
	return b.String()
}
