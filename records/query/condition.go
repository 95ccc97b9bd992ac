package query

import (
	"slices"

	"github.com/expr-lang/expr/vm"

	"kafsck/records/jsonpath"
	"kafsck/records/literal"
)

// Condition is an expression that was checked against kinds of lines. It holds no state; each goroutine evaluates it
// with its own Matcher.
type Condition struct {
	text    string
	program *vm.Program
	slots   []slot
	asked   map[*Kind]bool
	lacks   map[*Kind]string // the first missing field of each kind that cannot match
	batch   bool             // see OfBatch

	literals   literal.Need
	key, value payloadUse
	searched   map[string]bool // see SearchesText
}

// slot is an input variable of the compiled program.
type slot struct {
	name  string // the variable's name in the program
	has   string // the variable that is true if the value is present; "" if unused
	as    Type
	field map[*Kind]*Field
	key   string // the key to look up, if keyed is set
	keyed bool
	path  []any // string keys and int indexes into a document
	count bool  // use the number of elements at path
	among value // if in is set, the value to look for in the list at path
	in    bool
}

// Text is the expression as it was typed.
func (c *Condition) Text() string { return c.text }

// Asks reports whether lines of a kind have all the fields that the condition uses. Lines of other kinds never match.
func (c *Condition) Asks(k *Kind) bool { return c.asked[k] }

// Lacks returns the first field in the condition that lines of a kind do not have, or "" if they have all.
func (c *Condition) Lacks(k *Kind) string { return c.lacks[k] }

// OfBatch reports whether the condition has the same result for all records of a batch.
func (c *Condition) OfBatch() bool { return c.batch }

// NeedsTransactions reports whether the condition uses transactionState, which only the rest of the log can give.
func (c *Condition) NeedsTransactions() bool { return c.Uses(transactionState) }

// Uses reports whether the condition has a field of records.
func (c *Condition) Uses(name string) bool {
	return slices.ContainsFunc(c.slots, func(s slot) bool { return s.field[Record] != nil && s.field[Record].Name == name })
}

// ComparesTime reports whether the condition compares a timestamp, which a line of that kind may lack.
func (c *Condition) ComparesTime(k *Kind) bool {
	return slices.ContainsFunc(c.slots, func(s slot) bool { return s.field[k] != nil && s.field[k].Type == Time && c.usesValue(s) })
}

// Matcher evaluates a condition on one line at a time. It is not safe for concurrent use.
type Matcher struct {
	c    *Condition
	vm   vm.VM
	env  map[string]any
	last []value

	kind   *Kind   // of the previous line
	inputs []input // for that kind, by slot
	docs   map[string]*doc
	lines  int64 // counts the lines, to tell them apart

	// Failed counts the lines on which evaluation failed. Err is the first such error.
	Failed int64
	Err    error
}

// input says where the value of a slot comes from.
type input struct {
	field *Field
	doc   *doc // nil unless the value is part of a JSON document
	node  *jsonpath.Node
}

// doc has all paths into the JSON of one field, so that it is scanned once for each line.
type doc struct {
	root jsonpath.Node
	line int64 // the line that was scanned last
}

// maxElements bounds the list elements that the program may hold at once. Its only lists are the literals in the
// expression.
const maxElements = 10_000

// Matcher returns a new Matcher for the condition.
func (c *Condition) Matcher() *Matcher {
	m := &Matcher{c: c, env: make(map[string]any, 2*len(c.slots)), last: make([]value, len(c.slots))}
	m.docs = map[string]*doc{}
	m.vm.MemoryBudget = maxElements
	for i := range c.slots {
		m.put(&c.slots[i], absent)
	}
	return m
}

// Match reports whether a line satisfies the condition.
func (m *Matcher) Match(l *Line) bool {
	if !m.begin(l) {
		return false
	}
	m.load(l)
	out, err := m.vm.Run(m.c.program, m.env)
	if err != nil {
		if m.Failed++; m.Err == nil {
			m.Err = err
		}
		return false
	}
	is, _ := out.(bool)
	return is
}

// begin moves on to a line, and reports whether its kind has all the fields that are used.
func (m *Matcher) begin(l *Line) bool {
	if l.Kind != m.kind || m.kind == nil {
		if !m.c.asked[l.Kind] {
			return false
		}
		m.prepare(l.Kind)
	}
	m.lines++
	return true
}

// load gives the program the values of a line.
func (m *Matcher) load(l *Line) {
	for i := range m.c.slots {
		s := &m.c.slots[i]
		v := m.read(s, &m.inputs[i], l)
		if v != m.last[i] {
			m.put(s, v)
			m.last[i] = v
		}
	}
}

// put sets the program's variable for a slot. Whole numbers are stored as int, the only type that expr compares
// quickly. kafsck targets 64-bit machines, so they fit.
func (m *Matcher) put(s *slot, v value) {
	env := m.env
	switch s.as {
	case Bool:
		env[s.name] = v.b
	case Text:
		env[s.name] = v.s
	default:
		env[s.name] = int(v.n)
		if v.float != 0 {
			env[s.name] = v.float
		}
	}
	if s.has != "" {
		env[s.has] = v.ok
	}
}

// prepare looks up the inputs for lines of a kind.
func (m *Matcher) prepare(k *Kind) {
	m.kind = k
	m.inputs = m.inputs[:0]
	for _, s := range m.c.slots {
		f := s.field[k]
		in := input{field: f}
		if len(s.path) > 0 || f.payload && f.Type == Open {
			if m.docs[f.Name] == nil {
				m.docs[f.Name] = new(doc)
			}
			in.doc = m.docs[f.Name]
			in.node = in.doc.root.Add(s.path)
		}
		m.inputs = append(m.inputs, in)
	}
}

// read is the value of a slot on a line.
func (m *Matcher) read(s *slot, in *input, l *Line) value {
	f := in.field
	switch {
	case s.keyed:
		return f.keyed(l, s.key)
	case in.doc == nil && f.open == nil:
		return f.get(l)
	case in.doc == nil:
		return f.open(l, s.as)
	}
	if in.doc.line != m.lines {
		in.doc.line = m.lines
		in.doc.root.ReadLeniently(f.inside(l))
	}
	switch {
	case s.in:
		list, ok := parseJSON(in.node.Raw).([]any)
		return value{b: ok && slices.ContainsFunc(list, func(v any) bool { return exact(v, s.element()) == s.among }), ok: ok}
	case s.count:
		return length(parseJSON(in.node.Raw))
	}
	return convertJSON(in.node.Raw, s.as)
}

// element returns the type of the value that s looks for in a list.
func (s *slot) element() Type {
	if s.among.s != "" {
		return Text
	}
	return Number
}
