package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/incident/check"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/replica/unnamed"
	"kafsck/verdict/runbook"
)

const pathHelp = `

A PATH is a bundle, a log or partition directory, a .log file, a folder or a tar or zip
archive of those, or the folder of an incident. This command changes no log directory.`

// exitHelp formats the exit codes for the end of a command's help.
func exitHelp(lines ...string) string {
	return "\n\n" + exitCodesTitle + "\n  " + strings.Join(lines, "\n  ") + "\n  64 bad usage, 70 internal error, 130 interrupted (143 by SIGTERM, 129 by SIGHUP)"
}

func newRootCommand(a *console.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "kafsck PATH...",
		Short: "Find out what happened to the data in Kafka log directories, and repair them",
		Long: `A PATH is a bundle from kafsck collect, a log or partition directory, a segment, or a folder
or archive of those. No cluster is needed. Only recover, repair and prestart change the inputs.` + verdictExitHelp,
		Example: `  What happened? "kafsck demo --extract incident" writes these three brokers' directories.
  kafsck incident
      LOST   at least 100 committed records of unclean-demo-0: offsets 100–199 are not in …
  kafsck epochs incident
      DIVERGED 1 of 1 partition: the replicas fork at offset 100, so broker 1 would truncate …
  kafsck diff incident
      DIFFER unclean-demo-0 forks at offset 100: 100 records only on broker 1, …

  Find a record ("kafsck tui incident" browses them), repair a checkpoint, or recover over ssh:
  kafsck grep onlyleader-42 incident
      unclean-demo-0  offset 141  epoch 0  broker 1  2026-11-30T01:52:09.418Z  (not on the leader) …
  kafsck repair disks/broker-1/orders-0/leader-epoch-checkpoint --yes
      REPAIRED disks/broker-1/orders-0/leader-epoch-checkpoint; no record is lost
  kafsck recover incident-1 --nodes nodes.txt
      Collected evidence from kafka-1, kafka-2 and kafka-3.`,
		Version:       thisBuild().String(),
		Args:          cobra.ArbitraryArgs,
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	giveVerdict(a, cmd, pathsOrHint)
	cmd.SetVersionTemplate("kafsck {{.Version}}\n")
	cmd.CompletionOptions.DisableDefaultCmd = true
	cmd.SuggestionsMinimumDistance = 2

	cmd.PersistentFlags().BoolVar(&a.JSON, "json", false, "print JSON Lines instead of text")
	cmd.PersistentFlags().BoolVarP(&a.Quiet, "quiet", "q", false, "print only errors; the exit code gives the result")
	addOpener(a, cmd)

	sections := addVerbs(a, cmd)
	addQuickFlags(cmd)
	addHelpAllFlags(cmd)
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if typed := cmd.Flags().Args(); !cmd.HasParent() && len(typed) > 0 {
			if unknown := pathsOrHint(cmd, typed); unknown != nil { // the flags were meant for that command
				return unknown
			}
		}
		e := exit.Usagef("%s", describeFlagError(err))
		// A similar flag means something else, as --quiet does for --quick, so it would be bad advice.
		name, others := flagOfOthers(sections, err)
		if hint := synonymHint(cmd, name); hint != "" {
			e.Hint("%s", hint)
		} else if len(others) > 0 {
			if below := lists.Filter(others, func(path string) bool { return strings.HasPrefix(path, cmd.CommandPath()+" ") }); len(below) > 0 {
				others = below
			}
			e.Hint("--%s is a flag of %s", name, words.Some(others, 4))
		} else if near := nearFlag(cmd, err); near != "" {
			e.Hint("did you mean --%s?", near)
		}
		return e.Hint("%s --help", cmd.CommandPath())
	})
	cmd.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		fmt.Fprint(cmd.OutOrStdout(), helpText(cmd, sections, isOn(cmd.Flags(), helpAllFlag)))
	})
	wrapArgErrors(cmd)
	hideStatedDefaults(cmd)
	return cmd
}

// describeFlagError rewords strconv's errors for a user.
func describeFlagError(err error) string {
	number, ok := errors.AsType[*strconv.NumError](err)
	if !ok {
		return err.Error()
	}
	said, _, _ := strings.Cut(err.Error(), ": strconv.")
	if errors.Is(number.Err, strconv.ErrRange) {
		return said + ": the number is too large"
	}
	return said + ": want a number"
}

// nearFlag returns the flag that an unknown one is probably a typo of, or "".
func nearFlag(cmd *cobra.Command, err error) string {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok || len(unknown.GetSpecifiedName()) < 3 {
		return ""
	}
	name, best := unknown.GetSpecifiedName(), ""
	least := max(2, len(name)/4) + 1
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if d := check.Edits(name, f.Name); d < least && !f.Hidden {
			least, best = d, f.Name
		}
	})
	return best
}

// flagOfOthers returns an unknown flag and the commands that have it. They are those of the main help, in its order, so
// that the everyday commands come first.
func flagOfOthers(sections []helpSection, err error) (name string, others []string) {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return "", nil
	}
	name = unknown.GetSpecifiedName()
	var visit func([]*cobra.Command)
	visit = func(commands []*cobra.Command) {
		for _, c := range commands {
			if f := c.Flags().Lookup(name); f != nil && !f.Hidden && !c.Hidden {
				others = append(others, c.CommandPath())
			}
			visit(c.Commands())
		}
	}
	for _, s := range sections {
		visit(s.commands)
	}
	return name, others
}

// noCommand refuses an unknown subcommand.
func noCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	e := exit.Usagef("there is no command %q", strings.TrimPrefix(cmd.CommandPath(), "kafsck ")+" "+args[0])
	cmd.SuggestionsMinimumDistance = 2
	for _, s := range cmd.SuggestionsFor(args[0]) {
		e.Hint("did you mean \"%s %s\"?", cmd.CommandPath(), s)
	}
	if _, err := os.Stat(args[0]); err == nil {
		first := map[string]string{"predict": "start"}[cmd.Name()]
		if first != "" {
			e.Hint("did you mean: %s", visible.Command(append([]string{"kafsck", cmd.Name(), first}, args...)...))
		}
	}
	return e.Hint("%s --help", cmd.CommandPath())
}

// hideStatedDefaults stops pflag from printing a default that the usage text already states.
func hideStatedDefaults(cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if strings.Contains(f.Usage, "(default") {
			f.DefValue = ""
		}
	})
	for _, sub := range cmd.Commands() {
		hideStatedDefaults(sub)
	}
}

// wrapArgErrors turns cobra's argument errors into usage errors.
func wrapArgErrors(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		wrapArgErrors(sub)
		rule := sub.Args
		if rule == nil {
			continue
		}
		sub.Args = func(cmd *cobra.Command, args []string) error {
			err := rule(cmd, args)
			if _, ok := errors.AsType[*exit.UsageError](err); ok || err == nil {
				return err
			}
			return exit.Usagef("%s: %v", cmd.CommandPath(), err).Hint("%s --help", cmd.CommandPath())
		}
	}
}

// newHelpCommand is like cobra's help command, but treats an unknown topic as a usage error.
func newHelpCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "help [COMMAND]",
		Short:   "Help about a command",
		Example: "  kafsck help repair plan",
		Hidden:  true,
		RunE: func(cmd *cobra.Command, args []string) error {
			of, rest, err := cmd.Root().Find(args)
			if err != nil || len(rest) > 0 {
				return exit.Usagef("help: there is no command %q", strings.Join(args, " ")).Hint("kafsck --help lists the commands")
			}
			return of.Help()
		},
	}
}

// pathsOrHint refuses a first word that is neither a command nor an existing
// path: a mistyped command must not look like a path without findings.
func pathsOrHint(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return exit.Usagef("no PATH given").Hint("kafsck PATH...  looks at log directories and gives a verdict").Hint("kafsck --help   lists the commands")
	}
	first := args[0]
	if _, err := os.Lstat(first); !os.IsNotExist(err) || first == input.StdinName {
		return nil // discovery reports a path that exists but cannot be read
	}
	e := exit.Usagef("%q is neither a command nor an existing path", first)
	for _, s := range cmd.SuggestionsFor(first) {
		e.Hint("did you mean \"kafsck %s\"?", s)
	}
	if first == "restore" {
		e.Hint("did you mean kafsck-restore? It is a program of its own")
	}
	if dir := nearest(first); dir != "" {
		e.Hint("the path exists only as far as %s", dir)
		if slices.ContainsFunc(input.LostFoundAt([]string{dir}), func(f unnamed.Folder) bool { return len(f.Logs) > 0 }) {
			e.Hint("a check of the file system has moved logs to lost+found; %s says how to put them back", runbook.OnPaths(dir)(""))
		}
	}
	return e.Hint("kafsck --help lists the commands")
}

// flagForVerb refuses "kafsck keep" and "kafsck close", which users try because the steps have those names.
func flagForVerb(args []string) error {
	usage := map[string]string{
		"keep":  "kafsck --keep FOLDER PATH... makes the folder of an incident, with the evidence and the endangered records",
		"close": "kafsck --close FOLDER checks that no record is missing, and closes the incident",
	}
	if len(args) == 0 || usage[args[0]] == "" {
		return nil
	}
	if _, err := os.Lstat(args[0]); !os.IsNotExist(err) {
		return nil
	}
	return exit.Usagef("%s is a flag, not a command", args[0]).Hint("%s", usage[args[0]])
}

// nearest is the longest existing folder of a path that does not exist, "" when
// the path has no folder.
func nearest(path string) string {
	for dir := filepath.Dir(path); dir != "." && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Lstat(dir); err == nil {
			return fmt.Sprintf("%q", dir)
		}
	}
	return ""
}
