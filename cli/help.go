package cli

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"kafsck/internal/visible"
)

// helpWidth is the number of columns that every help text fits.
const helpWidth = 100

const (
	helpAllFlag    = "help-all"
	exitCodesTitle = "Exit codes:"
)

// addHelpAllFlags gives every command the flag --help-all, which is --help with every flag and detail.
func addHelpAllFlags(cmd *cobra.Command) {
	cmd.Flags().VarPF(&helpAllSwitch{flags: cmd.Flags()}, helpAllFlag, "", "the full description and all flags").NoOptDefVal = "true"
	for _, sub := range cmd.Commands() {
		addHelpAllFlags(sub)
	}
}

// helpText returns a command's --help, or its --help-all if all is set. The summary and examples come before the
// details. packaging/manual.sh makes the man pages from this layout.
func helpText(cmd *cobra.Command, verbs []helpSection, all bool) string {
	cmd.InitDefaultHelpFlag()
	cmd.InitDefaultVersionFlag()
	parts := []string{wrapHelp(cmd.Short, "", "")}
	section := func(title, body string) {
		if body = strings.TrimRight(body, "\n"); body != "" {
			parts = append(parts, title+":\n"+body)
		}
	}
	examples, description, flags := cmd.Example, cmd.Long, cmd.LocalFlags()
	if !all {
		examples, description, flags = everydayExamples(cmd), everydayDescription(cmd), everydayFlagSet(cmd)
	}
	if helpColumns() < helpWidth {
		description = joinProse(description)
	}
	section("Examples", fitExamples(examples))
	usage := wrapHelp(cmd.UseLine(), "  ", "      ")
	if cmd.HasSubCommands() {
		usage += "\n  " + cmd.CommandPath() + " COMMAND --help"
	}
	section("Usage", usage)
	if cmd.HasParent() {
		verbs = []helpSection{{"Commands", cmd.Commands()}}
	}
	for _, group := range verbs {
		if group.title == otherCommands && !all {
			section(group.title, commandNames(group.commands))
		} else {
			section(group.title, commandList(group.commands, all))
		}
	}
	description, exitCodes, _ := strings.Cut(fitDescription(description), exitCodesTitle+"\n")
	section("Description", description)
	section("Flags", flags.FlagUsagesWrapped(helpColumns())+otherSelectors(cmd, flags))
	if all {
		section("Global flags", cmd.InheritedFlags().FlagUsagesWrapped(helpColumns()))
	}
	section("Exit codes", exitCodes)
	if !all {
		parts = append(parts, cmd.CommandPath()+" --help-all shows the full description and all flags.")
	}
	return strings.Join(parts, "\n\n") + "\n"
}

// commandList lists commands with their summaries. Hidden ones still work, but are no longer taught.
func commandList(commands []*cobra.Command, all bool) string {
	var b strings.Builder
	for _, c := range commands {
		if c.Hidden && !all {
			continue
		}
		name := fmt.Sprintf("  %-12s", c.Name())
		fmt.Fprintln(&b, wrapHelp(c.Short, name, strings.Repeat(" ", len(name))))
	}
	return b.String()
}

func commandNames(commands []*cobra.Command) string {
	var names []string
	for _, c := range commands {
		if !c.Hidden {
			names = append(names, c.Name())
		}
	}
	return wrapHelp(strings.Join(names, ", "), "  ", "  ")
}

func wrapHelp(text, first, indent string) string {
	return strings.Join(visible.Wrap(first, indent, text, helpColumns()), "\n")
}

// fitDescription wraps only the lines that are too long, so that tables keep their layout.
func fitDescription(text string) string {
	if before, codes, ok := strings.Cut(text, exitCodesTitle); ok {
		text = before + exitCodesTitle + strings.ReplaceAll(codes, "\n     ", " ") // one line a code, wrapped below
	}
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		switch {
		case utf8.RuneCountInString(line) <= helpColumns():
		case strings.HasPrefix(line, "  ") && line[4] == ' ': // an exit code and its meaning
			lines[i] = wrapHelp(line[5:], line[:5], "     ")
		default:
			indent := line[:len(line)-len(strings.TrimLeft(line, " "))]
			lines[i] = wrapHelp(line, indent, indent)
		}
	}
	return strings.Join(lines, "\n")
}
