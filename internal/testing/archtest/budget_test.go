package archtest

import (
	"fmt"
	"slices"
	"testing"
)

// budget limits the lines of Go, tests apart, in the folders of one role.
type budget struct {
	Role    string
	Lines   int
	Folders []string
}

// budgets stop the product from growing unnoticed. A change that needs more lines removes as many elsewhere in its
// role, or raises the budget here, where a review sees it. Never meet a budget by packing lines or dropping a check.
//
// A package belongs to the first role that names its folder or one above it.
var budgets = []budget{
	{"restore", 7_030, []string{"cmd"}},
	{"browser", 17_040, []string{"tui"}},
	{"text, HTML and JSON", 23_100, []string{"report", "internal/answer/narrate", "internal/answer/jsonline", "internal/answer/terminal"}},
	{"verdict and steps", 7_520, []string{"internal/answer"}},
	{"verb engines, query and export", 18_930, []string{"cli/internal", "query", "export"}},
	{"flags and help", 7_800, []string{"cli", "."}},
	{"applying", 7_500, []string{"repair/apply"}},
	{"planning", 17_090, []string{"repair"}},
	{"judging", 39_260, []string{"incident", "check", "finding", "diff", "commitment"}},
	{"model of Kafka", 24_210, []string{"broker", "replica", "epoch", "internal/logs", "internal/admin"}},
	{"decoders", 19_580, []string{"batch", "segment", "checkpoint", "kraft", "internaltopic", "serverlog", "internal/formats"}},
	{"files and base", 10_740, []string{"logdir", "manifest", "internal/files", "internal/base"}},
}

// overBudget returns one line for each role that exceeds its budget, and for each package without a role.
func overBudget(t *tree, list []budget) (bad []string) {
	used := make([]int, len(list))
	for _, p := range t.packages {
		role := slices.IndexFunc(list, func(b budget) bool {
			return slices.ContainsFunc(b.Folders, func(folder string) bool { return below(p.name, folder) })
		})
		switch {
		case below(p.name, "internal/testing"): // it does not ship
		case role < 0:
			bad = append(bad, p.name+": package has no role; add its folder to a budget in internal/testing/archtest/budget_test.go")
		default:
			for _, f := range p.files {
				used[role] += t.fset.File(f.ast.Pos()).LineCount()
			}
		}
	}
	for i, b := range list {
		if used[i] > b.Lines {
			bad = append(bad, fmt.Sprintf("%s: %d lines exceed the budget of %d; remove as many, or raise it in internal/testing/archtest/budget_test.go", b.Role, used[i], b.Lines))
		}
	}
	return bad
}

func TestBudgetsAreEnforced(t *testing.T) {
	tree, err := readTree(absolute(t, "testdata/broken"))
	if err != nil {
		t.Fatal(err)
	}
	roles := func(top int) []budget {
		list := []budget{{"top", top, []string{"top"}}}
		for _, p := range tree.packages {
			list = append(list, budget{p.name, 1000, []string{p.name}})
		}
		return list
	}
	if got := overBudget(tree, roles(1000)); len(got) != 0 {
		t.Errorf("within all budgets: %q", got)
	}
	if got := overBudget(tree, roles(1)); len(got) != 1 {
		t.Errorf("one role is over its budget, but got %q", got)
	}
	if got := overBudget(tree, nil); len(got) != len(tree.packages) {
		t.Errorf("no package has a role, but got %q", got)
	}
}
