package cli

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/explain"
	"kafsck/cli/input"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/internal/exit"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/diagnosis"
	"kafsck/report/terminal"
	"kafsck/verdict/narrate"
	"kafsck/verdict/runbook"
)

func newExplainCommand(a *console.App) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use:   "explain [CODE | TEXT]",
		Short: "Explain an error message of Kafka, or a code that kafsck prints",
		Long: `Explain a finding: what it means, how it happens, what Kafka does, and what to do.
Any other code in the output can be looked up too, such as a verdict, a repair
action or the cause of a loss. Without a CODE, all findings are listed.

TEXT is a message or an exception from a broker, a client or ZooKeeper; - reads it
from standard input. The answer gives the likely causes, what not to delete, and the
next command. An entire log gets the same cause as from kafsck server.log.` + exitHelp(
			"0  done"),
		Example: `  kafsck explain
  kafsck explain torn-tail
  kafsck explain take-from-sibling
  kafsck explain 'Malformed line in checkpoint file'`,
		Args: cobra.ArbitraryArgs,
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
			text, log, err := input.Pasted(cmd.Context(), a, args)
			if err != nil {
				return err
			}
			codes, terms, err := lookUpCode(text)
			if err == nil {
				return finishError(cmd.Context(), explainCode(a, codes, terms))
			}
			isNoPath := func(arg string) bool {
				_, err := os.Stat(arg)
				return err != nil
			}
			switch x := check.LastStart(log); {
			case x.Quote != "" || x.Begun || x.Up:
				return finishError(cmd.Context(), explainMessage(a, x))
			case x.UnknownError != "":
				return exit.Usagef("kafsck does not know this error: %q", x.UnknownError).Hint(pasteMore)
			case !slices.ContainsFunc(args, isNoPath):
				return exit.Usagef("%s is a path, and explain takes a code or a text", visible.Word(args[0])).Hint("run kafsck %s", visible.Command(args...))
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "without a CODE, also list the short codes: verdicts, states, actions and others")
	return cmd
}

const pasteMore = `paste the first ERROR with its "Caused by" lines, or run kafsck on the entire server.log`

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
	if strings.Count(word, " ") > 1 { // no code is near a sentence
		return nil, nil, exit.Usagef("kafsck does not know this message").Hint(pasteMore)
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
	text := explain.Meanings(terms) // the short meanings come first, since a long entry may be about a rare use of the word
	if len(terms) > 0 && len(codes) > 0 {
		text.Verbatim("")
	}
	err := writeTerms(a, text, false)
	for _, c := range codes {
		err = errors.Join(err, diagnosis.Explain(a.Stdout, c))
	}
	return err
}

func explainMessage(a *console.App, x check.FailedStart) error {
	next := runbook.AfterMessage(func(paths string) string { return "kafsck " + paths }, x)
	if a.Quiet {
		return nil
	}
	if !a.JSON {
		var text narrate.Blocks
		// A line that was pasted alone does not show whether Kafka has tried again.
		showsRun := !x.IsExcerpt || x.Begun
		if showsRun {
			explain.FailedPartitions(&text, narrate.NoLimit, x)
		}
		if !showsRun || !x.IsOnlyAboutPartitions() {
			text.Text(0, "%s", words.If(x.Begun || x.Up, x.Summary(), x.Quote))
			if x.Quote != "" {
				explain.Advice(&text, x.Message)
			}
		}
		return writeAdvice(a, text, next)
	}
	j := a.JSONWriter("explain")
	var causes []finding.Code
	if x.Quote != "" {
		causes = x.Message.Codes
		j.Line(explain.MessageOf(x))
	}
	j.Steps(next)
	j.Codes(slices.DeleteFunc(check.Codes(), func(c check.Code) bool { return !slices.Contains(causes, c.Code) }))
	return j.Err()
}

func listCodes(a *console.App, all bool) error {
	var terms []explain.Term
	if all {
		terms = explain.Terms()
	}
	if a.Quiet || a.JSON {
		return writeCodesJSON(a, check.Codes(), terms)
	}
	if err := diagnosis.ListCodes(a.Stdout, check.Codes()); err != nil || !all {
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
