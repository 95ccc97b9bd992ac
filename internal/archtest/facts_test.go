package archtest

import (
	"fmt"
	"go/ast"
	"go/types"
	"slices"
)

// writesToFactsIn finds the places at which a stage of the runbook changes its input. Only the judgement is stored once it is made.
func writesToFactsIn(t *tree, p *pkg, f *file) (bad []string) {
	if !f.compiled || !below(f.name, "verdict/runbook") {
		return nil
	}
	ast.Inspect(f.ast, func(n ast.Node) bool {
		if assignment, ok := n.(*ast.AssignStmt); ok && slices.ContainsFunc(assignment.Lhs, func(e ast.Expr) bool { return isInFacts(p.info, e) }) {
			bad = append(bad, fmt.Sprintf("%s:%d: changes the facts: derive a new State, or give the runbook a field", f.name, t.fset.Position(n.Pos()).Line))
		}
		return true
	})
	return bad
}

// isInFacts recognises r.Field, and its parts, if r points to a runbook or its facts, and the field is not the runbook's own.
func isInFacts(info *types.Info, e ast.Expr) bool {
	s, ok := e.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	if _, isRoot := s.X.(*ast.Ident); !isRoot {
		return isInFacts(info, s.X)
	}
	pointer, ok := info.TypeOf(s.X).(*types.Pointer)
	switch {
	case !ok || s.Sel.Name == "judged":
		return false
	case isNamed(pointer, "runbook", "runbook"):
		return !slices.Contains(slices.Collect(pointer.Elem().Underlying().(*types.Struct).Fields()), info.Uses[s.Sel].(*types.Var))
	}
	return isNamed(pointer, "runbook", "facts")
}
