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
			for _, line := range referencesIn(tree, f) {
				t.Error(line + ": an installed kafsck lacks this; give the fact in place")
			}
			for _, line := range storedEpochsIn(tree, p, f) {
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
		Folders: []folder{
			{".", []string{"top"}},
			{"top", []string{"middle", "bottom", "missing"}},
			{"neighbour", nil},
			{"middle", []string{"bottom"}},
			{"bottom", nil}, {"writer", nil}, {"support", nil}, {"onlytests", nil}, {"missing", nil},
		},
		Remedies:    map[string]string{"support": "it is for tests only"},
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

// TestTableIsHeldDown proves that a wrong table is noticed too.
func TestTableIsHeldDown(t *testing.T) {
	wrong := rules{Folders: []folder{{"a", []string{"b", "gone"}}, {"b", []string{"a", "b"}}}}
	want := []string{
		"table: a → gone: gone has no rule of its own",
		"table: b → a does not point down",
		"table: b → b does not point down",
	}
	if got := wrong.checkTable(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDeepestFolderDecides(t *testing.T) {
	r := rules{Folders: []folder{{"repair/apply", nil}, {"repair", nil}}}
	for name, want := range map[string]string{"repair": "repair", "repair/plan": "repair", "repair/apply/internal/x": "repair/apply", "repairs": ""} {
		if got, _ := r.folderOf(name); got.Path != want {
			t.Errorf("%s is covered by %q, want %q", name, got.Path, want)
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
