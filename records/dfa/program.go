package dfa

import (
	"regexp/syntax"
	"unicode"
	"unicode/utf8"
)

// These expressions match no text. They hold where no word character precedes, and where none follows. Package syntax
// lacks such assertions, so they are written as groups with reserved names.
const (
	NotAfterWord  = "(?P<" + notAfterWordGroup + ">)"
	NotBeforeWord = "(?P<" + notBeforeWordGroup + ">)"

	notAfterWordGroup  = "__notAfterWord"
	notBeforeWordGroup = "__notBeforeWord"
)

// These continue the constants of syntax.EmptyOp.
const (
	notAfterWord syntax.EmptyOp = syntax.EmptyNoWordBoundary << (iota + 1)
	notBeforeWord

	aboutWords = syntax.EmptyWordBoundary | syntax.EmptyNoWordBoundary | notAfterWord | notBeforeWord
)

// noCharacter is what package syntax takes for the ends of the text.
const noCharacter = -1

// ByteRune returns the code point that stands for a byte from 0x80 on in an expression. It is a surrogate, which no text
// has.
func ByteRune(c byte) rune { return 0xdc00 + rune(c) }

// ByteOf reverses ByteRune.
func ByteOf(r rune) (c byte, ok bool) {
	return byte(r), r == ByteRune(byte(r)) && byte(r) >= utf8.RuneSelf
}

// IsWord reports whether a character belongs to words, as it does for GNU grep in a UTF-8 locale.
func IsWord(r rune) bool {
	if r < utf8.RuneSelf {
		return syntax.IsWordChar(r)
	}
	return unicode.In(r, WordTables...)
}

// WordTables are Unicode's property Alphabetic, and the digits.
var WordTables = []*unicode.RangeTable{unicode.L, unicode.Nd, unicode.Nl, unicode.Other_Alphabetic, unicode.Other_Lowercase, unicode.Other_Uppercase}

func compile(re *syntax.Regexp) (*syntax.Prog, error) {
	program, err := syntax.Compile(re.Simplify())
	if err != nil {
		return nil, err
	}
	assertions := map[string]syntax.EmptyOp{notAfterWordGroup: notAfterWord, notBeforeWordGroup: notBeforeWord}
	names := re.CapNames()
	for i := range program.Inst {
		inst := &program.Inst[i]
		if inst.Op == syntax.InstCapture && assertions[names[inst.Arg/2]] != 0 {
			inst.Op = syntax.InstEmptyWidth
			inst.Arg = uint32(assertions[names[inst.Arg/2]])
		}
	}
	return program, nil
}

// assertionsBetween returns the assertions that hold between two characters.
func assertionsBetween(previous, next rune) syntax.EmptyOp {
	holding := syntax.EmptyOpContext(previous, next) &^ aboutWords
	afterWord := IsWord(previous)
	beforeWord := IsWord(next)
	if !afterWord {
		holding |= notAfterWord
	}
	if !beforeWord {
		holding |= notBeforeWord
	}
	if afterWord == beforeWord {
		return holding | syntax.EmptyNoWordBoundary
	}
	return holding | syntax.EmptyWordBoundary
}

// follower follows the instructions that consume no text. It visits each once in a round.
type follower struct {
	program *syntax.Prog
	round   int
	visited []int // for each instruction, the round that visited it last
	steps   int

	todo      []uint32
	consuming []*syntax.Inst
}

func newFollower(program *syntax.Prog) follower {
	return follower{program: program, visited: make([]int, len(program.Inst))}
}

// reach returns the instructions that can consume the next character, and reports whether a match ends before it. The
// list is valid until the next call.
func (f *follower) reach(holding syntax.EmptyOp, from ...uint32) (consuming []*syntax.Inst, hasMatch bool) {
	f.todo = append(f.todo[:0], from...)
	f.consuming = f.consuming[:0]
	for i := 0; i < len(f.todo); i++ {
		at := f.todo[i]
		if f.visited[at] == f.round {
			continue
		}
		f.visited[at] = f.round
		f.steps++
		switch inst := &f.program.Inst[at]; inst.Op {
		case syntax.InstMatch:
			hasMatch = true
		case syntax.InstAlt, syntax.InstAltMatch:
			f.todo = append(f.todo, inst.Out, inst.Arg)
		case syntax.InstCapture, syntax.InstNop:
			f.todo = append(f.todo, inst.Out)
		case syntax.InstEmptyWidth:
			if syntax.EmptyOp(inst.Arg)&^holding == 0 {
				f.todo = append(f.todo, inst.Out)
			}
		case syntax.InstRune, syntax.InstRune1, syntax.InstRuneAny, syntax.InstRuneAnyNotNL:
			f.consuming = append(f.consuming, inst)
		}
	}
	return f.consuming, hasMatch
}
