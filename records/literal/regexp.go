package literal

import (
	"regexp/syntax"
	"unicode"
	"unicode/utf8"

	"kafsck/records/dfa"
)

const (
	// maxProduct limits the texts that result from spelling out consecutive alternatives.
	maxProduct = 64
	// maxClass is the size of the largest character class that is spelled out, which is that of the digits.
	maxClass = 10
)

// OfRegexp returns what every match of an expression contains. It may name bytes, as for package dfa.
func OfRegexp(re *syntax.Regexp) Need {
	var a analysis
	need := a.of(re).need()
	if len(a.rare) > 0 {
		return need.Or(needOf(a.rare))
	}
	return need
}

// analysis walks a parsed expression.
type analysis struct {
	// rare has the characters outside ASCII that an ASCII letter of the expression folds to, such as the Kelvin sign for k.
	// Spelling them out would double the texts for each such letter.
	rare choice
}

// facts is what is known about the matches of a part of an expression.
type facts struct {
	exact choice // every match is one of these texts; nil if they are unknown
	inner Need   // what a match contains, if exact is nil
}

func (f facts) need() Need { return f.inner.And(needOf(f.exact)) }

var emptyText = choice{{}}

func (a *analysis) of(re *syntax.Regexp) facts {
	var parts []facts
	for _, sub := range re.Sub {
		parts = append(parts, a.of(sub))
	}
	switch re.Op {
	case syntax.OpEmptyMatch, syntax.OpBeginLine, syntax.OpEndLine, syntax.OpBeginText, syntax.OpEndText,
		syntax.OpWordBoundary, syntax.OpNoWordBoundary:
		return facts{exact: emptyText}
	case syntax.OpLiteral:
		for _, r := range re.Rune {
			parts = append(parts, a.character(r, re.Flags&syntax.FoldCase != 0))
		}
		return sequence(parts)
	case syntax.OpCharClass:
		return class(re.Rune)
	case syntax.OpCapture, syntax.OpConcat:
		return sequence(parts)
	case syntax.OpAlternate:
		return alternatives(parts)
	case syntax.OpQuest:
		return alternatives(append(parts, facts{exact: emptyText}))
	case syntax.OpPlus:
		return facts{inner: parts[0].need()}
	case syntax.OpRepeat:
		if re.Min > 0 {
			return facts{inner: parts[0].need()}
		}
	}
	return facts{}
}

func (a *analysis) character(r rune, fold bool) facts {
	if r == utf8.RuneError { // It also matches any byte that is not UTF-8.
		return facts{}
	}
	exact := choice{{bytes: spelling(r)}}
	for other := unicode.SimpleFold(r); fold && other != r; other = unicode.SimpleFold(other) {
		switch {
		case r >= utf8.RuneSelf:
			exact = append(exact, text{bytes: string(other)})
		case other >= utf8.RuneSelf:
			a.rare = union(a.rare, choice{{bytes: string(other), rare: true}})
		default:
			exact[0].fold = true
		}
	}
	return facts{exact: exact}
}

func spelling(r rune) string {
	if c, isByte := dfa.ByteOf(r); isByte {
		return string([]byte{c})
	}
	return string(r)
}

// class spells out a small character class, which is given as pairs of first and last characters.
func class(ranges []rune) facts {
	var exact choice
	for i := 0; i < len(ranges); i += 2 {
		for r := ranges[i]; r <= ranges[i+1]; r++ {
			if r == utf8.RuneError || len(exact) == maxClass {
				return facts{}
			}
			exact = append(exact, text{bytes: spelling(r)})
		}
	}
	return facts{exact: exact}
}

// sequence joins the texts of consecutive parts for as long as they are known and few.
func sequence(parts []facts) facts {
	var inner Need
	run := emptyText
	unbroken := true
	for _, p := range parts {
		isFew := len(run)*len(p.exact) <= max(maxProduct, len(run), len(p.exact))
		if p.exact != nil && isFew {
			run = product(run, p.exact)
			continue
		}
		unbroken = false
		inner = inner.And(needOf(run)).And(p.inner)
		run = p.exact
		if run == nil {
			run = emptyText
		}
	}
	if unbroken {
		return facts{exact: run}
	}
	return facts{inner: inner.And(needOf(run))}
}

func product(firsts, seconds choice) (joined choice) {
	for _, first := range firsts {
		for _, second := range seconds {
			joined = append(joined, text{bytes: first.bytes + second.bytes, fold: first.fold || second.fold})
		}
	}
	return joined
}

func alternatives(parts []facts) facts {
	either := parts[0]
	for _, p := range parts[1:] {
		if either.exact != nil && p.exact != nil {
			either.exact = union(either.exact, p.exact)
		} else {
			either = facts{inner: either.need().Or(p.need())}
		}
	}
	return either
}
