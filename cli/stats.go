package cli

import (
	"context"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/dump"
	"kafsck/cli/grep"
	"kafsck/cli/request"
	"kafsck/internal/exit"
	"kafsck/report/dumptext"
)

func newStatsCommand(a *console.App) *cobra.Command {
	opt := grep.StatsOptions{Options: dump.Options{Values: dump.ValueFormat(dumptext.ValueAuto)}}
	cmd := &cobra.Command{
		Use:        "stats PATH...",
		SuggestFor: []string{"count", "statistics", "summary", "top"},
		Short:      "Sum up records: hot keys, producers, sizes and traffic",
		Long: `Sum up the records that grep would search, each once, however many replicas have it: their
number, sizes, keys, producers, batches and transactions, the skew between partitions, and the
traffic over time. Several topics get a row each. --by groups the records. A PATH is a log or
partition directory, a folder or archive of those, a segment, or - for standard input.

--by takes any field or expression of --where, or minute, hour or day in UTC. The groups with
the most records come first, and times in their order. The text has the top rows; --full, --json
and --csv have all. Bytes are those of keys, values and headers before compression.
Transaction markers do not count. Aborted and lost records do, unless a selector leaves them out.

All figures are exact, except that a percentile above 2,047 may be 0.1 % too high. If the keys
exceed --memory, their number is an estimate that says so, and the top keys are left out.` + exitHelp(
			"0  all selected records were counted, even if there are none",
			"2  something is damaged, missing or unreadable, so records may be missing from the counts",
			"4  the groups of --by exceed --memory"),
		Example: `  kafsck stats --topic orders copies/
  kafsck stats --lost --by producerId copies/
  kafsck stats --topic orders --by 'header("source")' copies/
  kafsck stats --topic orders --by minute --csv copies/ > traffic.csv`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			a.CSV = opt.CSV
			return runVerb(a, cmd, args, &opt, runStats)
		},
	}
	flags := cmd.Flags()
	flags.Var(&opt.By, "by", "group by a `FIELD` or expression of --where, such as key or value.country, or by minute, hour or day")
	flags.BoolVar(&opt.CSV, "csv", false, "print the groups, or else the topics, as CSV")
	addSelectorFlags(flags, &opt.Selectors)
	flags.Var(&opt.Values, "value-format", valueFormatHelp)
	addSchemasFlag(flags, &opt.Schemas)
	flags.BoolVar(&opt.Full, "full", false, "show all rows, and do not shorten keys and values")
	return cmd
}

func runStats(ctx context.Context, a *console.App, r *request.Request, opt *grep.StatsOptions) error {
	if opt.CSV && a.JSON {
		return exit.Usagef("--csv cannot be combined with --json")
	}
	by, err := dump.CompileGrouping(opt.By) // A mistake in it must not wait for the analysis of --lost.
	if err != nil {
		return err
	}
	paths, err := prepareSearch(ctx, a, r, &opt.Options)
	if err != nil {
		return err
	}
	return grep.Stats(ctx, a, paths, by, opt)
}
