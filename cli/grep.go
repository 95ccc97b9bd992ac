package cli

import (
	"cmp"
	"context"
	"strings"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/dump"
	"kafsck/cli/grep"
	"kafsck/cli/request"
	"kafsck/internal/exit"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/dumptext"
)

func newGrepCommand(a *console.App) *cobra.Command {
	opt := grep.Options{Options: dump.Options{Values: dump.ValueFormat(dumptext.ValueAuto)}}
	hasPatternFlag := func() bool { return len(opt.Patterns)+len(opt.PatternFiles) > 0 }
	cmd := &cobra.Command{
		Use:        "grep PATTERN PATH...",
		SuggestFor: []string{"search", "find"},
		Short:      "Find records by a text in their key, value or headers",
		Long: `Search the keys, values and headers of all records for a regular expression, as grep -E
would, through every codec. Each record gets one line, with the brokers that have it. A PATH is
a log or partition directory, a folder or archive of those, a segment, or - for standard input.
In an incident's folder, all evidence is searched, with the records that its bundles have kept.

PATTERN has the syntax of RE2, without backreferences. Each of its lines is an
alternative. ^ and $ match at the ends of a key, a value, or a header's name or value.
\b, \<, \>, \w and classes such as [[:alpha:]] know all scripts. \xNN matches that byte or
that character, and a key or value matches in the form in which kafsck prints it.
The empty pattern '' lists every record. Put -e before a pattern that starts with a hyphen.

Records are searched as stored, and as the application sees them: é also finds the JSON
escape \u00e9, and values in gzip, zstd, zlib, lz4 or snappy are unpacked, up to 16 MiB each.
Kafka's own records are also searched as decoded. So are Avro, Protobuf and JSON
with a schema, if the _schemas topic is among the inputs or --schemas is given.
Transaction markers and secrets in the metadata never match.

A record is marked if it is aborted, in an open transaction, below the log start, or not on
the leader. The last needs the leader's disk. Segments and directories that wait for deletion
are searched too. Different records at one offset get a line each. -c and -m count over all PATHs.` + exitHelp(
			"0  a record matches",
			"1  no record matches",
			"2  something is damaged, missing or unreadable and could not be searched, even if a record matches"),
		Example: `  kafsck grep order-4711 copies/
  kafsck grep -i '(refund|chargeback)-[0-9]+' --topic orders copies/
  kafsck grep -c -F 'a.b@example.com' --times 2026-11-30.. broker-1/
  kafsck grep -w -F -f ids.txt copies/
  kafsck grep --json --value-format text order-4711 copies/ | jq -r '.valueText // empty'`,
		Args: func(cmd *cobra.Command, args []string) error {
			if hasPatternFlag() && len(args) == 0 {
				return exit.Usagef("kafsck grep needs a PATH").Hint("with -e or -f, every argument is a PATH")
			}
			if !hasPatternFlag() && len(args) < 2 {
				e := exit.Usagef("kafsck grep needs a PATTERN and a PATH")
				if selector := patternlessSelector(cmd, &opt.Selectors); selector != "" {
					e.Hint(dumpNeedsNoPattern, selector)
				}
				return e.Hint("%s", cmd.UseLine())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if !hasPatternFlag() {
				if err := checkPatternIsNoPath(a, args[0], patternlessSelector(cmd, &opt.Selectors)); err != nil {
					return err
				}
				opt.Patterns, args = args[:1], args[1:]
			}
			return runVerb(a, cmd, args, &opt, runGrep)
		},
	}
	flags := cmd.Flags()
	flags.BoolVarP(&opt.Fixed, "fixed-strings", "F", false, "PATTERN is plain text")
	flags.BoolVarP(&opt.IgnoreCase, "ignore-case", "i", false, "match letters in either case")
	flags.StringArrayVarP(&opt.Patterns, "regexp", "e", nil, "search for `PATTERN`; every argument is then a PATH (repeatable)")
	flags.StringArrayVarP(&opt.PatternFiles, "file", "f", nil, "search for each line of `FILE`, without the white space around it; every argument is then a PATH (repeatable)")
	flags.BoolVarP(&opt.Words, "word-regexp", "w", false, "match only entire words")
	flags.BoolVarP(&opt.Invert, "invert-match", "v", false, "select the records that do not match")
	flags.BoolP("extended-regexp", "E", false, "has no effect, because patterns always have this syntax")
	flags.BoolP("recursive", "r", false, "has no effect, because directories are always searched")
	flags.BoolP("line-number", "n", false, "has no effect, because each line has its offset")
	flags.BoolVarP(&opt.Count, "count", "c", false, "print only the number of matching records")
	flags.Int64VarP(&opt.MaxCount, "max-count", "m", -1, "stop after `N` matching records")
	flags.Lookup("max-count").DefValue = "0" // This keeps the default out of the help.
	addSelectorFlags(flags, &opt.Selectors)
	flags.Var(&opt.Values, "value-format", valueFormatHelp)
	addSchemasFlag(flags, &opt.Schemas)
	flags.BoolVar(&opt.Full, "full", false, "do not shorten long keys and values on a terminal")
	return cmd
}

const dumpNeedsNoPattern = "kafsck dump --%s needs no PATTERN: write dump in place of grep"

// patternlessSelector names a given selector beside which a user may think that no pattern is needed, or returns "".
func patternlessSelector(cmd *cobra.Command, s *dump.Selectors) string {
	return cmp.Or(firstGiven(cmd.Flags(), "key", "lost", "first", "last", "committed"), words.When(len(s.Brokers) > 0, "broker"))
}

// checkPatternIsNoPath keeps a forgotten pattern from hiding the first disk. Without a selector it only warns, because
// released command lines keep their meaning.
func checkPatternIsNoPath(a *console.App, pattern, selector string) error {
	if strings.Trim(pattern, "./") == "" { // "." is a common pattern, and exists everywhere.
		return nil
	}
	_, err := a.Opener.Stat(pattern)
	isPath := err == nil
	switch word := visible.Word(pattern); {
	case isPath && selector != "":
		return exit.Usagef("%s is a path, but stands in the place of the PATTERN", word).
			Hint(dumpNeedsNoPattern, selector).Hint("to search for that text, put -e before it")
	case isPath && !a.Quiet:
		a.Complain("warning: %s is taken as the PATTERN, and not as a PATH; if it is a PATH, put the pattern '' before it", word)
	}
	return nil
}

func runGrep(ctx context.Context, a *console.App, r *request.Request, opt *grep.Options) error {
	paths, err := prepareSearch(ctx, a, r, &opt.Options)
	if err != nil {
		return err
	}
	return grep.Run(ctx, a, paths, opt)
}
