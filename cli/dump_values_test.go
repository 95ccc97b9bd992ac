package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

func TestValuesAreThoseOfTheRecordsThatGrepPrints(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"unclean-election/stage-b", "compaction/stage1-clean", "cleaner-swap/stage-a", "transactions/stage1-killed", "below-hw-clean/stage-a"} {
		path := fixture.Unpack(t, name)
		want := map[string]int{}
		_, matches, _ := kafsck("grep", "--json", "", path)
		for line := range strings.Lines(matches) {
			var r struct {
				Type, Partition string
				Value           []byte
			}
			if err := json.Unmarshal([]byte(line), &r); err != nil {
				t.Fatal(err)
			}
			if r.Type == "record" && !strings.HasPrefix(r.Partition, "__") {
				for part := range strings.Lines(string(r.Value) + "\n") {
					want[part]++
				}
			}
		}
		_, values, _ := kafsck("dump", "--format", "value", path)
		for line := range strings.Lines(values) {
			want[line]--
		}
		for line, n := range want {
			if n != 0 {
				t.Fatalf("%s: grep has %q %d times more often than dump, want as often", name, line, n)
			}
		}
		if len(want) < 50 {
			t.Errorf("%s: only %d different values", name, len(want))
		}
	}
}

func TestValuesOfCopiesThatDiffer(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "unclean-election/stage-b")
	for args, want := range map[string]string{
		"--offsets 99 in": "base-100",
		"--offsets 99 in/*/unclean-demo-0/*.log in/broker-1": "base-100",
		"--offsets 99..100 in":                               "base-100\nonlyleader-1\nafter-1\n",
		"--first 2 in":                                       "base-1\nbase-2\n",
		"--last 1 in":                                        "after-20\nonlyleader-100\n",
	} {
		if got := d.expect("kafsck dump --format value "+args, 0); got != want {
			t.Errorf("%s: got %q, want %q", args, got, want)
		}
	}
}

// A copy that lags adds nothing to --last, and a wrong base offset repeats only the values of its own batch.
func TestValuesOfALaggingOrDamagedCopy(t *testing.T) {
	t.Parallel()
	root := fixture.Unpack(t, "busy/healthy-frozen")
	whole := filepath.Join(root, "broker-3", "orders-0")
	other := filepath.Join(root, "broker-1", "orders-0")
	files, _ := filepath.Glob(filepath.Join(other, "*.log"))
	_, all, _ := kafsck("dump", "--format", "value", whole)
	_, last, _ := kafsck("dump", "--format", "value", "--last", "3", whole)

	content := []byte(fileText(t, files[0]))
	content[1] = 1 // of the first base offset
	if err := os.WriteFile(files[0], content, 0o644); err != nil {
		t.Fatal(err)
	}
	_, got, _ := kafsck("dump", "--format", "value", whole, other)
	if more := strings.Count(got, "\n") - strings.Count(all, "\n"); more < 1 || more > 20 {
		t.Errorf("a wrong base offset adds %d values, want those of one batch", more)
	}

	for _, file := range files[1:] {
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Truncate(files[0], int64(len(content)/2)); err != nil {
		t.Fatal(err)
	}
	if _, got, _ := kafsck("dump", "--format", "value", "--last", "3", other, whole); got != last {
		t.Errorf("--last 3 beside a lagging copy: got %q, want %q", got, last)
	}
}
