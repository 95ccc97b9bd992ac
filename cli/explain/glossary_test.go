package explain

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestManualHasTheGlossary(t *testing.T) {
	page, err := os.ReadFile("../../docs/verdict.md")
	if err != nil {
		t.Fatal(err)
	}
	want := "| Term | Meaning |\n|---|---|\n"
	for _, e := range glossary.entries {
		want += fmt.Sprintf("| %s | %s |\n", e.code, e.meaning)
	}
	if !strings.HasSuffix(strings.ReplaceAll(string(page), "`", ""), want) {
		t.Errorf("the page must end with:\n%s", want)
	}
}

func TestEverydayWordsAreFound(t *testing.T) {
	for _, word := range []string{"bundle", "Patch", "receipt", "evidence", "pipeline", "leader epoch", "CLOSED", "NOT CLOSED", "DIVERGED", "OK?"} {
		if len(Lookup(word)) == 0 {
			t.Errorf("%s is not found", word)
		}
	}
}
