package historytest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/cli"
	"kafsck/internal/fixture"
)

const mendedArchive = "internal/historytest/testdata/mended.tar.zst"

// Each of these histories once broke a law. conformance/histories/pack.sh writes the archive from their scripts.
func TestMendedHistories(t *testing.T) {
	t.Setenv("KAFSCK_QUICK_PROBE_BYTES", "1")
	recorded := fixture.UnpackFile(t, mendedArchive, "")
	scripts, err := os.ReadDir(filepath.Join(fixture.Root(t), "conformance/histories/testdata/mended"))
	if err != nil {
		t.Fatal(err)
	}
	known, err := os.ReadFile(filepath.Join(fixture.Root(t), "conformance/histories/known.txt"))
	if err != nil {
		t.Fatal(err)
	}
	for _, script := range scripts {
		name := strings.TrimSuffix(script.Name(), ".txt")
		t.Run(name, func(t *testing.T) {
			h := load(t, filepath.Join(recorded, name))
			shapes, withoutBroker := h.Shapes()
			for _, shape := range slices.Concat([]Shape{Complete}, shapes, withoutBroker) {
				result, err := h.Check(shape)
				if err == nil && shape == Complete {
					err = h.CheckSentences(&result)
				}
				result.Violations = slices.DeleteFunc(result.Violations, func(v Violation) bool {
					return strings.Contains(string(known), fmt.Sprintf("\n%s %s %s\n", name, shape, v.Kind))
				})
				if err != nil || len(result.Violations) > 0 {
					t.Errorf("%s: want no broken law, got %v, error %v, after:\n%s", shape, result.Violations, err, strings.Join(h.Story, "\n"))
				}
			}
		})
	}
}

// Only the closed loop, which needs Java, shows the blocked consumer.
func TestUndoneDeletionOfATieredLogIsNamed(t *testing.T) {
	disks := filepath.Join(fixture.UnpackFile(t, mendedArchive, "tiered-deletion-undone"), "disks")
	findings, err := Lines[finding](Capture(cli.Main, []string{"--json", disks}), "finding")
	namesRecords := func(f finding) bool { return f.Code == "deletion-undone" && f.From == 0 && f.To == 2 }
	if err != nil || !slices.ContainsFunc(findings, namesRecords) {
		t.Errorf("want a warning for the offsets 0 and 1, got %v, error %v", findings, err)
	}
}

func load(t *testing.T, dir string) *History {
	h := &History{Disks: filepath.Join(dir, "disks"), Scratch: dir}
	h.Kafsck = func(args ...string) (Output, error) { return Capture(cli.Main, args), nil }
	truth, err := os.ReadFile(filepath.Join(dir, "truth.json"))
	if err == nil {
		err = json.Unmarshal(truth, &h.Truth)
	}
	if err != nil {
		t.Fatalf("want the history in the archive; run pack.sh: %v", err)
	}
	return h
}
