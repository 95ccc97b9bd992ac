package cli

import (
	"cmp"
	"context"
	"math"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/dump"
	"kafsck/cli/dumpcompat"
	"kafsck/cli/request"
	"kafsck/internal/exit"
	"kafsck/internal/words"
	"kafsck/report/dumptext"
)

var valueFormatHelp = "how keys and values are shown: " + words.Join(dumptext.ValueFormats, ", ") + "; in JSON, text adds keyText and valueText"

type dumpOptions struct {
	dump.Options
	format string
	// kafka has the options of kafka-dump-log, and ownFlags names all others.
	kafka    dumpcompat.Options
	ownFlags []string
}

func newDumpCommand(a *console.App) *cobra.Command {
	o := &dumpOptions{Options: dump.Options{Values: dump.ValueFormat(dumptext.ValueAuto)}}
	cmd := &cobra.Command{
		Use:   "dump FILE|PATH...",
		Short: "Show what is in log segments, index files and checkpoint files",
		Long: `Show the contents of a broker's files: one line for each batch of a log segment
(with --records or one offset, also for each record), one for each entry of an
index or producer snapshot, and text files as tables. A FILE is shown on its own; - is
standard input. Of a partition or log directory, the .log files and text files are
shown, and with --indexes also the index files and producer snapshots.
--format value copies a value to a file; in kafsck tui, y v copies it to the clipboard.

Bytes outside the batches of a log are labelled: zeros, a partly written batch, junk,
or an intact batch that is not part of the log. The unused part of a preallocated index
is counted.

A line is shown only if it matches every range that you give. So --times hides all
.index entries, and --positions hides all .timeindex entries. A batch covers the
times from its first record to its maximum timestamp. With --records, each record
is tested separately. --first and --last count the matching records of each partition
directory or FILE. Long values are shortened only on a terminal.

Where --offsets finds no record, dump says why: below the log start, compacted, a marker,
lost, in the remote tier or not yet written. The cluster metadata and --server-log add
the reason and the time. It also says where a record has taken the offset of a lost one.
Of a large segment, --offsets reads only the part that the index gives;
add --positions 0.. to read all of it.

A search with --where says how many records it searched, and names what it could not
search. To find a text in any record, with one line for all replicas, use kafsck grep.

ZooKeeper's files are shown by transaction or by node, with --records also their data.
Kafka's credentials are hidden. --offsets selects zxids there, as decimal numbers.

` + schemaHelp + dump.WhereHelp() + dump.KnownFiles() + exitHelp(
			"0  done; zeros or a partly written batch at the end of a log are normal after a crash",
			"1  a CRC does not match, something cannot be decoded, an index has a partial entry\n     or a negative value, or Kafka would reject a file",
			"2  something could not be read, is of an unknown kind, or exceeds a limit of kafsck (3: both)"),
		Example: `  kafsck dump broker-1/orders-0
  kafsck dump --records --offsets 100..199 broker-1/orders-0/00000000000000000000.log
  kafsck dump --last 10 broker-1/orders-0
  kafsck dump --format value --offsets 4711 broker-1/orders-0 > value.bin
  kafsck dump --lost --topic orders --key order-17 copies/
  kafsck dump --records --json --value-format text orders-0 | jq -r '.valueText // empty'
  kafsck dump --value-format schema --topic orders --where 'value.total > 100' copies/
  kafsck dump --records broker-1/__cluster_metadata-0
  kafsck dump broker-1/orders-0/00000000000000000000.index
  kafsck dump --epochs 7.. --where 'codec == "zstd" && producerId == 4000' broker-1/orders-0
  kafsck dump --where 'header("trace") == "a17" || value == nil' broker-1/orders-0
  kafsck dump --indexes --times 2026-11-30T01:52:00Z..2026-11-30T01:53:00Z broker-1/orders-0`,
		Args: func(cmd *cobra.Command, args []string) error {
			if err := o.checkFormat(a, cmd.Flags()); err != nil || o.format == "kafka" {
				return err
			}
			return needArgs(math.MaxInt, "a FILE or PATH")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			o.kafka.DecoderGiven = cmd.Flags().Changed("key-decoder-class") || cmd.Flags().Changed("value-decoder-class")
			return runVerb(a, cmd, args, o, runDump)
		},
	}
	flags := cmd.Flags()
	addSelectorFlags(flags, &o.Selectors)
	flags.BoolVar(&o.Records, "records", false, "show the records of each batch")
	flags.BoolVar(&o.Indexes, "indexes", false, "for a PATH, also show .index, .timeindex, .txnindex and .snapshot files")
	flags.Var(&o.Positions, "positions", "only batches and .index entries that overlap the byte range `A..B` of the .log")
	flags.Var(&o.Values, "value-format", valueFormatHelp)
	addSchemasFlag(flags, &o.Schemas)
	flags.BoolVar(&o.Full, "full", false, "do not shorten long keys, values, lists and rows on a terminal")
	flags.BoolVar(&o.Strict, "strict", false, "list records of an unknown type or version, and exit with 1 if there are any")
	flags.Var(&o.As, "as", "decode every FILE as this `KIND`, whatever its name: "+words.Join(dump.Kinds, ", "))
	addServerLogFlags(flags)
	addDumpFormat(cmd, o)
	return cmd
}

func runDump(ctx context.Context, a *console.App, r *request.Request, o *dumpOptions) (err error) {
	opt := &o.Options
	switch o.format {
	case "json":
		a.JSON = true
	case "value":
		opt.OnlyValues = true
	case "kafka":
		for _, text := range newerKafka(newerReleaseNote(r.Kafka)) {
			a.Complain("%s", text)
		}
		o.kafka.Release = cmp.Or(r.Kafka, dumpcompat.DefaultRelease)
		return dumpcompat.Run(ctx, a, r.Paths, &o.kafka)
	}
	paths, err := prepareSearch(ctx, a, r, opt)
	if err != nil {
		return err
	}
	opt.SkipsEarlierEvidence = r.Folder != nil && len(r.Folder.Rounds) > 1 && !opt.Lost
	if opt.ServerLogs, err = r.ReadServerLogs(ctx, a); err != nil {
		return err
	}
	if len(opt.ServerLogs) > 0 && !opt.Offsets.Given && r.Folder == nil {
		return exit.Usagef("--server-log needs --offsets, because dump uses it only to say why those have no record")
	}
	return dump.Run(ctx, a, paths, opt)
}
