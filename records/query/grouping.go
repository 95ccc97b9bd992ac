package query

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/expr-lang/expr/ast"

	"kafsck/records/jsonpath"
)

// Grouping is an expression of any type, whose value puts a record into a group. Its Condition says what the expression
// reads, and must not be used for a match.
type Grouping struct {
	*Condition
	result term
	// field is the slot that is the entire expression, or -1. Such an expression needs no program.
	field    int
	periodMs int64 // to which a time is rounded down
}

// periods are the names that only a Grouping has.
var periods = map[string]time.Duration{"minute": time.Minute, "hour": time.Hour, "day": 24 * time.Hour}

// CompileGrouping compiles an expression on records, or one of minute, hour and day. Any error is an *Error.
func CompileGrouping(expression string) (g *Grouping, err error) {
	g = &Grouping{field: -1, periodMs: 1}
	typed := strings.TrimSpace(expression)
	if period, isPeriod := periods[typed]; isPeriod {
		expression = "timestamp"
		g.periodMs = period.Milliseconds()
	}
	if g.Condition, err = compile(expression, nil, []*Kind{Record, LegacyRecord}, false, g.rewrite); err != nil {
		return nil, err
	}
	g.text = typed
	return g, nil
}

func (g *Grouping) rewrite(w *rewriter, n ast.Node) ast.Node {
	g.result = w.resolve(w.term(n), Open)
	if g.result.literal {
		panic(inWhole(w.text, "this has the same value for every record; write the name of a field without quotes"))
	}
	if id, isField := g.result.node.(*ast.IdentifierNode); isField {
		g.field = slices.IndexFunc(w.slots, func(s slot) bool { return s.name == id.Value })
	}
	return g.result.node
}

// IsTime reports whether the groups are times.
func (g *Grouping) IsTime() bool { return g.result.typ == Time }

// ShowsContent reports whether a group can give away a part of a key, a value or a header.
func (g *Grouping) ShowsContent() bool {
	isContent := func(s slot) bool {
		f := s.field[Record]
		return f != nil && (f.inside != nil || s.keyed)
	}
	return g.result.typ != Bool && slices.ContainsFunc(g.slots, isContent)
}

// Group is the value of a Grouping, as one byte for its form and then its content. Equal values have equal bytes. It is
// empty if the record has no value.
type Group []byte

// Form says what the content of a Group is.
type Form byte

// The forms.
const (
	NoValue  Form = iota
	AsBytes       // a text, or binary data
	AsScalar      // a number, true or false
	AsJSON        // an object or a list
	AsTime        // see Group.Millis
)

// Form returns the form of the content.
func (g Group) Form() Form {
	if len(g) == 0 {
		return NoValue
	}
	return Form(g[0])
}

// Content returns nil for NoValue.
func (g Group) Content() []byte {
	if len(g) == 0 {
		return nil
	}
	return g[1:]
}

// Millis returns a time in milliseconds since 1970. The bytes of times have the order of the times.
func (g Group) Millis() int64 { return int64(binary.BigEndian.Uint64(g[1:])) }

// Grouper finds the group of one line at a time. It is not safe for concurrent use.
type Grouper struct {
	grouping *Grouping
	matcher  *Matcher
}

// Grouper returns a new Grouper.
func (g *Grouping) Grouper() *Grouper { return &Grouper{g, g.Matcher()} }

// Append appends the Group of a line. ok is false if the expression cannot be evaluated for it.
func (x *Grouper) Append(b []byte, l *Line) (_ []byte, ok bool) {
	g, m := x.grouping, x.matcher
	if !m.begin(l) {
		return b, true
	}
	if g.field >= 0 {
		return x.appendField(b, l), true
	}
	m.load(l)
	if slices.ContainsFunc(g.result.absent, func(i int) bool { return !m.last[i].ok }) {
		return b, true
	}
	out, err := m.vm.Run(m.c.program, m.env)
	if err != nil {
		return b, false
	}
	var v value
	switch out := out.(type) {
	case int:
		v = number(int64(out))
	case float64:
		v = value{float: out, ok: true}
	case string:
		v = text(out)
	case bool:
		v = truth(out)
	}
	return g.appendValue(b, v), true
}

func (x *Grouper) appendField(b []byte, l *Line) []byte {
	g, m := x.grouping, x.matcher
	in := &m.inputs[g.field]
	if g.result.typ != Open {
		return g.appendValue(b, m.read(&g.slots[g.field], in, l))
	}
	document := in.field.inside(l)
	if in.doc == nil {
		return appendJSON(b, document)
	}
	in.doc.root.ReadLeniently(document)
	return appendJSON(b, in.node.Raw)
}

func (g *Grouping) appendValue(b []byte, v value) []byte {
	switch typ := g.result.typ; {
	case !v.ok:
		return b
	case typ == Text:
		return append(append(b, byte(AsBytes)), v.s...)
	case typ == Bool:
		return strconv.AppendBool(append(b, byte(AsScalar)), v.b)
	case v.float != 0:
		return strconv.AppendFloat(append(b, byte(AsScalar)), v.float, 'f', -1, 64)
	case typ == Time && v.n >= 0:
		return binary.BigEndian.AppendUint64(append(b, byte(AsTime)), uint64(v.n-v.n%g.periodMs))
	}
	return strconv.AppendInt(append(b, byte(AsScalar)), v.n, 10)
}

// appendJSON takes a valid JSON value, or nothing.
func appendJSON(b, raw []byte) []byte {
	switch {
	case len(raw) == 0 || raw[0] == 'n':
		return b
	case raw[0] == '"':
		return append(append(b, byte(AsBytes)), jsonpath.Unquote(raw)...)
	case raw[0] == '{' || raw[0] == '[':
		return append(append(b, byte(AsJSON)), raw...)
	}
	return append(append(b, byte(AsScalar)), raw...)
}
