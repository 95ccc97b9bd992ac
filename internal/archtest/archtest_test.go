package archtest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestLayout holds this module against the table.
func TestLayout(t *testing.T) {
	tree, err := readTree(absolute(t, "../.."))
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range product.check(tree) {
		t.Error(line)
	}
	for _, p := range tree.packages {
		for _, f := range p.files {
			for _, line := range adviceIn(tree, f) {
				t.Error(line + ": only the runbook says what to do next, or to start or stop a broker")
			}
			for _, line := range referencesIn(tree, p, f) {
				t.Error(line + ": an installed kafsck lacks this; give the fact in place")
			}
			for _, line := range append(storedEpochsIn(tree, p, f), offsetLinesIn(tree, p, f)...) {
				t.Error(line)
			}
			for _, line := range slices.Concat(decisionsIn(tree, p, f), writesToFactsIn(tree, p, f)) {
				t.Error(line)
			}
			for _, err := range invalidRegexpsIn(tree, p, f) {
				t.Error(err)
			}
		}
	}
}

// TestViolationsAreFound runs the same check over a small module in which
// every rule is broken. Its want.txt names each violation once.
func TestViolationsAreFound(t *testing.T) {
	tree, err := readTree(absolute(t, "testdata/broken"))
	if err != nil {
		t.Fatal(err)
	}
	broken := rules{
		Folders:     []string{".", "top", "neighbour", "middle", "bottom", "writer", "support", "onlytests"},
		Restricted:  map[string]restriction{"bottom": {[]string{"middle"}, "go through middle"}},
		Writers:     []string{"writer"},
		TestSupport: []string{"support"},
		Forbidden:   map[string]string{"testing": "put it in a test file", "unsafe": "do without"},
		Libraries:   map[string][]string{"example.org/allowed": {"top"}},
	}
	want, err := os.ReadFile("testdata/broken/want.txt")
	if err != nil {
		t.Fatal(err)
	}
	got := strings.Join(broken.check(tree), "\n") + "\n"
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("violations (-want +got):\n%s", diff)
	}
}

func TestImportsOfTheProduct(t *testing.T) {
	for _, c := range []struct {
		name, imported string
		allowed        bool
	}{
		{"repair", "incident/model", true},
		{"incident/model", "repair", false},
		{"incident/model", "incident/check", true},
		{".", "cmd/kafsck-restore/cluster", false},
		{"internal/words", "batch", false},
		{"repair/apply", "repair/plan", true},
		{"repair/apply", "broker", true},
		{"repair/apply", "repair", false},
		{"repair/apply", "repair/epochfile", false},
		{"cli/console", "internal/outfile", true},
		{"verdict", "internal/outfile", false},
		{"cli", "internal/fixture", false},
		{"incident/scenario", "internal/fixture", true},
	} {
		if reason := product.whyNot(c.name, c.imported); (reason == "") != c.allowed {
			t.Errorf("%s imports %s: the reason against it is %q, but allowed should be %v", c.name, c.imported, reason, c.allowed)
		}
	}
}

func absolute(t *testing.T, path string) string {
	t.Helper()
	abs, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	return abs
}
