package archtest

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Prose is for people and may be reworded at any time, so no code may search or edit it. A search is
// recognised by the name of the text or by a pattern that is a piece of a sentence.

// proseNames are the fields and variables that hold kafsck's own sentences, in lower case.
var proseNames = []string{"why", "summary", "claim", "next", "byhand", "reason", "says", "does", "doubt", "what", "prose", "advice", "collect"}

var (
	searches   = regexp.MustCompile(`^(Contains|Count|Cut|HasPrefix|HasSuffix|Index|LastIndex|Replace|Split|TrimPrefix|TrimSuffix|Find|Match)`)
	phrase     = regexp.MustCompile(`[A-Za-z]{2}[:,]? | [A-Za-z]{2}`)
	wordyMatch = regexp.MustCompile(`[^.:\s]`)
)

const proseRemedy = "never read a sentence that kafsck wrote; pass the fact beside it"

// mayReadProse names the files and folders that are exempt, with the text that they read.
var mayReadProse = map[string]string{
	"batch/zstd.go":                             "a library's errors",
	"incident/check/sentences.go":               "a client's errors",
	"cli/root.go":                               "a library's errors",
	"records/query/compile.go":                  "a library's errors",
	"records/query/rewrite.go":                  "a library's errors",
	"cmd/kafsck-restore/cluster/client.go":      "a library's errors",
	"format/serverlog":                          "Kafka's server logs",
	"incident/check/message.go":                 "the wordings of Kafka's messages",
	"incident/loss/truncations.go":              "Kafka's server logs",
	"cmd/kafsck-restore/clientconfig/stores.go": "PEM headers",
	"internal/parse/number.go":                  "what the user typed",
	"format/bundle/format.go":                   "a field of the first bundles, which no longer changes",
	"cli/help.go":                               "help texts, to lay them out",
	"cli/dump_format.go":                        "help texts, to lay them out",
	"report/repairs/actions.go":                 "the text of a stored plan, to fold equal actions",
}

// checkProse finds searches in prose.
func (r *rules) checkProse(t *tree, p *pkg, f *file) []string {
	if !f.compiled {
		return nil
	}
	for exempt := range mayReadProse {
		if below(f.name, exempt) {
			return nil
		}
	}
	var bad []string
	ast.Inspect(f.ast, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok || !isSearch(p.info, call) {
			return true
		}
		pattern, literal := literalPattern(call)
		if literal && !wordyMatch.MatchString(pattern) {
			return true // punctuation and spaces: a matter of layout
		}
		line := t.fset.Position(call.Pos()).Line
		if name := proseIn(p.info, call.Args[0]); name != "" {
			bad = append(bad, fmt.Sprintf("%s:%d: searches %s: %s", f.name, line, name, proseRemedy))
		} else if phrase.MatchString(pattern) {
			bad = append(bad, fmt.Sprintf("%s:%d: searches for %q: %s", f.name, line, pattern, proseRemedy))
		}
		return true
	})
	return bad
}

func isSearch(info *types.Info, call *ast.CallExpr) bool {
	selector, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || len(call.Args) == 0 {
		return false
	}
	fn, ok := info.Uses[selector.Sel].(*types.Func)
	return ok && fn.Pkg() != nil && (fn.Pkg().Path() == "strings" || fn.Pkg().Path() == "regexp") && searches.MatchString(fn.Name())
}

// literalPattern joins the string literals in the second argument. literal is false if it has other parts.
func literalPattern(call *ast.CallExpr) (pattern string, literal bool) {
	if len(call.Args) < 2 {
		return "", false
	}
	_, literal = call.Args[1].(*ast.BasicLit)
	ast.Inspect(call.Args[1], func(n ast.Node) bool {
		if lit, ok := n.(*ast.BasicLit); ok && lit.Kind == token.STRING {
			s, _ := strconv.Unquote(lit.Value)
			pattern += s
		}
		return true
	})
	return pattern, literal
}

// proseIn returns the name of a prose field or variable that an expression uses, or "".
func proseIn(info *types.Info, e ast.Expr) (name string) {
	ast.Inspect(e, func(n ast.Node) bool {
		id, ok := n.(*ast.Ident)
		if !ok || !slices.Contains(proseNames, strings.ToLower(id.Name)) {
			return true
		}
		if v, ok := info.Uses[id].(*types.Var); ok && types.Identical(v.Type(), types.Typ[types.String]) {
			name = id.Name
		}
		return true
	})
	return name
}
