package archtest

import (
	"fmt"
	"go/ast"
	"go/types"
	"slices"
)

// printers only show the answer of a run.
var printers = []string{"report", "tui"}

// mayDecide lists the files among the printers that make an answer, by their reason.
var mayDecide = map[string][]string{
	"the browser makes its answer there, as cli does for the verbs": {"tui/state/load.go", "tui/state/verdict.go"},
}

func isBelowAny(name string, paths []string) bool {
	return slices.ContainsFunc(paths, func(path string) bool { return below(name, path) })
}

// decisionsIn finds the places at which a printer makes an answer, and those at which any other package than verdict sets a
// field of a Case.
func decisionsIn(t *tree, p *pkg, f *file) (bad []string) {
	if !f.compiled || p.name == "verdict" {
		return nil
	}
	onlyShows := isBelowAny(f.name, printers)
	for _, paths := range mayDecide {
		onlyShows = onlyShows && !isBelowAny(f.name, paths)
	}
	report := func(n ast.Node, text string) {
		bad = append(bad, fmt.Sprintf("%s:%d: %s", f.name, t.fset.Position(n.Pos()).Line, text))
	}
	ast.Inspect(f.ast, func(n ast.Node) bool {
		var targets []ast.Expr
		switch n := n.(type) {
		case *ast.AssignStmt:
			targets = n.Lhs
		case *ast.IncDecStmt:
			targets = []ast.Expr{n.X}
		case ast.Expr:
			if onlyShows && decides(p.info, n) {
				report(n, "a printer decides: show the runbook.Answer of the run instead")
				return false
			}
		}
		for _, target := range targets {
			if isInCase(p.info, target) {
				report(target, "sets a field of the verdict: give the fact to verdict.Open or verdict.Finish")
			}
		}
		return true
	})
	return bad
}

// decides recognises the runbook's state, which every decision needs, and the functions that open or finish a verdict.
func decides(info *types.Info, e ast.Expr) bool {
	if s, ok := e.(*ast.SelectorExpr); ok {
		if fn, ok := info.Uses[s.Sel].(*types.Func); ok && fn.Signature().Recv() == nil && fn.Pkg().Name() == "verdict" {
			return slices.Contains([]string{"Open", "Finish"}, fn.Name())
		}
	}
	return isNamed(info.TypeOf(e), "runbook", "State")
}

// isInCase reports whether an expression is a field of a verdict.Case, or a part of one.
func isInCase(info *types.Info, e ast.Expr) bool {
	for {
		s, ok := e.(*ast.SelectorExpr)
		if !ok {
			return false
		}
		if isNamed(info.TypeOf(s.X), "verdict", "Case") {
			return true
		}
		e = s.X
	}
}

func isNamed(t types.Type, packageName, name string) bool {
	if pointer, ok := t.(*types.Pointer); ok {
		t = pointer.Elem()
	}
	named, ok := types.Unalias(t).(*types.Named)
	return ok && named.Obj().Name() == name && named.Obj().Pkg().Name() == packageName
}
