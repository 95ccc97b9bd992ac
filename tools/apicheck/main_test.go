package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"strings"
	"testing"
)

type module map[string]*types.Package

func (m module) Import(path string) (*types.Package, error) { return m[path], nil }

func (m module) add(t *testing.T, name, source string) *types.Package {
	t.Helper()
	fset := token.NewFileSet()
	f, err := parser.ParseFile(fset, name, "package "+path.Base(name)+"; "+source, 0)
	if err == nil {
		m[name], err = (&types.Config{Importer: m}).Check(name, fset, []*ast.File{f}, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	return m[name]
}

func TestMovedType(t *testing.T) {
	for moved, want := range map[string]string{
		"type T struct{ A, B int }; func (T) M() {}":       "",
		"type T struct{}; func (T) M() {}":                 "T.A: removed",
		"type T struct{ A string }; func (T) M() {}":       "T.A: changed",
		"type T struct{ A int }":                           "T.M: removed",
		"type T struct{ A int; b []int }; func (T) M() {}": "comparable",
	} {
		old, now := module{}.add(t, "p", "type T struct{ A int }; func (T) M() {}; func F(T) {}"), module{}
		now.add(t, "q", moved)
		now.add(t, "p", `import "q"; type T = q.T; func F(T) {}`)
		got := strings.Join(breaks([]*types.Package{old}, now), "\n")
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", moved, got, want)
		}
	}
}

func TestMovedInternalPackage(t *testing.T) {
	for moved, want := range map[string]string{
		"type T struct{ A, B int }; func (T) M() {}": "",
		"type T struct{}; func (T) M() {}":           "T.A: removed",
		"type T struct{ A int }":                     "T.M: removed",
	} {
		old, now := module{}, module{}
		old.add(t, "m/internal/q", "type T struct{ A int }; func (T) M() {}")
		now.add(t, "m/internal/base/q", moved)
		now.add(t, "m/p", `import "m/internal/base/q"; func F(q.T) {}`)
		got := strings.Join(breaks([]*types.Package{old.add(t, "m/p", `import "m/internal/q"; func F(q.T) {}`)}, now), "\n")
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", moved, got, want)
		}
	}
}
