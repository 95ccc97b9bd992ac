package archtest

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/types"
	"regexp"
)

// invalidRegexpsIn compiles the constants that a file passes to lazy.Regexp. A mistake in one would otherwise show only
// when a user first needs it.
func invalidRegexpsIn(t *tree, p *pkg, f *file) (errs []error) {
	if !f.compiled || f.imports[t.module+"/internal/lazy"] == nil {
		return nil
	}
	for node := range ast.Preorder(f.ast) {
		call, isCall := node.(*ast.CallExpr)
		if !isCall || types.ExprString(call.Fun) != "lazy.Regexp" {
			continue
		}
		argument, err := types.Eval(t.fset, p.types, call.Pos(), types.ExprString(call.Args[0]))
		if err == nil && argument.Value != nil {
			_, err = regexp.Compile(constant.StringVal(argument.Value))
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", t.fset.Position(call.Pos()), err))
		}
	}
	return errs
}
