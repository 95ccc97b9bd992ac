package query

import (
	"github.com/expr-lang/expr/ast"

	"kafsck/internal/parse"
)

// binary rewrites an operator between two parts.
func (w *rewriter) binary(n *ast.BinaryNode) term {
	op := n.Operator
	switch op {
	case "&&", "and", "||", "or":
		return boolTerm(binaryAt(n, w.condition(n.Left), op, w.condition(n.Right)), n)
	case "in":
		return w.inAllForms(n, w.in)
	case "==", "!=":
		return w.inAllForms(n, w.comparison)
	case "<", "<=", ">", ">=":
		return w.comparison(n)
	case "contains", "startsWith", "endsWith", "matches":
		return w.inAllForms(n, w.texts)
	case "+", "-", "*", "/", "%":
		return w.arithmetic(n)
	}
	panic(w.fail(n, "the operator %s is not supported", op))
}

// comparison rewrites == != < <= > >=.
func (w *rewriter) comparison(n *ast.BinaryNode) term {
	l, r := w.term(n.Left), w.term(n.Right)
	equality := n.Operator == "==" || n.Operator == "!="
	if l.typ == null || r.typ == null {
		if !equality {
			panic(w.fail(n, "nil can only be compared with == or !="))
		}
		if l.typ == null {
			l, r = r, l
		}
		return w.isNil(n, l)
	}
	l, r = w.unify(n, l, r)
	if l.typ == Bool && !equality {
		panic(w.fail(n, "true and false can only be compared with == or !="))
	}
	return w.test(n, l, r)
}

// test applies the operator of n to two terms. If a value is missing, only != is true.
func (w *rewriter) test(n *ast.BinaryNode, l, r term) term {
	var tests []ast.Node
	for _, left := range w.readings(l.node, n.Operator) {
		for _, right := range w.readings(r.node, n.Operator) {
			tests = append(tests, binaryAt(n, left, n.Operator, right))
		}
	}
	return boolTerm(w.present(anyOf(n, tests...), append(l.absent, r.absent...), n.Operator != "!="), n)
}

// isNil rewrites a comparison of t with nil.
func (w *rewriter) isNil(n *ast.BinaryNode, t term) term {
	is := n.Operator == "=="
	t = w.resolve(t, Open)
	if len(t.absent) == 0 { // the value is never missing
		return boolTerm(at2(&ast.BoolNode{Value: (t.typ == null) == is}, n), n)
	}
	has := w.present(at2(&ast.BoolNode{Value: true}, n), t.absent, true)
	if is {
		has = unaryAt(n, "!", has)
	}
	return boolTerm(has, n)
}

// unify makes two terms comparable. A term of type Open gets the type of the other, and a string that is compared with
// a time is parsed as a time.
func (w *rewriter) unify(n ast.Node, l, r term) (term, term) {
	if r.typ == Open {
		l = w.resolve(l, Text)
	}
	l = w.resolve(l, r.typ)
	r = w.resolve(r, l.typ)
	for _, pair := range [2][2]*term{{&l, &r}, {&r, &l}} {
		if number, ok := pair[1].source.(*ast.IntegerNode); ok && pair[0].typ == Time && parse.LooksLikeSeconds(int64(number.Value)) {
			panic(w.fail(n, "%d looks like seconds, but times are in milliseconds; write %d000, or a date in quotes", number.Value, number.Value))
		}
		if t, other := pair[0], pair[1]; t.typ == Time && other.typ == Text {
			s, ok := other.node.(*ast.StringNode)
			if !ok {
				panic(w.fail(n, "%s, %s", describe(w, l), describe(w, r)))
			}
			other.node = w.time(s)
			other.typ = Time
		}
	}
	numeric := func(t Type) bool { return t == Number || t == Time }
	if l.typ != r.typ && !(numeric(l.typ) && numeric(r.typ)) {
		at := r.source
		if l.literal && !r.literal {
			at = l.source
		}
		panic(w.fail(at, "%s and %s, so they cannot be compared", describe(w, l), describe(w, r)))
	}
	return l, r
}

// texts rewrites contains, startsWith, endsWith, matches.
func (w *rewriter) texts(n *ast.BinaryNode) term {
	if n.Operator == "matches" {
		w.pattern(n.Right)
	}
	l, r := w.term(n.Left), w.term(n.Right)
	l, r = w.resolve(l, Text), w.resolve(r, Text)
	for _, t := range []term{l, r} {
		if t.typ != Text {
			panic(w.fail(t.source, "%s, but %s needs text", describe(w, t), n.Operator))
		}
	}
	return w.test(n, l, r)
}

// arithmetic rewrites + - * / %. A value from a line can never cause an integer division by zero.
func (w *rewriter) arithmetic(n *ast.BinaryNode) term {
	l, r := w.term(n.Left), w.term(n.Right)
	l, r = w.resolve(l, Number), w.resolve(r, Number)
	operator := n.Operator
	for _, t := range []term{l, r} {
		if t.typ != Number && t.typ != Time {
			panic(w.fail(t.source, "%s, but %s needs numbers", describe(w, t), operator))
		}
	}
	out := term{node: binaryAt(n, l.node, operator, r.node), source: n, typ: Number,
		float: l.float || r.float || operator == "/", absent: append(l.absent, r.absent...)}
	switch {
	case operator == "/":
		if d, ok := written(r.node); ok && d == 0 {
			panic(w.fail(r.source, "division by 0"))
		}
	case operator == "%":
		if d, ok := r.node.(*ast.IntegerNode); !ok || d.Value <= 0 || l.float {
			panic(w.fail(n, "%% needs whole numbers, and a literal above 0 on its right"))
		}
	case (operator == "+" || operator == "-") && (l.typ == Time) != (r.typ == Time):
		out.typ = Time
	}
	return out
}

// written evaluates a constant numeric expression. It returns false if the expression depends on a line.
func written(n ast.Node) (float64, bool) {
	switch n := n.(type) {
	case *ast.IntegerNode:
		return float64(n.Value), true
	case *ast.FloatNode:
		return n.Value, true
	case *ast.UnaryNode:
		v, ok := written(n.Node)
		if n.Operator == "-" {
			v = -v
		}
		return v, ok
	case *ast.BinaryNode:
		l, okLeft := written(n.Left)
		r, okRight := written(n.Right)
		ok := okLeft && okRight
		switch n.Operator {
		case "+":
			return l + r, ok
		case "-":
			return l - r, ok
		case "*":
			return l * r, ok
		case "/":
			return l / r, ok
		}
	}
	return 0, false
}

// in rewrites x in [1, 2], x in 1..5, and 3 in metadata.data.isr.
func (w *rewriter) in(n *ast.BinaryNode) term {
	switch right := n.Right.(type) {
	case *ast.ArrayNode:
		return w.inList(n, right)
	case *ast.BinaryNode:
		if right.Operator == ".." {
			low := w.comparison(binaryAt(n, n.Left, ">=", right.Left))
			high := w.comparison(binaryAt(n, n.Left, "<=", right.Right))
			return boolTerm(binaryAt(n, low.node, "&&", high.node), n)
		}
	case *ast.MemberNode, *ast.ChainNode:
		r := w.term(n.Right)
		if r.typ == Open && len(r.open.path) > 0 {
			s := r.open
			switch l := n.Left.(type) {
			case *ast.IntegerNode:
				s.among = number(int64(l.Value))
			case *ast.StringNode:
				if s.among = text(l.Value); l.Value == "" {
					panic(w.fail(l, "the string before \"in\" must not be empty"))
				}
			default:
				panic(w.fail(l, "the value to look for in %s must be a literal number or string", w.source(n.Right)))
			}
			s.in, s.as = true, Bool
			return w.valueOf(s, true, n)
		}
	}
	panic(w.fail(n.Right, "\"in\" needs a list such as [1, 2], a range such as 1..5, or a list in a decoded record"))
}

func (w *rewriter) inList(n *ast.BinaryNode, list *ast.ArrayNode) term {
	l := w.term(n.Left)
	out := &ast.ArrayNode{}
	for _, e := range list.Nodes {
		r := w.term(e)
		if !r.literal || r.typ == null {
			panic(w.fail(e, "a list can contain only literal values"))
		}
		l, r = w.unify(e, l, r)
		out.Nodes = append(out.Nodes, w.readings(r.node, "==")...)
	}
	if len(out.Nodes) == 0 {
		return boolTerm(at2(&ast.BoolNode{}, n), n)
	}
	return boolTerm(w.present(binaryAt(n, l.node, "in", at2(out, list)), l.absent, true), n)
}
