package cli

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/cli/console"
	"kafsck/internal/fixture"
)

// kafsck recover leaves out the rest of the export's text.
func TestAnExportPassesOnThatAbortMarkersAreLost(t *testing.T) {
	t.Parallel()
	a := new(console.App).Nested(io.Discard, io.Discard)
	args := []string{"export", "--lost", "--out", filepath.Join(t.TempDir(), "lost.jsonl"), fixture.Unpack(t, "deleted-input/unclean-and-power")}
	if err := (nestedVerbs{}).Execute(t.Context(), a, args); err != nil {
		t.Fatal(err)
	}
	if text := strings.Join(a.Warnings, "\n"); !strings.Contains(text, "ABORT markers are lost") {
		t.Errorf("the warnings are %q", text)
	}
}
