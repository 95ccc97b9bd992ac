package archtest

import (
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"slices"
)

// sourceReference matches the name of something that exists only in the source tree.
var sourceReference = regexp.MustCompile(`\b(?:docs|deploy|conformance|testdata)/|\bREADME\b|\bCONTRIBUTING\b|\bdoc\.go\b|\b[Ss]ee [\w./-]+\.md\b`)

// referencesIn returns the strings of a file that send the user to the source tree, which a
// binary on a broker does not have. Help texts and messages must give the fact in place.
func referencesIn(t *tree, p *pkg, f *file) (bad []string) {
	if slices.Contains(product.TestSupport, p.name) {
		return nil
	}
	ast.Inspect(f.ast, func(n ast.Node) bool {
		if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			if name := sourceReference.FindString(literal.Value); name != "" {
				bad = append(bad, fmt.Sprintf("%s:%d: %q", f.name, t.fset.Position(literal.Pos()).Line, name))
			}
		}
		return true
	})
	return bad
}
