package query

import (
	"bytes"
	"math"
	"strconv"
	"strings"

	"github.com/expr-lang/expr/ast"

	"kafsck/internal/lazy"
	"kafsck/records/literal"
)

// plainName matches the names that JSON can spell differently only with the escapes \u0020 to \u007f.
var plainName = lazy.Regexp(`^[\w $@.-]+$`)

// comparedNumber returns what a record needs for a comparison of a JSON member with a number. A number has many
// spellings, so the text to look for is the member's name, and the number after it is tested.
func (w *rewriter) comparedNumber(n *ast.BinaryNode) literal.Need {
	s := w.recordSlot(n.Left)
	if s == nil || len(s.path) == 0 {
		return literal.Need{}
	}
	bound, isLiteral := numberLiteral(n.Right)
	name, _ := s.path[len(s.path)-1].(string)
	isMember := s.field[Record].payload && s.as == Number && !s.count
	if !isLiteral || !isMember || !plainName().MatchString(name) {
		return literal.Need{}
	}
	// Both ends are included, because different large integers can be the same float.
	least := bound
	most := bound
	if strings.HasPrefix(n.Operator, "<") {
		least = math.Inf(-1)
	} else if strings.HasPrefix(n.Operator, ">") {
		most = math.Inf(1)
	}
	member := literal.Text(`"` + name + `"`).Before(func(rest []byte) bool { return mayBeWithin(rest, least, most) })
	escapedName := literal.Rare(`\u00`).Before(func(rest []byte) bool { return len(rest) > 0 && rest[0] < '8' })
	return member.Or(escapedName)
}

func numberLiteral(node ast.Node) (float64, bool) {
	switch n := node.(type) {
	case *ast.IntegerNode:
		return float64(n.Value), true
	case *ast.FloatNode:
		return n.Value, true
	}
	return 0, false
}

// mayBeWithin reports whether the bytes after a member's name may give it a value from least to most.
func mayBeWithin(rest []byte, least, most float64) bool {
	const longest = 32
	for len(rest) > 0 && (rest[0] == ':' || rest[0] == ' ') {
		rest = rest[1:]
	}
	rest = bytes.TrimPrefix(rest, []byte(`"`)) // A string of digits counts as a number.
	for i, c := range rest[:min(len(rest), longest)] {
		if c == ',' || c == '}' || c == '"' {
			number, err := strconv.ParseFloat(string(rest[:i]), 64)
			return err != nil || least <= number && number <= most
		}
	}
	return true
}
