package main

import (
	"fmt"
	"go/types"
	"path"
	"strings"
)

func isInternal(pkg *types.Package) bool {
	return pkg != nil && strings.Contains(pkg.Path(), "/internal/")
}

// undoInternalMoves handles the types of internal packages that a released package exposes. No program can
// import such a package, so its path is not part of the API, but the fields and methods of the type are.
// Each type that has moved gets its released path again. The result lists the members that it has lost.
func undoInternalMoves(old, now *types.Package, current map[string]*types.Package) (lost []string) {
	restore := func(was, is *types.Named) {
		if !isInternal(is.Obj().Pkg()) || is.Obj().Pkg().Path() == was.Obj().Pkg().Path() {
			return
		}
		lost = append(lost, lostMembers(was, is)...)
		*is.Obj() = *types.NewTypeName(is.Obj().Pos(), was.Obj().Pkg(), was.Obj().Name(), is)
	}
	// An exported alias shows where its type has gone, even under another name.
	for _, name := range old.Scope().Names() {
		if was, is := namedType(old, name), namedType(now, name); was != nil && is != nil && isInternal(was.Obj().Pkg()) {
			restore(was, is)
		}
	}
	// Any other type is looked for in an internal package of the same name.
	for _, imported := range old.Imports() {
		if !isInternal(imported) || current[imported.Path()] != nil {
			continue
		}
		for _, candidate := range current {
			if path.Base(candidate.Path()) != path.Base(imported.Path()) {
				continue
			}
			for _, name := range imported.Scope().Names() {
				if was, is := namedType(imported, name), namedType(candidate, name); was != nil && is != nil {
					restore(was, is)
				}
			}
		}
	}
	return lost
}

// namedType returns the type that a name in a package declares or is an alias of, or nil.
func namedType(pkg *types.Package, name string) *types.Named {
	declared, ok := pkg.Scope().Lookup(name).(*types.TypeName)
	if !ok {
		return nil
	}
	named, _ := types.Unalias(declared.Type()).(*types.Named)
	return named
}

// lostMembers lists the exported fields and methods of was that is lacks.
func lostMembers(was, is *types.Named) (lost []string) {
	var members []types.Object
	if fields, ok := was.Underlying().(*types.Struct); ok {
		for field := range fields.Fields() {
			members = append(members, field)
		}
	}
	for _, receiver := range []types.Type{was, types.NewPointer(was)} {
		for method := range types.NewMethodSet(receiver).Methods() {
			members = append(members, method.Obj())
		}
	}
	for _, member := range members {
		if found, _, _ := types.LookupFieldOrMethod(is, true, nil, member.Name()); member.Exported() && found == nil {
			lost = append(lost, fmt.Sprintf("%s.%s: removed", was, member.Name()))
		}
	}
	return lost
}
