package main

import (
	"cmp"
	"errors"
	"go/ast"
	"go/constant"
	"go/types"
	"reflect"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// loadLines returns the schema of each line type. A line is a struct literal in report, jsonline
// or cli whose "type" field is a constant, or one of the two documents of package plan.
func loadLines() (map[string]*schema, error) {
	mode := packages.NeedName | packages.NeedSyntax | packages.NeedTypes | packages.NeedTypesInfo
	loaded, err := packages.Load(&packages.Config{Mode: mode}, "./report/...", "./report/jsonline", "./cli", "./cli/explain", "./cli/usage", "./repair/plan")
	if err != nil {
		return nil, err
	}
	if packages.PrintErrors(loaded) > 0 {
		return nil, errors.New("the packages do not compile")
	}
	lines := map[string]*schema{}
	for _, p := range loaded {
		if p.Name == "plan" {
			lines["repair-plan"] = schemaOf(p.Types.Scope().Lookup("Plan").Type())
			lines["repair"] = schemaOf(p.Types.Scope().Lookup("Done").Type())
			continue
		}
		for _, file := range p.Syntax {
			for node := range ast.Preorder(file) {
				if name := lineType(p.TypesInfo, node); name != "" {
					lines[name] = merge(lines[name], schemaOf(p.TypesInfo.TypeOf(node.(ast.Expr))))
				}
			}
		}
	}
	return lines, nil
}

// lineType returns the constant that a struct literal gives its "type" field, or "".
func lineType(info *types.Info, node ast.Node) string {
	literal, ok := node.(*ast.CompositeLit)
	if !ok {
		return ""
	}
	st, ok := info.TypeOf(literal).Underlying().(*types.Struct)
	if !ok {
		return ""
	}
	for i, value := range literal.Elts {
		if pair, ok := value.(*ast.KeyValueExpr); ok {
			key := pair.Key.(*ast.Ident).Name
			i = slices.IndexFunc(slices.Collect(st.Fields()), func(f *types.Var) bool { return f.Name() == key })
			value = pair.Value
		}
		if name := lineType(info, value); name != "" && st.Field(i).Embedded() {
			return name
		}
		name, _ := jsonTag(st, i)
		if call, ok := value.(*ast.CallExpr); ok && st.Field(i).Embedded() && len(call.Args) > 0 {
			name = "type" // the functions that begin a line take its type first
			value = call.Args[0]
		}
		if name == "type" {
			if v := info.Types[value].Value; v != nil && v.Kind() == constant.String {
				return constant.StringVal(v)
			}
		}
	}
	return ""
}

func jsonTag(st *types.Struct, i int) (name string, optional bool) {
	name, options, _ := strings.Cut(reflect.StructTag(st.Tag(i)).Get("json"), ",")
	return name, strings.Contains(options, "omit")
}

// schemaOf describes what encoding/json writes for a type.
func schemaOf(t types.Type) *schema {
	methods := types.NewMethodSet(types.NewPointer(t))
	switch {
	case strings.HasSuffix(types.Unalias(t).String(), ".BrokerID") && types.IsInterface(t):
		return ofType("integer", "string", "null")
	case methods.Lookup(nil, "MarshalText") != nil:
		return ofType("string")
	case methods.Lookup(nil, "MarshalJSON") != nil:
		return ofType()
	}
	switch t := t.Underlying().(type) {
	case *types.Basic:
		switch {
		case t.Info()&types.IsBoolean != 0:
			return ofType("boolean")
		case t.Info()&types.IsInteger != 0:
			return ofType("integer")
		case t.Info()&types.IsFloat != 0:
			return ofType("number")
		}
		return ofType("string")
	case *types.Pointer:
		return schemaOf(t.Elem()).allow("null")
	case *types.Array:
		return &schema{Types: []string{"array"}, Items: schemaOf(t.Elem())}
	case *types.Slice:
		if types.Identical(t.Elem(), types.Typ[types.Byte]) {
			return ofType("string", "null")
		}
		return &schema{Types: []string{"array", "null"}, Items: schemaOf(t.Elem())}
	case *types.Map:
		return &schema{Types: []string{"object", "null"}, Values: schemaOf(t.Elem())}
	case *types.Struct:
		return schemaOfStruct(t)
	}
	return ofType()
}

func schemaOfStruct(st *types.Struct) *schema {
	s := ofType("object")
	add := func(name string, field *schema, required bool) {
		s.set(name, field)
		if required && !slices.Contains(s.Required, name) {
			s.Required = append(s.Required, name)
		}
	}
	for i := range st.NumFields() {
		f := st.Field(i)
		name, optional := jsonTag(st, i)
		pointer, isPointer := f.Type().(*types.Pointer)
		switch {
		case f.Embedded() && name == "":
			inner := schemaOf(f.Type())
			for _, name := range inner.order {
				if s.Properties[name] == nil {
					add(name, inner.Properties[name], !isPointer && slices.Contains(inner.Required, name))
				}
			}
		case name == "-" || !f.Exported():
		case optional && isPointer: // nil is left out, not written as null
			add(cmp.Or(name, f.Name()), schemaOf(pointer.Elem()), false)
		default:
			add(cmp.Or(name, f.Name()), schemaOf(f.Type()), !optional)
		}
	}
	return s
}
