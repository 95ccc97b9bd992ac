package cli

import (
	"encoding/json"
	"fmt"
	"go/scanner"
	"go/token"
	"hash/crc32"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"kafsck/internal/fixture"
)

// TestWordingDecidesNothing builds a kafsck in which every message is a placeholder. Its findings, edits
// and exit codes must be those of the real one.
func TestWordingDecidesNothing(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "it compiles kafsck again")
	reworded := buildWithPlaceholders(t, "broker", "diff", "epoch", "incident", "verdict", "logdir", "repair", "replica")
	var dirs []string
	for _, name := range []string{"cases", "pairs"} {
		found, _ := filepath.Glob(filepath.Join(fixture.Unpack(t, name), "*", "*"))
		for _, f := range found {
			if dir := filepath.Dir(f); len(dirs) == 0 || dirs[len(dirs)-1] != dir {
				dirs = append(dirs, dir)
			}
		}
	}
	edits, changed := 0, 0
	for _, dir := range dirs {
		for _, verb := range [][]string{{}, {"check"}, {"predict", "start"}, {"repair", "plan", "--all"}} {
			args := append(verb, "--json", dir)
			code, stdout, _ := kafsck(args...)
			cmd := exec.Command(reworded, args...)
			other, _ := cmd.Output() // the exit code is compared
			want, got := decisions(t, code, stdout), decisions(t, cmd.ProcessState.ExitCode(), string(other))
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("kafsck %s depends on its wording:\n%s", strings.Join(args, " "), diff)
			}
			edits += strings.Count(stdout, `"edits"`)
			changed += strings.Count(string(other), "placeholder")
		}
	}
	if edits < 100 || changed < 1000 {
		t.Errorf("only %d actions were compared, and %d placeholders seen", edits, changed)
	}
}

// decisions keeps what a run decided, and leaves out how it says so.
func decisions(t *testing.T, code int, stdout string) []string {
	out := []string{fmt.Sprint("exit ", code)}
	var keep func(object map[string]any)
	keep = func(object map[string]any) {
		var kept []any
		for _, field := range []string{"type", "code", "severity", "count", "partition", "kind", "confirm", "edits", "outcome", "committed", "from", "to"} {
			kept = append(kept, object[field])
		}
		out = append(out, fmt.Sprint(kept))
		for _, field := range []string{"actions", "left"} {
			list, _ := object[field].([]any)
			for _, x := range list {
				if inner, ok := x.(map[string]any); ok {
					keep(inner)
				}
			}
		}
	}
	for _, l := range lines(t, stdout) {
		keep(l)
	}
	return out
}

var (
	twoWords   = regexp.MustCompile(`[a-z]{2}[:,;]? [a-z%(]`)
	formatVerb = regexp.MustCompile(`%[-+#0-9.*\[\]]*[a-zA-Z]`)
)

// buildWithPlaceholders compiles kafsck with the messages of some folders replaced, and returns the program.
func buildWithPlaceholders(t *testing.T, folders ...string) string {
	root, work := fixture.Root(t), t.TempDir()
	overlay := map[string]string{}
	for _, folder := range folders {
		err := filepath.WalkDir(filepath.Join(root, folder), func(path string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
				return err
			}
			source, err := os.ReadFile(path)
			overlay[path] = filepath.Join(work, fmt.Sprint(len(overlay), ".go"))
			write(t, overlay[path], withPlaceholders(source))
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	text, _ := json.Marshal(map[string]any{"Replace": overlay})
	write(t, filepath.Join(work, "overlay.json"), string(text))
	program := filepath.Join(work, "kafsck.exe")
	build := exec.Command("go", "build", "-overlay", filepath.Join(work, "overlay.json"), "-o", program, ".")
	build.Dir = root
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return program
}

// withPlaceholders replaces each string literal of several words, keeping its format verbs. Literals with a
// line break are the contents of Kafka's files. Those on a line that searches are left too, so that a search
// for Kafka's words still succeeds and one for kafsck's own fails.
func withPlaceholders(source []byte) string {
	var s scanner.Scanner
	file := token.NewFileSet().AddFile("", 1, len(source))
	s.Init(file, source, nil, 0)
	sourceLines := strings.Split(string(source), "\n")
	var out strings.Builder
	copied := 0
	for pos, tok, lit := s.Scan(); tok != token.EOF; pos, tok, lit = s.Scan() {
		if tok != token.STRING || lit[0] != '"' || !twoWords.MatchString(lit) || strings.Contains(lit, `\n`) {
			continue
		}
		if line := sourceLines[file.Line(pos)-1]; strings.Contains(line, "strings.HasPrefix(") || strings.Contains(line, "strings.Contains(") {
			continue
		}
		verbs := formatVerb.FindAllString(strings.ReplaceAll(lit, "%%", ""), -1)
		out.Write(source[copied:file.Offset(pos)])
		out.WriteString(strconv.Quote(fmt.Sprintf("placeholder%x %s", crc32.ChecksumIEEE([]byte(lit)), strings.Join(verbs, " "))))
		copied = file.Offset(pos) + len(lit)
	}
	return out.String() + string(source[copied:])
}
