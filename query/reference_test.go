package query

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/testing/fixture"
)

var update = flag.Bool("update", false, "write docs/reference/where.md")

const referenceHead = `# Names in ` + "`--where`" + `

These are all names that [a filter](../where.md) can use, by kind of line. This file is made from package query (` + "`make docs`" + `).

`

// TestReference compares docs/reference/where.md with the code. In docs/where.md it compiles every
// example, and looks up every name of the tables for records and batches.
func TestReference(t *testing.T) {
	docs := filepath.Join(fixture.Root(t), "docs")
	path, want := filepath.Join(docs, "reference", "where.md"), referenceHead+Reference()
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("docs/reference/where.md is not what the code says; go test ./query -update writes it (%v)", err)
	}
	b, err := os.ReadFile(filepath.Join(docs, "where.md"))
	if err != nil {
		t.Fatal(err)
	}
	before, tables, _ := strings.Cut(string(b), "\n## Fields of a record\n")
	records, tables, _ := strings.Cut(tables, "\n## Fields of a batch\n")
	batches, _, _ := strings.Cut(tables, "\n## ")
	for kind, table := range map[*Kind]string{Record: records, Batch: batches} {
		rows := regexp.MustCompile("(?m)^\\| `(.*?)` \\|").FindAllStringSubmatch(table, -1)
		if len(rows) == 0 {
			t.Errorf("no table for %s", kind.Name)
		}
		for _, row := range rows {
			for name := range strings.SplitSeq(row[1], "`, `") {
				if !slices.Contains(kind.Names(), name) {
					t.Errorf("a %s has no %s", kind.Name, name)
				}
			}
		}
	}
	n := 0
	for _, m := range regexp.MustCompile("(?m)^(?:.*--where '([^']*)'.*|\\| `([^`]+)` \\| .*)$").FindAllStringSubmatch(before, -1) {
		text := strings.ReplaceAll(m[1]+m[2], `\|`, `|`)
		if _, err := Compile(text, DumpKinds); err != nil {
			t.Errorf("%s: %v", text, err)
		}
		n++
	}
	if n < 15 {
		t.Errorf("only %d examples were found", n)
	}
}
