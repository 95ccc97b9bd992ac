package cli

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/pflag"

	"kafsck/cli/console"
	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

// switchTrials has, for each verb, commands on which a switch that counted as given would show. They run in a
// directory that prepareSwitchTrials has filled, and may write "out".
var switchTrials = map[string][]string{
	"":                {"copies", "folder"},
	"verdict":         {"copies", "folder"},
	"check":           {"copies"},
	"collect":         {"copies/broker-1 --out out"},
	"completion":      {"fish"},
	"demo":            {"", "--extract out"},
	"diff":            {"copies"},
	"dump":            {"copies", "--format value copies", "--format kafka copies/broker-1/unclean-demo-0/" + segmentZero},
	"epochs":          {"copies"},
	"explain":         {""},
	"export":          {"copies", "folder"},
	"grep":            {"kept copies"},
	"groups":          {"copies"},
	"help":            {"ls"},
	"history":         {"copies"},
	"loss":            {"copies"},
	"ls":              {"copies"},
	"manifest":        {"copies"},
	"merge":           {"shard.jsonl"},
	"predict":         {""},
	"predict catchup": {"copies"},
	"predict leader":  {"copies"},
	"predict start":   {"copies"},
	"prestart":        {"copies/broker-3"},
	"recover":         {"out --nodes absent.txt"},
	"repair":          {"copies/broker-1"},
	"repair apply":    {"plan.json", "patches/broker-1.patch"},
	"repair epochs":   {"copies --out out"},
	"repair plan":     {"copies", "--adopt unclean-demo copies"},
	"repair undo":     {"copies/broker-1"},
	"report":          {"copies --out out.md"},
	"salvage":         {"copies"},
	"stats":           {"copies", "--by key copies"},
	"tui":             {"copies"},
	"txns":            {"copies"},
	"usage":           {"copies"},
}

func prepareSwitchTrials(t *testing.T) {
	copies := fixture.Unpack(t, "unclean-election/stage-b")
	t.Chdir(t.TempDir())
	sure(0, os.CopyFS("copies", os.DirFS(copies)))
	requireExit(t, exit.Findings|exit.Incomplete, "--keep folder --stopped copies")
	put("shard.jsonl", requireExit(t, exit.Findings, "--shard 1/1 --json copies"))
	requireExit(t, exit.Findings, "repair plan --rescan 1:unclean-demo-0 --out plan.json copies")
	runWith(t, []int{0, exit.Findings}, "repair", "apply", "plan.json", "--patches", "patches", "--confirm", "a1")
}

func TestFalseSwitchIsLikeNone(t *testing.T) {
	prepareSwitchTrials(t)
	run := func(args []string) (int, string) {
		code, out, errs := kafsck(args...)
		sure(0, errors.Join(os.RemoveAll("out"), os.RemoveAll("out.md")))
		return code, out + errs
	}
	for _, cmd := range allCommands(commandTree()) {
		verb := verbName(cmd)
		if len(switchTrials[verb]) == 0 {
			t.Errorf("switchTrials has no command for %s, want at least one", cmd.CommandPath())
		}
		for _, trial := range switchTrials[verb] {
			args := strings.Fields(verb + " " + trial)
			wantCode, want := run(args)
			add := func(f *pflag.Flag) {
				// The folder has stored --stopped, which false would take back.
				isStored := trial == "folder" && f.Name == "stopped"
				if f.Value.Type() == "bool" && f.DefValue != "true" && !isStored {
					args = append(args, "--"+f.Name+"=false")
				}
			}
			cmd.LocalFlags().VisitAll(add)
			cmd.InheritedFlags().VisitAll(add)
			if code, got := run(args); code != wantCode || got != want {
				t.Errorf("%v exits with %d, want %d and the output without those flags (-want +got):\n%.1500s", args, code, wantCode, cmp.Diff(want, got))
			}
		}
	}
}

func TestFalseSwitchTakesBackAStoredOne(t *testing.T) {
	tinyProbes(t)
	dir := inFolder(t, "--quick", "--stopped", "--no-outage", fixture.Unpack(t, "unclean-election/stage-b"))
	expectProse(t, "verdict", dir, exit.Findings|exit.Incomplete, `in force: --no-outage --stopped --quick \(--quick=false takes that back\)`)
	expectProse(t, "verdict --quick=false --stopped=false", dir, exit.Findings, "in force: --no-outage Checked")
	expectProse(t, "verdict --no-outage=false", dir, exit.Findings, "!in force")
}

func TestRecoverRepeatsOnlyTheSwitchesThatMatter(t *testing.T) {
	for typed, want := range map[string]string{"--yes=false": "", "--yes": "--yes", "--quick=false": "--quick=false"} {
		flags := newRecoverCommand(new(console.App)).Flags()
		sure(0, flags.Parse([]string{typed}))
		if got := strings.Join(typedFlags(flags, "yes", quickFlag), " "); got != want {
			t.Errorf("%s is repeated as %q, want %q", typed, got, want)
		}
	}
}
