package cli

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"kafsck/internal/base/visible"
)

// helpWidth is the number of columns that every help text fits.
const helpWidth = 100

// helpText is a command's --help: summary and examples first, details after.
// packaging/manual.sh makes the man pages from this layout.
func helpText(cmd *cobra.Command, verbs []helpSection) string {
	cmd.InitDefaultHelpFlag()
	cmd.InitDefaultVersionFlag()
	parts := []string{wrapHelp(cmd.Short, "", "")}
	section := func(title, body string) {
		if body = strings.TrimRight(body, "\n"); body != "" {
			parts = append(parts, title+":\n"+body)
		}
	}
	section("Examples", examples(cmd))
	usage := wrapHelp(cmd.UseLine(), "  ", "      ")
	if cmd.HasSubCommands() {
		usage += "\n  " + cmd.CommandPath() + " COMMAND --help"
	}
	section("Usage", usage)
	if cmd.HasParent() {
		section("Commands", commandList(cmd.Commands()))
	} else {
		for _, group := range verbs {
			section(group.title, commandList(group.commands))
		}
	}
	section("Description", fitDescription(cmd.Long))
	section("Flags", cmd.LocalFlags().FlagUsagesWrapped(helpWidth))
	section("Global flags", cmd.InheritedFlags().FlagUsagesWrapped(helpWidth))
	return strings.Join(parts, "\n\n") + "\n"
}

// examples returns a command's own examples, or else the first of each subcommand.
func examples(cmd *cobra.Command) string {
	if cmd.Example != "" {
		return cmd.Example
	}
	var lines []string
	for _, sub := range cmd.Commands() {
		first, _, _ := strings.Cut(strings.TrimSpace(sub.Example), "\n")
		command, _, _ := strings.Cut(first, "  ")
		lines = append(lines, "  "+command)
	}
	return strings.Join(lines, "\n")
}

func commandList(commands []*cobra.Command) string {
	var b strings.Builder
	for _, c := range commands {
		name := fmt.Sprintf("  %-12s", c.Name())
		fmt.Fprintln(&b, wrapHelp(c.Short, name, strings.Repeat(" ", len(name))))
	}
	return b.String()
}

func wrapHelp(text, first, indent string) string {
	return strings.Join(visible.Wrap(first, indent, text, helpWidth), "\n")
}

// fitDescription wraps only the lines that are too long, so that tables keep their layout.
func fitDescription(text string) string {
	if before, codes, ok := strings.Cut(text, "Exit codes:"); ok {
		text = before + "Exit codes:" + strings.ReplaceAll(codes, "\n     ", " ") // one line a code, wrapped below
	}
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		switch {
		case utf8.RuneCountInString(line) <= helpWidth:
		case strings.HasPrefix(line, "  ") && line[4] == ' ': // an exit code and its meaning
			lines[i] = wrapHelp(line[5:], line[:5], "     ")
		default:
			indent := line[:len(line)-len(strings.TrimLeft(line, " "))]
			lines[i] = wrapHelp(line, indent, indent)
		}
	}
	return strings.Join(lines, "\n")
}
