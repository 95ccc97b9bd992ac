package cli

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"kafsck/internal/base/exit"
	"kafsck/internal/testing/fixture"
)

var (
	// example matches what is run of a page, in order: a recording to unpack, a console block,
	// or a table cell with a command on the demo incident. CONTRIBUTING.md explains them.
	example = regexp.MustCompile("(?m)^<!-- recording: (\\S+) (\\S+) -->$|^```console\n((?s:.*?))^```$|\\| `(kafsck [^`]*incident[^`]*)` \\|")

	shownCommand = regexp.MustCompile("(?m)(?:`|^ *(?:\\$ )?)kafsck ([^`\n|;]*)")
	longFlag     = regexp.MustCompile(` --([a-z][a-z-]*)`)
	codeBlock    = regexp.MustCompile("(?ms)^```.*?^```$")
	pageLink     = regexp.MustCompile(`\]\(([^) ]+)\)`)
	pageHeading  = regexp.MustCompile(`(?m)^#+ (.*)`)
	notInAnchor  = regexp.MustCompile(`[^\pL\pN _-]`)
)

// markdownPages lists the repository's pages, without build output and generator input.
func markdownPages(t *testing.T) (pages []string) {
	t.Helper()
	err := fs.WalkDir(os.DirFS(".."), ".", func(path string, _ fs.DirEntry, err error) error {
		if slices.Contains([]string{".build", "conformance/target", "tools"}, path) {
			return fs.SkipDir
		}
		if filepath.Ext(path) == ".md" {
			pages = append(pages, "../"+path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

func TestDocsExamples(t *testing.T) {
	if testing.Short() {
		t.Skip("the scripts run these commands under the race detector")
	}
	for _, page := range markdownPages(t) {
		text := fileText(t, page)
		if !example.MatchString(text) {
			if page == "../README.md" || strings.Contains(page, "/guides/") {
				t.Errorf("%s has no example to run", page)
			}
			continue
		}
		t.Run(filepath.Base(page), func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			comparePage(t, page, example.ReplaceAllStringFunc(text, func(match string) string {
				switch m := example.FindStringSubmatch(match); {
				case m[1] != "":
					archive, part, _ := strings.Cut(m[1], "/")
					if err := os.CopyFS(filepath.Join(dir, m[2]), os.DirFS(filepath.Join(fixture.Unpack(t, archive), part))); err != nil {
						t.Fatal(err)
					}
				case m[3] != "":
					return "```console\n" + replayConsole(t, dir, m[3]) + "```"
				default:
					runShown(t, dir, m[4])
				}
				return match
			}))
		})
	}
}

// replayConsole returns a console block with today's output. Output that the page leaves
// out stays out, and output that it cuts with "…" is cut after as many lines.
func replayConsole(t *testing.T, dir, block string) string {
	t.Helper()
	if !strings.HasPrefix(block, "$ ") {
		t.Fatalf("a console block must begin with a command:\n%s", block)
	}
	var b strings.Builder
	for step := range strings.SplitSeq(strings.TrimSpace(block[2:]), "\n$ ") {
		command, shown, _ := strings.Cut(step, "\n")
		out := slices.Collect(strings.Lines(runShown(t, dir, command)))
		if n := strings.Count(shown, "\n"); shown == "" {
			out = nil
		} else if strings.HasSuffix(shown, "\n…") && n < len(out) {
			out = append(out[:n], "…\n")
		}
		b.WriteString("$ " + command + "\n" + strings.Join(out, ""))
	}
	return b.String()
}

// runShown runs a command in a shell.
func runShown(t *testing.T, dir, command string) string {
	t.Helper()
	cmd := exec.Command("sh", "-c", command)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "COLUMNS=", "PATH="+SearchPath(t))
	out, err := cmd.CombinedOutput()
	if findings := strings.HasPrefix(command, "kafsck ") && cmd.ProcessState.ExitCode() == exit.Findings; err != nil && !findings {
		t.Errorf("%s: %v\n%s", command, err, out)
	}
	return string(out)
}

// Commands that need a terminal or the reader's own files are not run, but their flags must exist.
func TestManualFlagsExist(t *testing.T) {
	root := commandTree()
	for _, page := range markdownPages(t) {
		for _, m := range shownCommand.FindAllStringSubmatch(fileText(t, page), -1) {
			cmd, _, _ := root.Find(strings.Fields(m[1]))
			for _, f := range longFlag.FindAllStringSubmatch(" "+m[1], -1) {
				if cmd.Flag(f[1]) == nil {
					t.Errorf("%s: kafsck %s: no flag --%s", page, m[1], f[1])
				}
			}
		}
	}
}

func TestManualLinks(t *testing.T) {
	anchors := map[string]bool{}
	prose := map[string]string{}
	for _, page := range markdownPages(t) {
		prose[page] = codeBlock.ReplaceAllString(fileText(t, page), "")
		for _, m := range pageHeading.FindAllStringSubmatch(prose[page], -1) {
			anchors[page+"#"+strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")] = true
		}
	}
	for page, text := range prose {
		for _, m := range pageLink.FindAllStringSubmatch(text, -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			file, anchor, _ := strings.Cut(m[1], "#")
			target := page
			if file != "" {
				target = filepath.ToSlash(filepath.Join(filepath.Dir(page), file))
			}
			if _, err := os.Stat(target); err != nil || anchor != "" && !anchors[target+"#"+anchor] {
				t.Errorf("%s: broken link %s", page, m[1])
			}
		}
	}
}

func TestReadmeIsShort(t *testing.T) {
	if n := utf8.RuneCountInString(fileText(t, "../README.md")); n >= 8000 {
		t.Errorf("README.md has %d characters; keep it under 8,000 and move details to docs/", n)
	}
}
