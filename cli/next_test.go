package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/sweep"
)

var (
	// A command follows "$". Other lines begin with kafsck only where a sentence wraps.
	advisedCommand  = regexp.MustCompile(`(?m)^ +\$ kafsck (.*?)(?: +\(.*)?$`)
	placeholderWord = regexp.MustCompile(`^(FILE|ID|LOGS|COPIES|NEW-COPIES|METADATA|LOGDIR\.\.\.)$`)
	printedUndo     = regexp.MustCompile(`repair undo /\S+`)
	emptyAnswer     = regexp.MustCompile(`^(NOTHING|NO REPAIR|no replica)`)
	// An export for the consumer groups and a plan that only checks a start may be empty, and their steps say so.
	promisesNoResult = regexp.MustCompile(`what the loss means for the consumer groups|Let a plan check whether`)
)

// adviceFollower runs the commands that kafsck prints in its steps, and those that they print.
type adviceFollower struct {
	*testing.T
	seen map[string]bool
	// saved are the files that commands have written with ">", by the name in the advice.
	saved map[string]string
}

func (f adviceFollower) follow(from, text string) {
	_, advice, found := strings.Cut(text, "\n1. ")
	if !found {
		return
	}
	texts := advisedCommand.Split(advice, -1) // each precedes the command with the same index
	for step, m := range advisedCommand.FindAllStringSubmatch(advice, -1) {
		command := m[1]
		args := strings.Fields(strings.ReplaceAll(command, "'", ""))
		// A plan is applied by the steps of the command that writes it.
		if f.seen[command] || slices.ContainsFunc(args, placeholderWord.MatchString) || args[0] == "tui" || strings.HasPrefix(command, "repair apply plan.json") {
			continue
		}
		f.seen[command] = true
		if i := slices.IndexFunc(args, func(arg string) bool { return arg == "--out" || arg == "--patches" || arg == "--keep" }); i >= 0 && !filepath.IsAbs(args[i+1]) {
			slash := args[i+1][len(strings.TrimSuffix(args[i+1], "/")):] // it asks for a folder
			args[i+1] = filepath.Join(f.TempDir(), filepath.Base(args[i+1])) + slash
		}
		if i := slices.Index(args, "--known"); i >= 0 && f.saved[args[i+1]] != "" {
			args[i+1] = f.saved[args[i+1]]
		}
		redirect := ""
		if i := slices.Index(args, ">"); i >= 0 {
			args, redirect = args[:i], args[i+1]
		}
		code, out, errs := kafsck(args...)
		// The other advice is for the damaged files.
		if undo := printedUndo.FindString(out); undo != "" && (slices.Contains(args, "--yes") || slices.Contains(args, "--in-place")) {
			requireExit(f.T, 0, undo)
		}
		if redirect != "" {
			f.saved[redirect] = filepath.Join(f.TempDir(), redirect)
			if err := os.WriteFile(f.saved[redirect], []byte(out), 0o644); err != nil {
				f.Fatal(err)
			}
		}
		emptyPlan := strings.HasPrefix(command, "repair plan") && !strings.Contains(out, "kafsck repair apply") && !strings.Contains(out, "kafsck --keep")
		if strings.HasPrefix(out, "NOT YET") { // an adoption waits for a step on the cluster
			continue
		}
		mayBeEmpty := promisesNoResult.MatchString(strings.Join(strings.Fields(texts[step]), " "))
		isFutile := (emptyPlan || emptyAnswer.MatchString(out)) && !mayBeEmpty
		if code >= int(exit.Refused) || isFutile {
			f.Errorf("%q advises %q, which ends with exit code %d:\n%.600s", from, command, code, errs+out)
		} else if !strings.HasPrefix(command, "repair apply") && !strings.Contains(command, "--yes") {
			f.follow(command, out)
		}
	}
}

func TestEveryNextWorks(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "every verb and its advice on recordings and damaged cases")
	t.Parallel()
	var inputs []string
	for _, name := range slices.Concat([]string{"cases", "pairs", "busy-elections", "kraft-nodes", "base"}, fixture.Names) {
		pattern := "*"
		if slices.Contains(fixture.Names, name) {
			pattern = "stage*"
		}
		paths, err := filepath.Glob(filepath.Join(fixture.Unpack(t, name), pattern))
		if err != nil {
			t.Fatal(err)
		}
		inputs = append(inputs, paths...)
	}
	followed := 0
	for i, dir := range inputs {
		if info, err := os.Stat(dir); err != nil || !info.IsDir() || i%8 != sweep.Offset(8) {
			continue
		}
		t.Run(filepath.Base(filepath.Dir(dir))+"-"+filepath.Base(dir), func(t *testing.T) {
			f := adviceFollower{t, map[string]bool{}, map[string]string{}}
			for _, verb := range []string{"", "loss", "diff", "check", "epochs", "history", "groups", "txns", "ls", "predict start", "predict leader", "predict catchup", "repair plan", "salvage"} {
				_, out, _ := kafsck(append(strings.Fields(verb), dir)...)
				f.follow("kafsck "+verb, out)
			}
			followed += len(f.seen)
		})
	}
	if t.Logf("%d commands followed", followed); followed == 0 {
		t.Error("no advice was recognised")
	}
}
