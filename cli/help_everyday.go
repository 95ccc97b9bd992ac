package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"kafsck/cli/dump"
	"kafsck/internal/lazy"
)

// everydayFlags are the flags that --help shows for each command, the most useful first. A command
// that is not listed shows all of its own. --help-all shows everything.
var everydayFlags = map[string]string{
	"kafsck":                 "quick topic json version",
	"kafsck verdict":         "quick bootstrap-server topic partition server-log dead keep close before full json",
	"kafsck check":           "level topic partition fail-on full json",
	"kafsck collect":         "out quick since rate tails",
	"kafsck diff":            "topic partition leader records quick full json",
	"kafsck dump":            "records topic partition offsets times key where first last lost format value-format indexes json",
	"kafsck epochs":          "topic partition leader all json",
	"kafsck export":          "out lost deleted committed topic partition offsets times key where last format",
	"kafsck grep":            "fixed-strings ignore-case word-regexp invert-match regexp file count max-count topic partition offsets times key last lost json",
	"kafsck groups":          "group topic server-log out members json",
	"kafsck history":         "topic partition times all server-log json",
	"kafsck loss":            "topic partition quick server-log acks known full csv json",
	"kafsck ls":              "topic partition quick full json",
	"kafsck predict catchup": "follower throttle write-rate json",
	"kafsck predict leader":  "topic partition out full json",
	"kafsck predict start":   "kafka server-properties topic full json",
	"kafsck recover":         "nodes via bootstrap-server command-config yes stopped dead",
	"kafsck repair":          "yes dry-run confirm bootstrap-server command-config quick topic partition kafka skip full json",
	"kafsck repair apply":    "patches in-place confirm",
	"kafsck repair plan":     "out topic partition quick dead adopt full",
	"kafsck report":          "out topic server-log acks known records",
	"kafsck salvage":         "out topic partition prefer scan",
	"kafsck stats":           "by topic partition times where lost full csv json",
	"kafsck tui":             "topic partition offsets times schemas theme",
	"kafsck txns":            "topic partition state all json",
	"kafsck usage":           "server-properties topic set move-to full json",
}

// maxEverydayExamples keeps a command's flags on the first screen of its --help.
const maxEverydayExamples = 4

var exampleFlag = lazy.Regexp(` --([a-z-]+)`)

// everydayFlagSet returns the flags that --help shows.
func everydayFlagSet(cmd *cobra.Command) *pflag.FlagSet {
	shown := pflag.NewFlagSet("", pflag.ContinueOnError)
	shown.SortFlags = false
	if names, listed := everydayFlags[cmd.CommandPath()]; listed {
		for name := range strings.FieldsSeq(names) {
			shown.AddFlag(cmd.Flag(name))
		}
		return shown
	}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if f.Name != "help" && f.Name != helpAllFlag {
			shown.AddFlag(f)
		}
	})
	return shown
}

// otherSelectors names the shared selectors that are not shown. It returns "" for a command that does not take them all.
func otherSelectors(cmd *cobra.Command, shown *pflag.FlagSet) string {
	selectors := pflag.NewFlagSet("", pflag.ContinueOnError)
	addSelectorFlags(selectors, new(dump.Selectors))
	var others []string
	for _, name := range ownFlags(selectors) {
		if cmd.Flag(name) == nil {
			return ""
		}
		if shown.Lookup(name) == nil {
			others = append(others, "--"+name)
		}
	}
	if len(others) == 0 {
		return ""
	}
	return wrapHelp("More selectors: "+strings.Join(others, ", "), "  ", "    ")
}

// everydayExamples returns the first examples that need no flag that --help leaves out.
func everydayExamples(cmd *cobra.Command) string {
	if _, listed := everydayFlags[cmd.CommandPath()]; !listed || !cmd.HasParent() {
		return cmd.Example
	}
	shown := everydayFlagSet(cmd)
	commands, _, _ := strings.Cut(cmd.Example, "\n\n") // remarks may follow
	lines := slices.DeleteFunc(strings.Split(commands, "\n"), func(line string) bool {
		isRare := func(flag []string) bool { return shown.Lookup(flag[1]) == nil }
		return slices.ContainsFunc(exampleFlag().FindAllStringSubmatch(line, -1), isRare)
	})
	return strings.Join(lines[:min(len(lines), maxEverydayExamples)], "\n")
}

// everydayDescription returns the first paragraph of a description, what a PATH is, and the exit codes.
func everydayDescription(cmd *cobra.Command) string {
	paragraphs := strings.Split(cmd.Long, "\n\n")
	rest := slices.DeleteFunc(paragraphs[1:], func(p string) bool {
		return p != strings.TrimSpace(pathHelp) && !strings.HasPrefix(p, exitCodesTitle)
	})
	return strings.Join(append(paragraphs[:1], rest...), "\n\n")
}
