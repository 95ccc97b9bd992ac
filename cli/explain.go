package cli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"kafsck/check"
	"kafsck/cli/internal/console"
	"kafsck/cli/internal/explain"
	"kafsck/finding"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/terminal"
	"kafsck/internal/base/exit"
	"kafsck/report"
)

func newExplainCommand(a *console.App) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use:   "explain [CODE]",
		Short: "Explain a finding, or any other code that kafsck prints",
		Long: `Explain a finding: what it means, how it happens, what Kafka does, and what to do.
Any other code in the output can be looked up too, such as a verdict, a repair
action or the cause of a loss. Without a CODE, all findings are listed.` + exitHelp(
			"0  done"),
		Example: `  kafsck explain
  kafsck explain torn-tail
  kafsck explain take-from-sibling`,
		Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			var codes []string
			for _, c := range check.Codes() {
				codes = append(codes, string(c.Code))
			}
			for _, t := range explain.Terms() {
				codes = append(codes, t.Code)
			}
			slices.Sort(codes)
			return slices.Compact(codes), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return finishError(cmd.Context(), listCodes(a, all))
			}
			codes, terms, err := lookUpCode(args[0])
			if err != nil {
				return err
			}
			return finishError(cmd.Context(), explainCode(a, codes, terms))
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "without a CODE, also list the short codes: verdicts, states, actions and others")
	return cmd
}

// lookUpCode returns the long entry of a code, if it has one, and its meanings elsewhere in the output.
func lookUpCode(word string) ([]check.Code, []explain.Term, error) {
	name, terms := explain.Normalize(word), explain.Lookup(word)
	c, ok := check.Lookup(finding.Code(name))
	if !ok {
		c, ok = check.LookupTerm(name)
	}
	switch {
	case ok:
		return []check.Code{c}, terms, nil
	case len(terms) > 0:
		return nil, terms, nil
	}
	e := exit.Usagef("there is no code %q", word)
	for _, near := range check.Near(word) {
		e.Hint("did you mean \"kafsck explain %s\"?", near)
	}
	for _, near := range explain.Near(word) {
		e.Hint("did you mean \"kafsck explain %s\"?", near)
	}
	return nil, nil, e.Hint("kafsck explain --all lists the codes")
}

func explainCode(a *console.App, codes []check.Code, terms []explain.Term) error {
	if a.Quiet || a.JSON {
		return writeCodesJSON(a, codes, terms)
	}
	for _, c := range codes {
		if err := report.Explain(a.Stdout, c); err != nil {
			return err
		}
	}
	return writeTerms(a, explain.Meanings(terms), len(codes) > 0)
}

func listCodes(a *console.App, all bool) error {
	var terms []explain.Term
	if all {
		terms = explain.Terms()
	}
	if a.Quiet || a.JSON {
		return writeCodesJSON(a, check.Codes(), terms)
	}
	if err := report.ListCodes(a.Stdout, check.Codes()); err != nil || !all {
		return err
	}
	return writeTerms(a, explain.List(), true)
}

// writeTerms writes the blocks, after an empty line if they follow other text.
func writeTerms(a *console.App, blocks narrate.Blocks, follows bool) error {
	lines := terminal.Render(blocks)
	if follows && len(lines) > 0 {
		lines = slices.Insert(lines, 0, "")
	}
	for _, line := range lines {
		if _, err := fmt.Fprintln(a.Stdout, line); err != nil {
			return err
		}
	}
	return nil
}

func writeCodesJSON(a *console.App, codes []check.Code, terms []explain.Term) error {
	if a.Quiet {
		return nil
	}
	j := a.JSONWriter("explain")
	for _, t := range terms {
		j.Line(t)
	}
	j.Codes(codes) // ends with the summary line
	return j.Err()
}
