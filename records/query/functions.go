package query

import (
	"errors"
	"reflect"
	"regexp/syntax"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/builtin"
	"github.com/expr-lang/expr/conf"

	"kafsck/records/pattern"
)

// pattern compiles the regular expression after "matches".
func (w *rewriter) pattern(n ast.Node) {
	s, ok := n.(*ast.StringNode)
	if !ok {
		panic(w.fail(n, "matches needs a literal pattern in quotes"))
	}
	if w.patterns[n] != nil {
		return
	}
	p, err := pattern.Compile(nil, w.textsOf(s), pattern.Options{Base64: w.base64})
	if invalid, ok := errors.AsType[*syntax.Error](err); ok {
		panic(w.fail(n, "%s: `%s`", invalid.Code, invalid.Expr))
	}
	if err != nil {
		panic(w.fail(n, "%v", err))
	}
	w.patterns[n] = p
}

// textFunctions replaces the operations of expr that cannot tell one invalid byte from another.
type textFunctions struct {
	config   *conf.Config
	patterns map[ast.Node]*pattern.Pattern
}

var caseFunctions = map[string]func(string) string{"lower": strings.ToLower, "upper": strings.ToUpper}

// Visit implements ast.Visitor.
func (f *textFunctions) Visit(node *ast.Node) {
	switch n := (*node).(type) {
	case *ast.BinaryNode:
		if p := f.patterns[n.Right]; p != nil {
			ast.Patch(node, callOf(f.config, n.Left, func(s string) bool { return p.Match([]byte(s)) }))
		}
	case *ast.BuiltinNode:
		if convert := caseFunctions[n.Name]; convert != nil {
			ast.Patch(node, callOf(f.config, n.Arguments[0], func(s string) string { return convertValid(s, convert) }))
		}
	}
}

// callOf adds a function to the program, and returns a call of it.
func callOf[T any](config *conf.Config, argument ast.Node, function func(string) T) ast.Node {
	name := "f" + strconv.Itoa(len(config.Functions))
	config.Functions[name] = &builtin.Function{
		Name:  name,
		Func:  func(args ...any) (any, error) { return function(args[0].(string)), nil },
		Types: []reflect.Type{reflect.TypeOf(function)},
	}
	return &ast.CallNode{Callee: &ast.IdentifierNode{Value: name}, Arguments: []ast.Node{argument}}
}

// convertValid converts the characters of a text, and keeps its invalid bytes.
func convertValid(s string, convert func(string) string) string {
	if utf8.ValidString(s) {
		return convert(s)
	}
	var b strings.Builder
	start := 0
	for i, r := range s {
		if r == utf8.RuneError && !strings.HasPrefix(s[i:], string(utf8.RuneError)) {
			b.WriteString(convert(s[start:i]))
			b.WriteByte(s[i])
			start = i + 1
		}
	}
	return b.String() + convert(s[start:])
}
