package query

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/expr-lang/expr/ast"

	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/records/pattern"
)

// rewriter turns the tree that expr parsed into a program over slots. Names become values of one line, times become
// milliseconds, and each comparison first checks that its operands are present. Syntax that its switch statements do
// not handle is not part of the language.
//
// Like the parser of text/template, it leaves the recursion at the first error by panicking with an *Error, which
// Compile recovers and returns.
type rewriter struct {
	text     string
	kinds    []*Kind
	slots    []slot
	used     []string // the names in the expression, in the order of their first use
	firstUse map[string]ast.Node

	base64   bool                          // see CompileWithKeys
	patterns map[ast.Node]*pattern.Pattern // by the string after "matches"
	searched map[string]bool               // see Condition.SearchesText
	form     textForm                      // what key and value stand for
}

// term is a part of the expression with its type.
type term struct {
	node    ast.Node // the rewritten node; nil if typ is Open
	source  ast.Node
	typ     Type
	float   bool
	literal bool
	absent  []int // slots that may have no value
	open    slot  // if typ is Open, the slot to create once the type is known
	keyed   bool  // the number of entries of a keyed field, such as headers
}

func at2(n, source ast.Node) ast.Node {
	n.SetLocation(source.Location())
	return n
}

func binaryAt(source, left ast.Node, operator string, right ast.Node) *ast.BinaryNode {
	n := &ast.BinaryNode{Operator: operator, Left: left, Right: right}
	n.SetLocation(source.Location())
	return n
}

func unaryAt(source ast.Node, operator string, operand ast.Node) ast.Node {
	return at2(&ast.UnaryNode{Operator: operator, Node: operand}, source)
}

func boolTerm(n, source ast.Node) term { return term{node: n, source: source, typ: Bool} }

// condition rewrites a node that must be boolean.
func (w *rewriter) condition(n ast.Node) ast.Node {
	t := w.resolve(w.term(n), Bool)
	if t.typ != Bool {
		panic(w.fail(n, "this is %s, not a condition; compare it with a value", t.typ))
	}
	return w.present(t.node, t.absent, true)
}

// present guards n against missing values in the slots listed in absent. If one is missing, the result is false if must
// is set, and true otherwise.
func (w *rewriter) present(n ast.Node, absent []int, must bool) ast.Node {
	for _, i := range slices.Backward(absent) {
		has := at2(&ast.IdentifierNode{Value: w.has(i)}, n)
		if must {
			n = binaryAt(n, has, "&&", n)
		} else {
			n = binaryAt(n, unaryAt(n, "!", has), "||", n)
		}
	}
	return n
}

func (w *rewriter) has(i int) string {
	s := &w.slots[i]
	s.has = "has" + s.name
	return s.has
}

// slot finds or makes a slot.
func (w *rewriter) slot(s slot) int {
	for i := range w.slots {
		o := &w.slots[i]
		if o.as == s.as && o.key == s.key && o.keyed == s.keyed && o.count == s.count && o.in == s.in && o.among == s.among &&
			slices.Equal(o.path, s.path) && maps.Equal(o.field, s.field) {
			return i
		}
	}
	s.name = "v" + strconv.Itoa(len(w.slots))
	w.slots = append(w.slots, s)
	return len(w.slots) - 1
}

// valueOf returns a term that reads a slot.
func (w *rewriter) valueOf(s slot, maybe bool, source ast.Node) term {
	i := w.slot(s)
	t := term{node: at2(&ast.IdentifierNode{Value: w.slots[i].name}, source), source: source, typ: s.as}
	if maybe {
		t.absent = []int{i}
	}
	return t
}

// resolve gives a term of type Open a concrete type. Other terms are returned unchanged.
func (w *rewriter) resolve(t term, as Type) term {
	if t.typ != Open {
		return t
	}
	s := t.open
	s.as = as
	return w.valueOf(s, true, t.source)
}

// term rewrites any subexpression.
func (w *rewriter) term(n ast.Node) term {
	lit := func(typ Type) term { return term{node: n, source: n, typ: typ, literal: true} }
	switch n := n.(type) {
	case *ast.NilNode:
		return lit(null)
	case *ast.BoolNode:
		return lit(Bool)
	case *ast.IntegerNode:
		return lit(Number)
	case *ast.FloatNode:
		return term{node: n, source: n, typ: Number, float: true, literal: true}
	case *ast.StringNode:
		return lit(Text)
	case *ast.IdentifierNode:
		if n.Value == "null" { // That is how a missing key or value is printed.
			return lit(null)
		}
		return w.name(n)
	case *ast.ChainNode:
		return w.term(n.Node)
	case *ast.MemberNode:
		return w.member(n)
	case *ast.CallNode:
		return w.call(n)
	case *ast.BuiltinNode:
		panic(w.noFunction(n, n.Name))
	case *ast.UnaryNode:
		return w.unary(n)
	case *ast.BinaryNode:
		return w.binary(n)
	}
	panic(w.fail(n, "this syntax is not supported in a condition"))
}

func (w *rewriter) name(n *ast.IdentifierNode) term {
	s, typ, maybe := w.lookup(n, n.Value)
	if typ == Open {
		return term{source: n, typ: Open, open: s}
	}
	s.as = typ
	for kind, f := range s.field {
		if other := f.otherForms[w.form]; other != nil {
			s.field[kind] = other
		}
	}
	t := w.valueOf(s, maybe, n)
	for _, f := range s.field {
		t.keyed = t.keyed || f.keyed != nil
	}
	return t
}

// lookup finds the field with a name in each kind.
func (w *rewriter) lookup(n ast.Node, name string) (s slot, typ Type, maybe bool) {
	s.field = map[*Kind]*Field{}
	for _, k := range w.kinds {
		if f := k.field(name); f != nil {
			s.field[k] = f
			typ = f.Type
			maybe = maybe || f.Maybe
		}
	}
	if typ == 0 {
		e := w.fail(n, "there is no name %s", name)
		e.Names = nearest(name, w.kinds)
		panic(e)
	}
	if w.firstUse[name] == nil {
		w.firstUse[name] = n
		w.used = append(w.used, name)
	}
	return s, typ, maybe
}

// member rewrites decoded.group, headers["name"].
func (w *rewriter) member(n *ast.MemberNode) term {
	var path []any
	at := ast.Node(n)
	for {
		if c, ok := at.(*ast.ChainNode); ok {
			at = c.Node
			continue
		}
		m, ok := at.(*ast.MemberNode)
		if !ok {
			break
		}
		switch p := m.Property.(type) {
		case *ast.StringNode:
			path = append(path, p.Value)
		case *ast.IntegerNode:
			path = append(path, p.Value)
		default:
			panic(w.fail(m.Property, "the brackets must contain a string or a number"))
		}
		at = m.Node
	}
	slices.Reverse(path)
	root, ok := at.(*ast.IdentifierNode)
	if !ok {
		panic(w.fail(at, "this syntax is not supported in a condition"))
	}
	s, _, _ := w.lookup(root, root.Value)
	key, isText := path[0].(string)
	inside := true
	for _, f := range s.field {
		if f.keyed != nil && len(path) == 1 && isText {
			s.key, s.keyed, s.as = key, true, Text
			return w.valueOf(s, true, n)
		}
		inside = inside && f.inside != nil
	}
	if !inside {
		panic(w.fail(n, "%s has no fields", root.Value))
	}
	s.path = path
	return term{source: n, typ: Open, open: s}
}

// functions maps each supported function to its usage text.
var functions = map[string]string{
	"header":   `header("name"): the value of the last header of that name, as text`,
	"date":     `date("2026-10-29T12:00Z"): a time`,
	"duration": `duration("90s"): milliseconds, which can be added to or subtracted from a time`,
	"len":      `len(value): the number of characters in a string or elements in a list`,
	"lower":    `lower(key): the string in lower case`,
	"upper":    `upper(key): the string in upper case`,
	"trim":     `trim(value): the string without surrounding white space`,
}

func (w *rewriter) noFunction(n ast.Node, name string) *Error {
	return w.fail(n, "there is no function %s(); there are %s()", name, strings.Join(lists.SortedKeys(functions), "(), "))
}

// call rewrites a function call.
func (w *rewriter) call(n *ast.CallNode) term {
	callee, ok := n.Callee.(*ast.IdentifierNode)
	if !ok {
		panic(w.fail(n, "this syntax is not supported in a condition"))
	}
	name := callee.Value
	if functions[name] == "" {
		panic(w.noFunction(n, name))
	}
	if len(n.Arguments) != 1 {
		panic(w.fail(n, "%s takes one argument: %s", name, functions[name]))
	}
	arg := n.Arguments[0]
	switch name {
	case "header", "date", "duration":
		s, ok := arg.(*ast.StringNode)
		if !ok {
			panic(w.fail(arg, "%s takes a string: %s", name, functions[name]))
		}
		return w.written(n, name, s)
	}
	t := w.term(arg)
	if name == "len" {
		switch {
		case t.typ == Open && len(t.open.path) > 0:
			t.open.count = true
			return w.resolve(t, Number)
		case t.keyed:
			return t
		}
	}
	t = w.resolve(t, Text)
	if t.typ != Text {
		panic(w.fail(arg, "%s takes text, but this is %s", name, t.typ))
	}
	t.node = at2(&ast.BuiltinNode{Name: name, Arguments: []ast.Node{t.node}}, n)
	t.source, t.literal = n, false
	if name == "len" {
		t.typ = Number
	}
	return t
}

// written rewrites a call of header, date or duration, whose argument is a string literal.
func (w *rewriter) written(n *ast.CallNode, name string, arg *ast.StringNode) term {
	switch name {
	case "header":
		return w.member(at2(&ast.MemberNode{Node: at2(&ast.IdentifierNode{Value: "headers"}, n), Property: arg}, n).(*ast.MemberNode))
	case "date":
		return term{node: w.time(arg), source: n, typ: Time, literal: true}
	}
	d, err := parse.Duration(arg.Value)
	if err != nil {
		panic(w.fail(arg, "%q is not a duration; use a form such as 90s, 15m or 2h30m", arg.Value))
	}
	return term{node: at2(&ast.IntegerNode{Value: int(d.Milliseconds())}, n), source: n, typ: Number, literal: true}
}

// time reads a literal as a time.
func (w *rewriter) time(s *ast.StringNode) ast.Node {
	t, ok := parse.Date(s.Value)
	if !ok {
		panic(w.fail(s, "%q is not a time; use RFC 3339, such as \"2026-10-29T12:00Z\" or \"2026-10-29\"", s.Value))
	}
	return at2(&ast.IntegerNode{Value: int(t.First)}, s)
}

func (w *rewriter) unary(n *ast.UnaryNode) term {
	node := n.Node
	operator := n.Operator
	switch operator {
	case "!", "not":
		t := w.resolve(w.term(node), Bool)
		if t.typ != Bool {
			panic(w.fail(node, "%s is %s, but %s negates a condition; write %s (…)", w.source(node), t.typ, operator, operator))
		}
		t.node, t.source, t.literal = unaryAt(n, "!", t.node), n, false
		return t
	case "-", "+":
		t := w.resolve(w.term(node), Number)
		if t.typ != Number {
			panic(w.fail(node, "%s is %s, not a number", w.source(node), t.typ))
		}
		t.node, t.source = unaryAt(n, operator, t.node), n
		return t
	}
	panic(w.fail(n, "the operator %s is not supported", operator))
}

// source returns the text of a node for use in a message, or "this" if the text is long.
func (w *rewriter) source(n ast.Node) string {
	e := w.fail(n, "")
	if s := w.text[e.From:e.To]; len(s) < 40 {
		return s
	}
	return "this"
}

func describe(w *rewriter, t term) string {
	return fmt.Sprintf("%s is %s", w.source(t.source), t.typ)
}
