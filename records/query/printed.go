package query

import (
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/expr-lang/expr/ast"

	"kafsck/internal/lazy"
	"kafsck/internal/visible"
	"kafsck/records/pattern"
)

// This file lets a condition have a key or a value in the form in which it was printed.

var (
	// stringOrComparison matches a string literal, so that its content is passed over, or a key, value or header with the
	// operator after it.
	stringOrComparison = lazy.Regexp(`(?s)"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|` + "`[^`]*`" +
		`|((?:^|[^\w.])(?:key|value|header\("[^"]*"\))\s*(?:[=!]=|(?:not\s+)?(?:contains|startsWith|endsWith))\s*)`)
	leadingHex    = lazy.Regexp(`^` + visible.HexSyntax)
	anyEscapePair = lazy.Regexp(`\\[ -~]`)
	leadingSpace  = lazy.Regexp(`^(?:\\[nrt])*`)
)

// quotePrinted puts quotes around the hex digits and the JSON that are printed without any, and escapes invalid bytes.
func quotePrinted(expression string) string {
	var b strings.Builder
	for rest := escapeInvalidBytes(expression); ; {
		m := stringOrComparison().FindStringSubmatchIndex(rest)
		if m == nil {
			return b.String() + rest
		}
		b.WriteString(rest[:m[1]])
		rest = rest[m[1]:]
		if isComparison := m[2] >= 0; !isComparison {
			continue
		}
		if n := printedLength(rest); n > 0 {
			b.WriteString(visible.Quote(rest[:n]))
			rest = rest[n:]
		}
	}
}

func escapeInvalidBytes(s string) string {
	var b strings.Builder
	for len(s) > 0 {
		_, size := utf8.DecodeRuneInString(s)
		if utf8.ValidString(s[:size]) {
			b.WriteString(s[:size])
		} else {
			b.WriteString(visible.Escape(s[:size]))
		}
		s = s[size:]
	}
	return b.String()
}

// printedLength returns the length of the hex data or the JSON that s begins with, or 0.
func printedLength(s string) int {
	if !looksLikeJSON(s) {
		return len(leadingHex().FindString(s))
	}
	// Line breaks are printed as escapes. Without any escapes, the JSON is valid again and has the same length.
	d := json.NewDecoder(strings.NewReader(anyEscapePair().ReplaceAllString(s, "  ")))
	if d.Decode(new(json.RawMessage)) != nil {
		return 0
	}
	end := int(d.InputOffset())
	return end + len(leadingSpace().FindString(s[end:]))
}

func looksLikeJSON(s string) bool { return strings.HasPrefix(s, "{") || strings.HasPrefix(s, "[") }

// readings returns a node for each text that a string literal may stand for in a comparison. Any other node has one.
func (w *rewriter) readings(node ast.Node, operator string) (nodes []ast.Node) {
	s, ok := node.(*ast.StringNode)
	if !ok || operator == "matches" {
		return []ast.Node{node}
	}
	texts := w.textsOf(s)
	isEquality := operator == "==" || operator == "!="
	if strings.ContainsAny(operator, "<>") {
		texts = texts[:1] // An order needs one meaning.
	} else {
		texts = append(texts, w.printedAs(s, isEquality)...)
	}
	slices.Sort(texts)
	for _, text := range slices.Compact(texts) {
		nodes = append(nodes, at2(&ast.StringNode{Value: text}, s))
	}
	return nodes
}

// textsOf returns the value of a string literal. If it has an escape from \x80 on, that is first taken for a byte and then
// for a character.
func (w *rewriter) textsOf(s *ast.StringNode) []string {
	quote, content := w.spelling(s)
	if texts := visible.Unescape(content); quote != '`' && len(texts) > 1 {
		return texts
	}
	return []string{s.Value}
}

// spelling returns the quote of a string literal, and its content as it was typed.
func (w *rewriter) spelling(s *ast.StringNode) (quote byte, content string) {
	typed := w.text[byteAt(w.text, s.Location().From):byteAt(w.text, s.Location().To)]
	if len(typed) < len(`""`) {
		return 0, ""
	}
	return typed[0], typed[1 : len(typed)-1]
}

// printedAs returns the data that are printed as the text of a string literal, without being that text.
func (w *rewriter) printedAs(s *ast.StringNode, isEntire bool) (data []string) {
	if b, isHex := visible.ParseHex(s.Value); isHex && (isEntire || len(b) >= pattern.MinHexPart) {
		data = append(data, b)
	}
	if w.base64 && isEntire {
		if b, err := base64.StdEncoding.DecodeString(s.Value); err == nil {
			data = append(data, string(b))
		}
	}
	if isEntire && looksLikeJSON(s.Value) {
		data = append(data, visible.Unescape(s.Value)...)
	}
	// JSON is pasted between single quotes, and its escapes are then those of the stored text.
	if quote, content := w.spelling(s); quote == '\'' && strings.Contains(content, `"`) {
		data = append(data, content)
	}
	return data
}

// anyOf joins the tests that stand for the operator of n. They all have to be true for !=, so that it is the opposite of ==.
func anyOf(n *ast.BinaryNode, tests ...ast.Node) ast.Node {
	operator := "||"
	if n.Operator == "!=" {
		operator = "&&"
	}
	joined := tests[0]
	for _, test := range tests[1:] {
		joined = binaryAt(n, joined, operator, test)
	}
	return joined
}

// textForm is one of the texts that a key or value has.
type textForm uint8

const (
	shownForm textForm = iota
	// otherForm is the decoded text of a key or value that is shown as stored, and the reverse.
	otherForm
	// unescapedForm has characters in place of the escapes of JSON.
	unescapedForm
	// innermostForm also has them in place of the escapes of JSON inside a JSON string.
	innermostForm
)

// inAllForms rewrites a comparison. One of the key or the value with a string applies to each of its texts.
func (w *rewriter) inAllForms(n *ast.BinaryNode, rewrite func(*ast.BinaryNode) term) term {
	shown := rewrite(n)
	name := ""
	if isLiteralText(n.Right) {
		name = w.payloadIn(n.Left)
	} else if isLiteralText(n.Left) {
		name = w.payloadIn(n.Right)
	}
	if name == "" {
		return shown
	}
	w.searched[name] = true
	w.form = otherForm
	other := rewrite(n)
	w.form = unescapedForm
	unescaped := rewrite(n)
	w.form = innermostForm
	innermost := rewrite(n)
	w.form = shownForm
	return boolTerm(anyOf(n, shown.node, other.node, unescaped.node, innermost.node), n)
}

func isLiteralText(node ast.Node) bool {
	if list, isList := node.(*ast.ArrayNode); isList {
		return slices.ContainsFunc(list.Nodes, isLiteralText)
	}
	_, isString := node.(*ast.StringNode)
	return isString
}

// payloadIn returns "key" or "value" if an operand is that field of records or a function of it, and otherwise "".
func (w *rewriter) payloadIn(operand ast.Node) string {
	switch n := operand.(type) {
	case *ast.CallNode:
		return w.payloadIn(n.Arguments[0])
	case *ast.IdentifierNode:
		hasForms := func(k *Kind) bool { return k.field(n.Value) != nil && k.field(n.Value).otherForms != nil }
		if slices.ContainsFunc(w.kinds, hasForms) {
			return n.Value
		}
	}
	return ""
}
