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

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

var (
	// example matches what is run of a page, in order: a recording to unpack, a command that only prepares the
	// next block, a console block, or a command in the text that names an example's folder. CONTRIBUTING.md explains them.
	example = regexp.MustCompile("(?m)^<!-- recording: (\\S+) (\\S+) -->$|^<!-- prepare: (.*) -->$|^```console\n((?s:.*?))^```$|" +
		"`(kafsck (?:[^`]* )?(?:incident|my-cluster|bundles|disks|out/salvaged)(?:/\\S*)?)`")

	shownCommand = regexp.MustCompile("(?m)(?:`|^ *(?:\\$ )?)kafsck ([^`\n|;]*)")
	longFlag     = regexp.MustCompile(` --([a-z][a-z-]*)`)
	codeBlock    = regexp.MustCompile("(?ms)^ *```(\\w*)\n(.*?)^ *```$")
	// localCommand matches kafsck where a shell runs it on this machine, and not through ssh or in a container.
	localCommand = regexp.MustCompile(`(?m)(?:^|[;&|(]|\bdo) *(?:\$ |sudo )?kafsck (\S*).*`)
	// backupPath matches the backup of a repair, whose folder and id differ in every run.
	backupPath = regexp.MustCompile(`/\S*/(\S+\.kafsck-)[0-9a-f]{16}`)
)

// sourceFiles lists the repository's files with these extensions, without build output and generator input.
func sourceFiles(t *testing.T, extensions ...string) (files []string) {
	t.Helper()
	err := fs.WalkDir(os.DirFS(".."), ".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case d.IsDir() && slices.Contains([]string{".git", ".build", "conformance/target", "tools"}, path):
			return fs.SkipDir
		case d.Type().IsRegular() && slices.Contains(extensions, filepath.Ext(path)):
			files = append(files, "../"+path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestDocsExamples(t *testing.T) {
	if testing.Short() {
		t.Skip("the scripts run these commands under the race detector")
	}
	for _, page := range sourceFiles(t, ".md") {
		text := fileText(t, page)
		if !isManualPage(page) || !example.MatchString(text) {
			continue
		}
		t.Run(filepath.Base(page), func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			comparePage(t, page, example.ReplaceAllStringFunc(text, func(match string) string {
				switch m := example.FindStringSubmatch(match); {
				case m[1] != "":
					unpackAs(t, m[1], filepath.Join(dir, m[2]))
				case lacksJQ(m[4]):
					t.Run("jq", func(t *testing.T) { t.Skip("this example needs jq, which .ci/run installs") })
				case m[4] != "":
					return "```console\n" + replayConsole(t, dir, m[4]) + "```"
				default:
					runShown(t, dir, m[3]+m[5], exit.Findings)
				}
				return match
			}))
		})
	}
}

// lacksJQ reports whether a block needs jq on a machine without it. The README promises tests that need only Go.
func lacksJQ(block string) bool {
	if !strings.Contains(block, "| jq ") {
		return false
	}
	_, err := exec.LookPath("jq")
	return err != nil
}

// unpackAs unpacks one folder of a recording to path.
func unpackAs(t *testing.T, folder, path string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(fixture.Unpack(t, folder), path); err != nil {
		t.Fatal(err)
	}
}

// Only the browser, which needs a terminal, and recover, which needs hosts, may stand in a block that is not run.
func TestManualHidesNoCommand(t *testing.T) {
	for _, page := range sourceFiles(t, ".md") {
		if !isManualPage(page) {
			continue
		}
		for _, block := range codeBlock.FindAllStringSubmatch(fileText(t, page), -1) {
			if strings.HasPrefix(block[0], "```console") {
				continue
			}
			for _, m := range localCommand.FindAllStringSubmatch(block[2], -1) {
				if m[1] != "tui" && m[1] != "recover" && !strings.Contains(m[0], "--bootstrap-server") {
					t.Errorf("%s: %q needs no cluster; put it in a console block, so that it is tested", page, m[0])
				}
			}
		}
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
		worst := exit.Findings
		if shown != "" {
			worst = exit.Refused // the page shows the reason
		} else if strings.Contains(command, " > ") {
			worst |= exit.Incomplete // a later command reads the result
		}
		printed := backupPath.ReplaceAllString(runShown(t, dir, command, worst), "…/${1}ID")
		out := slices.Collect(strings.Lines(printed))
		if n := strings.Count(shown, "\n"); shown == "" {
			out = nil
		} else if strings.HasSuffix(shown, "\n…") && n < len(out) {
			out = append(out[:n], "…\n")
		}
		b.WriteString("$ " + command + "\n" + strings.Join(out, ""))
	}
	return b.String()
}

// runShown runs a command in a shell. If it is kafsck, it may end with an exit code up to worst.
func runShown(t *testing.T, dir, command string, worst int) string {
	t.Helper()
	if !strings.HasPrefix(command, "kafsck ") {
		worst = 0
	}
	code, out, errs := shellIn(t, dir, "export COLUMNS= LC_ALL=C.UTF-8; exec 2>&1; "+command)
	if code < 0 || code > worst {
		t.Errorf("%s: exit code %d, want at most %d\n%s%s", command, code, worst, out, errs)
	}
	return out
}

// Commands that need a terminal or the reader's own files are not run, but their flags must exist.
func TestManualFlagsExist(t *testing.T) {
	root := commandTree()
	for _, page := range sourceFiles(t, ".md") {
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
