package cli

import (
	"github.com/spf13/cobra"

	"kafsck/cli/console"
)

// newCommand makes the command of one verb, with its flags and help.
type newCommand func(*console.App) *cobra.Command

// verbGroup is one section of the main help.
type verbGroup struct {
	title string
	verbs []newCommand
}

// otherCommands is the section of which --help shows only the names, so that the examples stay on the screen.
const otherCommands = "Other commands"

// verbGroups is the table of all verbs, in the order of the main help. It is a function because
// merge builds a second root command, which a variable could not refer to.
func verbGroups() []verbGroup {
	return []verbGroup{
		{"Everyday commands", []newCommand{
			newVerdictCommand, newEpochsCommand, newDiffCommand, newGrepCommand, newTUICommand, newRepairCommand, newRecoverCommand,
			newLossCommand, newHistoryCommand, newCollectCommand, newDumpCommand, newExportCommand,
		}},
		{otherCommands, []newCommand{
			newReportCommand, newGroupsCommand, newTxnsCommand, newPredictCommand, newCheckCommand, newLsCommand, newStatsCommand, newUsageCommand, newSalvageCommand, newPrestartCommand,
			newManifestCommand, newMergeCommand, newExplainCommand, newDemoCommand, newCompletionCommand,
		}},
	}
}

// otherNames has the words that people try in place of a verb that only reads.
var otherNames = map[string][]string{
	"verdict": {"fsck", "analyse", "analyze", "diagnose", "scan", "status"},
	"check":   {"verify", "validate"},
	"diff":    {"compare", "cmp"},
	"dump":    {"cat", "consume", "head", "inspect", "logs", "print", "read", "show", "tail"},
	"ls":      {"describe", "get"},
	"tui":     {"browse", "less", "open", "view"},
	"usage":   {"df", "du"},
}

// helpSection is a title of the main help with its commands.
type helpSection struct {
	title    string
	commands []*cobra.Command
}

// addVerbs adds all verbs and the help command to root, and returns them as its help lists them.
func addVerbs(a *console.App, root *cobra.Command) (sections []helpSection) {
	for _, group := range verbGroups() {
		section := helpSection{title: group.title}
		for _, newVerb := range group.verbs {
			verb := newVerb(a)
			verb.SuggestFor = append(verb.SuggestFor, otherNames[verb.Name()]...)
			section.commands = append(section.commands, verb)
		}
		root.AddCommand(section.commands...)
		sections = append(sections, section)
	}
	help, last := newHelpCommand(), &sections[len(sections)-1]
	addHelpAllFlags(help)
	root.SetHelpCommand(help)
	last.commands = append(last.commands, help)
	return sections
}
