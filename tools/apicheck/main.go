// Apicheck fails if the module in the current directory breaks the API that "apidiff -m -w" saved
// in a file. Unlike the apidiff command, it follows a type that has moved to another package and
// left an alias, and compares its fields and methods. It also follows an internal package to another folder.
package main

import (
	"archive/zip"
	"fmt"
	"go/token"
	"go/types"
	"log"
	"os"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: apicheck API.zip")
	}
	released, err := readReleased(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	loaded, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedTypes}, "./...")
	if err != nil {
		log.Fatal(err)
	}
	if packages.PrintErrors(loaded) > 0 {
		os.Exit(1)
	}
	current := map[string]*types.Package{}
	for _, p := range loaded {
		current[p.PkgPath] = p.Types
	}
	if list := breaks(released, current); len(list) > 0 {
		log.Fatal(strings.Join(list, "\n"))
	}
	fmt.Println(len(released), "released packages are compatible")
}

// readReleased returns the public packages of a saved API.
func readReleased(name string) (list []*types.Package, err error) {
	archive, err := zip.OpenReader(name)
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	for _, f := range archive.File {
		path, ok := strings.CutSuffix(f.Name, ".x")
		if !ok || strings.Contains(path, "/internal/") {
			continue
		}
		r, err := f.Open()
		if err != nil {
			return nil, err
		}
		p, err := gcexportdata.Read(r, token.NewFileSet(), map[string]*types.Package{}, path)
		r.Close()
		if err != nil {
			return nil, err
		}
		list = append(list, p)
	}
	if len(list) == 0 {
		return nil, fmt.Errorf("%s holds no package", name)
	}
	return list, nil
}

// breaks lists the incompatible changes. It modifies the current packages.
func breaks(released []*types.Package, current map[string]*types.Package) (list []string) {
	for _, old := range released {
		now := current[old.Path()]
		if now == nil {
			return []string{old.Path() + ": removed"}
		}
		undoMoves(old, now)
		list = append(list, undoInternalMoves(old, now, current)...)
	}
	for _, old := range released {
		for _, c := range apidiff.Changes(old, current[old.Path()]).Changes {
			if !c.Compatible {
				list = append(list, old.Path()+"."+c.Message)
			}
		}
	}
	return list
}

// undoMoves gives each type that is now an alias its released package and name again, since apidiff
// identifies types by these.
func undoMoves(old, now *types.Package) {
	for _, name := range old.Scope().Names() {
		was, _ := old.Scope().Lookup(name).(*types.TypeName)
		alias, _ := now.Scope().Lookup(name).(*types.TypeName)
		if was == nil || was.IsAlias() || alias == nil || !alias.IsAlias() {
			continue
		}
		if moved, ok := types.Unalias(alias.Type()).(*types.Named); ok {
			*moved.Obj() = *types.NewTypeName(moved.Obj().Pos(), now, name, moved)
		}
	}
}
