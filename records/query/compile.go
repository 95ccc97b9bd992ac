package query

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/checker"
	"github.com/expr-lang/expr/compiler"
	"github.com/expr-lang/expr/conf"
	"github.com/expr-lang/expr/file"
	"github.com/expr-lang/expr/optimizer"
	"github.com/expr-lang/expr/parser"
	"github.com/expr-lang/expr/types"

	"kafsck/records/pattern"
)

// Size limits of an expression. The language has no loops and evaluates each operator once, so they also bound the time
// spent on a line.
const (
	MaxText  = 4096 // bytes
	maxNodes = 500
)

// Compile checks an expression against the fields of the given kinds and compiles it. Any error is an *Error.
func Compile(expression string, kinds []*Kind) (c *Condition, err error) {
	return compile(expression, nil, kinds, false, (*rewriter).condition)
}

// CompileWithKeys is Compile for the records that also have one of some keys. Each is compared as in
// key == "…", but they do not count towards the size limits. The expression may be empty if there is a key.
// base64 is for a user who sees keys and values in base64, so that a string may also be one of those.
func CompileWithKeys(expression string, keys []string, kinds []*Kind, base64 bool) (*Condition, error) {
	return compile(expression, keys, kinds, base64, (*rewriter).condition)
}

// hasKey returns the condition key in [keys…].
func hasKey(keys []string) ast.Node {
	list := new(ast.ArrayNode)
	for _, key := range keys {
		list.Nodes = append(list.Nodes, &ast.StringNode{Value: key})
	}
	return &ast.BinaryNode{Operator: "in", Left: &ast.IdentifierNode{Value: "key"}, Right: list}
}

// compile takes in rewrite what the expression as a whole must be.
func compile(typed string, keys []string, kinds []*Kind, base64 bool, rewrite func(*rewriter, ast.Node) ast.Node) (c *Condition, err error) {
	expression := typed
	defer func() {
		switch r := recover().(type) {
		case nil:
		case *Error: // see rewriter
			c, err = nil, r
		default: // a panic in expr must not crash the program
			c, err = nil, inWhole(expression, fmt.Sprintf("this expression cannot be compiled: %v", r))
		}
	}()
	if expression == "" && len(keys) > 0 {
		expression = "true"
	}
	if strings.TrimSpace(expression) == "" {
		return nil, inWhole(expression, "the expression is empty")
	}
	if len(expression) > MaxText {
		return nil, &Error{Text: expression[:MaxText], From: MaxText, To: MaxText, Message: fmt.Sprintf("an expression has at most %d bytes", MaxText)}
	}
	expression = quotePrinted(expression)
	config := conf.CreateNew()
	for name := range config.Builtins { // parse every function as a plain call, supported or not
		config.Disabled[name] = true
	}
	config.MaxNodes = maxNodes
	tree, err := parser.ParseWithConfig(expression, config)
	if err != nil {
		return nil, parseError(expression, err)
	}
	if len(keys) > 0 {
		tree.Node = &ast.BinaryNode{Operator: "&&", Left: hasKey(keys), Right: tree.Node}
	}
	w := rewriter{text: expression, kinds: kinds, firstUse: map[string]ast.Node{}, base64: base64, patterns: map[ast.Node]*pattern.Pattern{}, searched: map[string]bool{}}
	tree.Node = rewrite(&w, tree.Node)
	c = &Condition{text: typed, slots: w.slots, asked: map[*Kind]bool{}, lacks: map[*Kind]string{}, batch: true, searched: w.searched}
	if err := w.askedOf(c); err != nil {
		return nil, err
	}
	c.literals = w.literalsOf(tree.Node)
	env := types.Map{}
	for i := range w.slots {
		s := &w.slots[i]
		switch s.as {
		case Bool:
			env[s.name] = types.Bool
		case Text:
			env[s.name] = types.String
		default:
			env[s.name] = types.Int
			if f := s.field[Record]; f != nil && f.inside != nil {
				env[s.name] = types.Any // may have a fraction
			}
		}
		if s.has != "" {
			env[s.has] = types.Bool
		}
	}
	config = conf.New(env)
	ast.Walk(&tree.Node, &textFunctions{config, w.patterns})
	if _, err := checker.Check(tree, config); err != nil {
		return nil, parseError(expression, err)
	}
	if err := optimizer.Optimize(&tree.Node, config); err != nil {
		return nil, parseError(expression, err)
	}
	if c.program, err = compiler.Compile(tree, config); err != nil {
		return nil, parseError(expression, err)
	}
	c.key = c.useOf("key", "decodedKey")
	c.value = c.useOf("value", "decodedValue")
	return c, nil
}

// askedOf records which kinds of lines have all the fields that the condition uses. It fails if none does.
func (w *rewriter) askedOf(c *Condition) error {
	for _, k := range w.kinds {
		if c.lacks[k] = k.firstMissing(w.used); c.lacks[k] == "" {
			c.asked[k] = true
		}
	}
	for _, name := range w.used {
		c.batch = c.batch && perBatch[name]
	}
	if len(c.asked) > 0 {
		return nil
	}
	// Report the shortest prefix of the used names that no single kind has.
	for n, name := range w.used {
		if !slices.ContainsFunc(w.kinds, func(k *Kind) bool { return k.firstMissing(w.used[:n+1]) == "" }) {
			return w.fail(w.firstUse[name], "no type of line has both %s and %s", name, strings.Join(w.used[:n], ", "))
		}
	}
	return inWhole(w.text, "there are no fields to filter on")
}

// firstMissing returns the first of the names that is not a field of the kind, or "".
func (k *Kind) firstMissing(names []string) string {
	for _, name := range names {
		if k.field(name) == nil {
			return name
		}
	}
	return ""
}

// perBatch marks the fields of a record that are the same for all records of a batch.
var perBatch = func() map[string]bool {
	own := map[string]bool{"time": true}
	for _, f := range slices.Concat(recordFields, recordTime) {
		own[f.Name] = true
	}
	m := map[string]bool{}
	for _, f := range Record.Fields {
		m[f.Name] = !own[f.Name]
	}
	return m
}()

// Error describes why an expression is invalid, and where.
type Error struct {
	Text     string // the expression
	From, To int    // byte range of the error in Text; empty at the end of Text
	Message  string
	Names    []string // valid names, most similar first; nil unless a name is unknown
}

func (e *Error) Error() string {
	return fmt.Sprintf("column %d: %s", utf8.RuneCountInString(e.Text[:e.From])+1, e.Message)
}

// Pointer returns the expression and a line of carets that marks the error. show makes untrusted text safe to print.
func (e *Error) Pointer(show func(string) string) (expression, carets string) {
	before, at, after := e.Text[:e.From], e.Text[e.From:e.To], e.Text[e.To:]
	const room = 60
	if n := utf8.RuneCountInString(before); n > room { // keep only the end of the preceding text
		before = "…" + string([]rune(before)[n-room:])
	}
	if n := utf8.RuneCountInString(at); n > room {
		at, after = string([]rune(at)[:room]), "…"
	}
	if n := utf8.RuneCountInString(after); n > room {
		after = string([]rune(after)[:room]) + "…"
	}
	before, at, after = show(before), show(at), show(after)
	return before + at + after, strings.Repeat(" ", utf8.RuneCountInString(before)) + strings.Repeat("^", max(utf8.RuneCountInString(at), 1))
}

// fail returns an error located at n.
func (w *rewriter) fail(n ast.Node, format string, args ...any) *Error {
	return located(w.text, n.Location(), fmt.Sprintf(format, args...))
}

// inWhole returns an error that concerns the entire expression.
func inWhole(text, message string) *Error { return &Error{Text: text, To: len(text), Message: message} }

func located(text string, l file.Location, message string) *Error {
	e := &Error{Text: text, Message: message}
	e.From, e.To = byteAt(text, l.From), byteAt(text, max(l.To, l.From+1))
	return e
}

// byteAt returns the byte offset of the n-th character.
func byteAt(text string, n int) int {
	for i := range text {
		if n <= 0 {
			return i
		}
		n--
	}
	return len(text)
}

func parseError(text string, err error) *Error {
	var at *file.Error
	if !errors.As(err, &at) {
		return inWhole(text, err.Error())
	}
	e := located(text, at.Location, at.Message)
	switch {
	case strings.HasPrefix(at.Message, "compilation failed: expression exceeds maximum allowed nodes"):
		e.From, e.To = 0, len(text)
		e.Message = fmt.Sprintf("the expression is too long: at most %d names, values and operators", maxNodes)
	case strings.Contains(at.Message, "unexpected end of expression") || strings.HasPrefix(at.Message, "unexpected token EOF"):
		e.From, e.To = len(text), len(text)
		e.Message = "the expression ends too early"
	case strings.HasPrefix(at.Message, "invalid ") && strings.Contains(at.Message, " literal: "):
		e.badNumber()
	case strings.HasPrefix(at.Message, `unexpected token Operator("=")`):
		e.Message = "use == to compare, not ="
	case strings.HasPrefix(at.Message, "unexpected token "):
		e.Message = "unexpected " + strings.TrimPrefix(text[e.From:e.To], " ")
	}
	return e
}

// badNumber rewrites the error for a number that expr cannot parse. expr places that error after the number and uses
// the message of strconv.
func (e *Error) badNumber() {
	_, rest, _ := strings.Cut(e.Message, `parsing "`)
	number, why, ok := strings.Cut(rest, `": `)
	if !ok {
		e.Message = "this is not a number"
		return
	}
	if at := strings.LastIndex(e.Text[:e.To], number); at >= 0 { // not found if the digits are separated by _
		e.From, e.To = at, at+len(number)
	}
	switch {
	case why != "value out of range":
		e.Message = number + " is not a number"
	case strings.Contains(e.Message, " float "):
		e.Message = number + " is too large"
	default:
		e.Message = fmt.Sprintf("%s is too large; the largest whole number is %d", number, int64(math.MaxInt64))
	}
}
