package query

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"kafsck/internal/lists"
)

// Reference lists the names of dump's lines in Markdown, for docs/reference/where.md: first those that
// every line has, then one table for each kind of line, then the functions.
func Reference() string {
	var b strings.Builder
	table := func(heading, intro string, fields []Field) {
		fmt.Fprintf(&b, "## %s\n\n%s\n\n| name | type | meaning |\n|---|---|---|\n", heading, intro)
		for _, f := range fields {
			fmt.Fprintf(&b, "| `%s` | %s | %s |\n", f.Name, f.referenceType(), f.referenceDoc())
		}
		b.WriteString("\n")
	}
	everywhere := place("")
	table("Every line", "These fields can be used with every type of line.", everywhere)
	for _, k := range DumpKinds {
		listed := everywhere
		if k == Record {
			listed = slices.Concat(everywhere, batchFields)
		}
		own := lists.Without(k.Fields, func(f Field) bool {
			return slices.ContainsFunc(listed, func(other Field) bool { return other.Name == f.Name && other.Doc == f.Doc })
		})
		table(k.Name, strings.ToUpper(k.Doc[:1])+k.Doc[1:]+".", own)
	}
	b.WriteString("## Functions\n\n| function | result |\n|---|---|\n")
	for _, f := range slices.Sorted(maps.Values(functions)) {
		call, what, _ := strings.Cut(f, ": ")
		fmt.Fprintf(&b, "| `%s` | %s |\n", call, what)
	}
	return b.String()
}

func (f *Field) referenceType() string {
	name := strings.TrimPrefix(f.Type.String(), "a ")
	if f.Type == Open {
		return "any"
	} else if f.Maybe {
		return name + ", or nil"
	}
	return name
}

// referenceDoc adds how the field appears in JSON, if it differs there.
func (f *Field) referenceDoc() string {
	inJSON := ""
	switch {
	case strings.HasPrefix(f.As, "("):
		inJSON = "JSON has it only with " + strings.Trim(f.As, "()")
	case f.As != "" && !strings.Contains(f.Doc, f.As):
		inJSON = "in JSON, " + f.As
	}
	return strings.Trim(f.Doc+"; "+inJSON, "; ")
}
