package query_test

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/records/query"
)

var update = flag.Bool("update", false, "write docs/reference/where.md")

// generatedMark separates the language, which is written by hand, from the names.
const generatedMark = "<!-- make docs generates the rest of this page. -->\n"

// TestReference compares the names in docs/reference/where.md with the code, and compiles its examples.
func TestReference(t *testing.T) {
	path := filepath.Join(fixture.Root(t), "docs", "reference", "where.md")
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	language, names, _ := strings.Cut(string(page), generatedMark)
	if want := "\n" + query.Reference(); *update {
		if err := os.WriteFile(path, []byte(language+generatedMark+want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if names != want {
		t.Error("docs/reference/where.md is not what the code says; make docs writes it")
	}
	expressions, _, _ := strings.Cut(language, "\n## ") // The later tables have no expressions.
	examples := regexp.MustCompile("(?m)^\\| `([^`]+)` \\| ").FindAllStringSubmatch(expressions, -1)
	for _, m := range examples {
		if _, err := query.Compile(m[1], query.DumpKinds); err != nil {
			t.Errorf("%s: %v", m[1], err)
		}
	}
	if len(examples) < 15 {
		t.Errorf("only %d examples were found", len(examples))
	}
}
