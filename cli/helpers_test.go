package cli

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/klauspost/compress/zstd"

	"kafsck/cli/request"
	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

// This file has the functions that tests of any subject may use. kafsck runs the program in this process, and shellIn runs
// it through a shell.

// leftToTheFullRun reports whether a recording is only for the exhaustive run.
func leftToTheFullRun(recording string) bool {
	return !fixture.Exhaustive() && !slices.Contains(sampleRecordings, recording)
}

// exhaustiveInParallel is for the tests that run the program many times.
func exhaustiveInParallel(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "some seconds")
	t.Parallel()
}

// sampled is every nth of a list: for the race detector, which sees the same goroutines in all.
func sampled[T any](list []T, nth int) []T {
	var out []T
	for i := 0; i < len(list); i += nth {
		out = append(out, list[i])
	}
	return out
}

// kafsck runs the program in this process.
func kafsck(args ...string) (code int, stdout, stderr string) {
	return kafsckReading("", args...)
}

// kafsckReading is kafsck with a text on its standard input.
func kafsckReading(stdin string, args ...string) (code int, stdout, stderr string) {
	var out, errs bytes.Buffer
	code = Main(args, strings.NewReader(stdin), &out, &errs)
	return code, out.String(), errs.String()
}

// plainCommand matches a line that needs no shell.
var plainCommand = regexp.MustCompile(`^kafsck [-\w@%+=:,./ ]*$`)

// shellIn runs a command line in a directory, with kafsck on the PATH.
func shellIn(t *testing.T, dir, line string) (code int, stdout, stderr string) {
	t.Helper()
	env := append(os.Environ(), "PATH="+SearchPath(t))
	if UsesResidents() && plainCommand.MatchString(line) {
		out, err := RunResident(sure(filepath.Abs(dir)), env, strings.Fields(line)[1:])
		if err != nil {
			t.Fatal(err)
		}
		return out.Code, out.Stdout, out.Stderr
	}
	var out, errs strings.Builder
	cmd := exec.Command("sh", "-c", line)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, env, &out, &errs
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), out.String(), errs.String()
}

// prose runs kafsck and returns its exit code and its text without line breaks.
func prose(args ...string) (int, string) {
	code, out, errs := kafsck(args...)
	return code, strings.Join(strings.Fields(out+errs), " ")
}

// runWith runs kafsck and fails unless the exit code is one of those given.
func runWith(t *testing.T, codes []int, args ...string) string {
	t.Helper()
	code, out, errs := kafsck(args...)
	if !slices.Contains(codes, code) {
		t.Fatalf("kafsck %s: exit code %d, want one of %v\n%s%s", strings.Join(args, " "), code, codes, errs, out)
	}
	return out
}

func requireExit(t *testing.T, want int, command string) string {
	t.Helper()
	return runWith(t, []int{want}, strings.Fields(command)...)
}

// expectProse runs a command on dir. Its text must match every pattern, except those that begin
// with "!", which it must not match.
func expectProse(t *testing.T, command, dir string, code int, patterns ...string) {
	t.Helper()
	got, text := prose(append(strings.Fields(command), dir)...)
	var wrong []string
	for _, p := range patterns {
		if bare, negated := strings.CutPrefix(p, "!"); regexp.MustCompile(bare).MatchString(text) == negated {
			wrong = append(wrong, p)
		}
	}
	if got != code || wrong != nil {
		t.Errorf("kafsck %s: exit code %d, want %d; failed patterns %q\n%s", command, got, code, wrong, text)
	}
}

// requirePhrases runs a command line, and fails unless its output has some phrases and lacks those that begin with an
// exclamation mark.
func requirePhrases(t *testing.T, dir, line string, phrases ...string) {
	t.Helper()
	_, out, errs := shellIn(t, dir, line)
	text := strings.Join(strings.Fields(out+errs), " ")
	for _, phrase := range phrases {
		if bare, isAbsent := strings.CutPrefix(phrase, "!"); strings.Contains(text, bare) == isAbsent {
			t.Errorf("the output of %s does not fit %q:\n%.4000s%s", line, phrase, out, errs)
		}
	}
}

// inFolder keeps some inputs in the folder of a new incident, and returns that folder.
func inFolder(t *testing.T, args ...string) string {
	t.Helper()
	folder := filepath.Join(t.TempDir(), "incident-1")
	if code, _, errs := kafsck(append([]string{"--keep", folder}, args...)...); code > exit.Findings|exit.Incomplete {
		t.Fatalf("--keep %v: exit code %d, want at most 3: %s", args, code, errs)
	}
	return folder
}

// answers runs the program and returns its lines.
func answers(t *testing.T, args ...string) []map[string]any {
	t.Helper()
	code, out, errs := kafsck(args...)
	if code > 1 || errs != "" {
		t.Errorf("%q: exit code %d, want 0 or 1 and no error: %s", args, code, errs)
	}
	return lines(t, out)
}

// lines decodes JSON Lines.
func lines(t *testing.T, text string) []map[string]any {
	t.Helper()
	var out []map[string]any
	for line := range strings.Lines(text) {
		d := json.NewDecoder(strings.NewReader(line))
		d.UseNumber()
		var v map[string]any
		if err := d.Decode(&v); err != nil {
			t.Fatalf("got the line %s, want JSON: %v", line, err)
		}
		out = append(out, v)
	}
	return out
}

// ofType returns the JSON lines of some types.
func ofType(t *testing.T, out string, types ...string) []map[string]any {
	return slices.DeleteFunc(lines(t, out), func(l map[string]any) bool { return !slices.Contains(types, l["type"].(string)) })
}

// typedLines decodes the JSON lines of one type.
func typedLines[T any](t *testing.T, text, kind string) (list []T) {
	t.Helper()
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, `{"type":"`+kind+`"`) {
			list = append(list, *new(T))
			if err := json.Unmarshal([]byte(line), &list[len(list)-1]); err != nil {
				t.Fatal(err)
			}
		}
	}
	return list
}

type printedStep struct {
	Kind, Command, Text string
	Brokers             []int
	OnBroker, Continues bool
	Instead             []struct{ Command string }
}

func printedSteps(t *testing.T, output string) []printedStep {
	t.Helper()
	return typedLines[printedStep](t, output, "step")
}

func list(v any) []any {
	l, _ := v.([]any)
	return l
}

// sure ends the test binary if preparing an input fails.
func sure[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func glob(t *testing.T, parts ...string) []string {
	t.Helper()
	list, err := filepath.Glob(filepath.Join(parts...))
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func contentOf(name string) string { return string(sure(os.ReadFile(name))) }

func fileText(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func decodeFile(t *testing.T, path string, into any) {
	t.Helper()
	if err := json.Unmarshal([]byte(fileText(t, path)), into); err != nil {
		t.Fatalf("cannot decode %s: %v", path, err)
	}
}

func put(name, content string) string {
	sure(0, os.MkdirAll(filepath.Dir(name), 0o755))
	return sure(name, os.WriteFile(name, []byte(content), 0o644))
}

func write(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

// rewrite replaces the content of a file.
func rewrite(t *testing.T, name string, change func([]byte) []byte) {
	t.Helper()
	data, err := os.ReadFile(name)
	if err == nil {
		err = errors.Join(os.Remove(name), os.WriteFile(name, change(data), 0o644))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// take removes a file and returns its content.
func take(name string) string { return sure(contentOf(name), os.Remove(name)) }

func rename(t *testing.T, from, to string) {
	t.Helper()
	if err := os.Rename(from, to); err != nil {
		t.Fatal(err)
	}
}

func filesBelow(dir string) (names []string) {
	sure(0, fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			names = append(names, name)
		}
		return err
	}))
	return names
}

// namesBelow lists everything below dir, with slashes.
func namesBelow(t *testing.T, dir string) []string {
	t.Helper()
	var names []string
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if rel, _ := filepath.Rel(dir, path); err == nil && rel != "." {
			names = append(names, filepath.ToSlash(rel))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// linkTree copies a tree by hard links; remove a file before changing it.
func linkTree(from, to string) string {
	for _, name := range filesBelow(from) {
		sure(0, os.MkdirAll(filepath.Dir(filepath.Join(to, name)), 0o755))
		sure(0, os.Link(filepath.Join(from, name), filepath.Join(to, name)))
	}
	return to
}

// copyOf returns a copy of a folder, with the times and holes of its files.
func copyOf(t *testing.T, dir string) string {
	t.Helper()
	to := filepath.Join(t.TempDir(), filepath.Base(dir))
	if out, err := exec.Command("cp", "-a", dir, to).CombinedOutput(); err != nil {
		t.Fatalf("cannot copy %s: %v\n%s", dir, err, out)
	}
	return to
}

// contentsOf returns a hash of each file below a folder, except for those of backups. Indexes count up to their
// preallocated part.
func contentsOf(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	head := make([]byte, 1<<20)
	err := filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || strings.Contains(name[len(dir):], ".kafsck-") {
			return err
		}
		f := sure(os.Open(name))
		defer f.Close()
		n, _ := f.Read(head)
		files[name[len(dir):]] = fmt.Sprintf("%d %x", sure(f.Stat()).Size(), sha256.Sum256(head[:n]))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func requireContent(t *testing.T, file, want string) {
	t.Helper()
	if got := contentOf(file); got != want {
		t.Fatalf("%s has %q, want %q", file, got, want)
	}
}

func requireSameContents(t *testing.T, what string, got, want map[string]string) {
	t.Helper()
	for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Keys(got)), slices.Collect(maps.Keys(want)))))) {
		if got[name] != want[name] {
			t.Errorf("%s: %s is %.30q, want %.30q", what, name, got[name], want[name])
		}
	}
}

// pipeWith returns the name of a pipe that has some content, as a shell's <(…) does.
func pipeWith(t *testing.T, content string) string {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no /dev/fd")
	}
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	go func() {
		defer w.Close()
		w.WriteString(content)
	}()
	return fmt.Sprint("/dev/fd/", r.Fd())
}

func gzipped(s string) string {
	var b strings.Builder
	z := sure(gzip.NewWriterLevel(&b, gzip.BestSpeed))
	sure(io.WriteString(z, s))
	sure(0, z.Close())
	return b.String()
}

func inUTF16(s string, order binary.ByteOrder) string {
	return string(sure(binary.Append(nil, order, utf16.Encode([]rune(strings.ReplaceAll(s, "\n", "\r\n"))))))
}

// pack archives the contents of dir, in the format that name ends in.
func pack(dir, name string) string {
	f := sure(os.Create(put(name, "")))
	defer f.Close()
	var w io.WriteCloser = f
	switch filepath.Ext(name) {
	case ".zip":
		z := zip.NewWriter(f)
		return sure(name, errors.Join(z.AddFS(os.DirFS(dir)), z.Close()))
	case ".tgz":
		w = sure(gzip.NewWriterLevel(f, gzip.BestSpeed))
	case ".zst":
		w = sure(zstd.NewWriter(f))
	}
	tw := tar.NewWriter(w)
	return sure(name, errors.Join(tw.AddFS(os.DirFS(dir)), tw.Close(), w.Close()))
}

// plainRequest returns the request of a verb without any flag.
func plainRequest(verb string, paths ...string) *request.Request {
	return sure(parseRequest(verb, nil)).On(paths...)
}
