package query

import (
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/expr-lang/expr/ast"

	"kafsck/records/literal"
	"kafsck/records/pattern"
)

// Literals returns the texts that the stored bytes of every matching record contain. That does not hold for a record
// that has to be decoded, nor for the escapes of JSON in a key or value for which SearchesText is true.
func (c *Condition) Literals() literal.Need { return c.literals }

// maxListLiterals limits the elements of a list that are looked for in the stored bytes. Joining them takes quadratic time.
const maxListLiterals = 1000

// literalsOf returns the texts that a record contains if a rewritten condition is true for it.
func (w *rewriter) literalsOf(node ast.Node) literal.Need {
	n, ok := node.(*ast.BinaryNode)
	if !ok {
		return literal.Need{}
	}
	switch n.Operator {
	case "&&", "and":
		return w.literalsOf(n.Left).And(w.literalsOf(n.Right))
	case "||", "or":
		return w.literalsOf(n.Left).Or(w.literalsOf(n.Right))
	case "==":
		return w.containing(n.Left, n.Right).And(w.containing(n.Right, n.Left)).And(w.comparedNumber(n))
	case "<", "<=", ">", ">=":
		return w.comparedNumber(n)
	case "contains", "startsWith", "endsWith":
		return w.containing(n.Left, n.Right)
	case "matches":
		return w.stored(n.Left, w.patterns[n.Right].Literals(), anyEscape)
	case "in":
		list := n.Right.(*ast.ArrayNode).Nodes
		if len(list) > maxListLiterals {
			return literal.Need{}
		}
		need := w.containing(n.Left, list[0])
		for _, element := range list[1:] {
			need = need.Or(w.containing(n.Left, element))
		}
		return need
	}
	return literal.Need{}
}

// containing returns what a record needs if operand contains part.
func (w *rewriter) containing(operand, part ast.Node) literal.Need {
	s, ok := part.(*ast.StringNode)
	if !ok || strings.Contains(s.Value, string(utf8.RuneError)) { // Decoding puts that character in place of invalid bytes.
		return literal.Need{}
	}
	call, isCall := operand.(*ast.BuiltinNode)
	if !utf8.ValidString(s.Value) { // It may be a part of a character that was escaped, or had another case.
		return w.stored(operand, literal.Text(s.Value), anyEscape)
	}
	if !isCall {
		return w.stored(operand, literal.Text(s.Value), escapeOf(s.Value))
	}
	// The function is lower, upper or trim. Only the two Turkish letters change case to a letter that they do not fold to.
	anyCase, err := pattern.Compile([]string{s.Value}, nil, pattern.Options{IgnoreCase: true})
	if err != nil {
		return literal.Need{}
	}
	return w.stored(call.Arguments[0], anyCase.Literals().Or(literal.Rare("İ")).Or(literal.Rare("ı")), anyEscape)
}

var anyEscape = literal.Rare(`\`)

// escapeOf needs a JSON escape that may stand for a character of the text.
func escapeOf(text string) literal.Need {
	hasShortEscapes := strings.ContainsAny(text, "\"\\/\b\f\n\r\t")
	return anyEscape.Before(func(rest []byte) bool {
		if len(rest) < len("u0000") || rest[0] != 'u' {
			return hasShortEscapes
		}
		unit, _ := strconv.ParseUint(string(rest[1:len("u0000")]), 16, 16) // Without four digits, it is no escape.
		return utf16.IsSurrogate(rune(unit)) || strings.ContainsRune(text, rune(unit))
	})
}

// stored turns what the text of an operand needs into what the bytes of the record need. JSON may spell any
// character as an escape, so a field in it may have escape instead.
func (w *rewriter) stored(operand ast.Node, need, escape literal.Need) literal.Need {
	s := w.recordSlot(operand)
	if s == nil {
		return literal.Need{}
	}
	switch f := s.field[Record]; {
	case f.payload && (len(s.path) > 0 || f.Type == Open):
		return need.Or(escape)
	case f.payload || s.keyed:
		return need
	}
	return literal.Need{}
}

// recordSlot returns the slot that an operand stands for, or nil if the operand is not a field of records.
func (w *rewriter) recordSlot(operand ast.Node) *slot {
	variable, ok := operand.(*ast.IdentifierNode)
	for i, s := range w.slots {
		if ok && s.name == variable.Value && s.field[Record] != nil {
			return &w.slots[i]
		}
	}
	return nil
}
