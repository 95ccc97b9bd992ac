package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"kafsck/check"
	"kafsck/cli/internal/console"
	"kafsck/finding"
	"kafsck/internal/base/exit"
	"kafsck/report"
)

func newExplainCommand(a *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "explain [CODE]",
		Short: "Explain a finding: its cause, what Kafka does, and what to do",
		Long: `What a finding means, how it happens, what Kafka does with it, and what to do.
It also explains the kinds of difference between replicas, such as epoch-fork, and
the causes of a loss. Without a CODE all findings are listed.` + exitHelp(
			"0  done"),
		Example: `  kafsck explain
  kafsck explain torn-tail`,
		Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			var codes []string
			for _, c := range check.Codes() {
				codes = append(codes, string(c.Code))
			}
			return codes, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error { return runExplain(cmd, a, args) },
	}
}

func runExplain(cmd *cobra.Command, a *console.App, args []string) error {
	codes := check.Codes()
	if len(args) == 1 {
		name := strings.ToLower(strings.ReplaceAll(args[0], "_", "-"))
		c, ok := check.Lookup(finding.Code(name))
		if !ok {
			c, ok = check.LookupTerm(name)
		}
		if !ok {
			e := exit.Usagef("there is no finding %q", args[0])
			for _, near := range check.Near(args[0]) {
				e.Hint("did you mean \"kafsck explain %s\"?", near)
			}
			return e.Hint("kafsck explain lists all codes")
		}
		codes = []check.Code{c}
	}
	switch {
	case a.Quiet:
		return nil
	case a.JSON:
		j := a.JSONWriter("explain")
		j.Codes(codes)
		return finishError(cmd.Context(), j.Err())
	case len(args) == 1:
		return finishError(cmd.Context(), report.Explain(a.Stdout, codes[0]))
	}
	return finishError(cmd.Context(), report.ListCodes(a.Stdout, codes))
}
