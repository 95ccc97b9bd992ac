package endtoend

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/cli"
)

type result struct {
	out, err string
	code     int
}

func kafsck(t testing.TB, args ...string) result {
	t.Helper()
	var out, err bytes.Buffer
	code := cli.Main(args, nil, &out, &err)
	if code == 70 {
		t.Fatalf("kafsck %v: %s", args, &err)
	}
	return result{out.String(), err.String(), code}
}

// want checks the exit code, and that the output has some texts, however it is wrapped.
func (r result) want(t testing.TB, code int, texts ...string) result {
	t.Helper()
	all := strings.Join(strings.Fields(r.out+r.err), " ")
	if r.code != code || slices.ContainsFunc(texts, func(s string) bool { return !strings.Contains(all, s) }) {
		t.Fatalf("want exit code %d and %q, got %d:\n%.4000s%s", code, texts, r.code, r.out, r.err)
	}
	return r
}

type line struct {
	Type, Partition, Collect string
	text                     string
}

var backupPath = regexp.MustCompile(`"source":"[^"]*/([^"/]*\.kafsck-[0-9a-f]{16})"`)

// withSamePaths makes the paths of bundles and directories equal. The backup of a repair lies beside a directory, and in its bundle.
func withSamePaths(text string) string {
	return strings.ReplaceAll(backupPath.ReplaceAllString(text, `"source":"$1"`), ".kafsck", "")
}

// lines returns the JSON lines of some types, with the paths that directories would have.
func (r result) lines(types ...string) (out []line) {
	for text := range strings.Lines(r.out) {
		l := line{text: withSamePaths(text)}
		if json.Unmarshal([]byte(text), &l); slices.Contains(types, l.Type) {
			out = append(out, l)
		}
	}
	return out
}

func sameLines(t testing.TB, what string, got, want []line) {
	t.Helper()
	for i := range max(len(got), len(want)) {
		if g, w := append(got, line{})[i].text, append(want, line{})[i].text; g != w {
			at := 0
			for at < min(len(g), len(w)) && g[at] == w[at] {
				at++
			}
			at = max(at-80, 0)
			t.Errorf("%s, line %d of %d:\n got %.240s\nwant %.240s", what, i+1, len(want), g[at:], w[at:])
			return
		}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func write(t testing.TB, name string, data []byte) string {
	t.Helper()
	os.MkdirAll(filepath.Dir(name), 0o755)
	if err := os.WriteFile(name, data, 0o644); err != nil {
		t.Fatal(err)
	}
	return name
}

// collectAll makes a bundle of each broker in a folder, and returns the folder of the bundles.
func collectAll(t testing.TB, stage string, flags ...string) string {
	out := t.TempDir()
	collectInto(t, stage, out, "", flags...)
	return out
}

func collectInto(t testing.TB, stage, out, suffix string, flags ...string) {
	t.Helper()
	for _, e := range must(os.ReadDir(stage)) {
		if !e.IsDir() || e.Name() == "lost+found" || strings.Contains(e.Name(), ".kafsck-") { // a repair has set these aside
			continue
		}
		if r := kafsck(t, append([]string{"collect", filepath.Join(stage, e.Name()), "--out", "-"}, flags...)...); r.out != "" {
			write(t, filepath.Join(out, e.Name()+suffix+".kafsck"), []byte(r.out))
		} else {
			r.want(t, 2, "no log directory")
		}
	}
}

// secondRound fetches what a verdict lacks.
func secondRound(t testing.TB, stage, bundles string, verdict result) {
	t.Helper()
	collectInto(t, stage, bundles, ".detail", "--missing", write(t, filepath.Join(t.TempDir(), "verdict.jsonl"), []byte(verdict.out)))
}
