package cli

import (
	"math"

	"github.com/spf13/cobra"

	"kafsck/internal/console"
	"kafsck/internal/dump"
	"kafsck/internal/words"
	"kafsck/report"
)

func newDumpCommand(a *console.App) *cobra.Command {
	opt := dump.Options{Values: dump.ValueFormat(report.ValueAuto)}
	cmd := &cobra.Command{
		Use:   "dump FILE|PATH...",
		Short: "Show what is in log segments, index files and checkpoint files",
		Long: `Show what is in the files of a broker: each batch of a log segment on a line, with
--records each record below its batch; each entry of an index file or a producer
snapshot on a line; and the text files as tables.

A FILE is shown whatever else lies beside it; - is standard input.
A PATH is a partition directory or a
log directory, of which every .log file and every text file is shown, and with
--indexes the index files and producer snapshots too.

Bytes in a segment that are no batch are shown as what they are: zeros, the torn
end of a batch, junk, or a whole batch that is not part of the log. The unused rest
of a preallocated index file is counted.

Of several ranges all must hold. What has no offset, position or time of its own
is in no such range: a .index has no times, a .timeindex no positions. A batch has
the times from that of its first record to the largest; with --records each record
counts.

` + dump.WhereHelp() + dump.KnownFiles() + exitHelp(
			"0  done; the zeros or the torn batch that a kill leaves at the end of a log are no findings",
			"1  a CRC does not verify, bytes or records cannot be decoded, an index file does not end with an entry\n     or has a value below 0, or Kafka would refuse a file",
			"2  something could not be read, is no file that dump knows, or is beyond a limit of kafsck (3: both)"),
		Example: `  kafsck dump broker-1/orders-0
  kafsck dump --records --offsets 100..199 broker-1/orders-0/00000000000000000000.log
  kafsck dump --records --json orders-0 | jq -r 'select(.type == "record") | .value'
  kafsck dump --records broker-1/__cluster_metadata-0
  kafsck dump broker-1/orders-0/00000000000000000000.index
  kafsck dump --epochs 7.. --where 'codec == "zstd" && producerId == 4000' broker-1/orders-0
  kafsck dump --records --where 'header("trace") == "a17" || value == nil' broker-1/orders-0
  kafsck dump --indexes --times 2026-11-30T01:52:00Z..2026-11-30T01:53:00Z broker-1/orders-0`,
		Args: needArgs(math.MaxInt, "a FILE or PATH"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return dump.Run(cmd.Context(), a, args, &opt)
		},
	}
	flags := cmd.Flags()
	addInputFlags(&opt.Input, flags)
	flags.BoolVar(&opt.Records, "records", false, "show the records of each batch")
	flags.BoolVar(&opt.Indexes, "indexes", false, "of a PATH, show also .index, .timeindex, .txnindex and .snapshot files")
	flags.Var(&opt.Offsets, "offsets", "only batches, records and entries with offsets `A..B`, both included; A.., ..B or N")
	flags.Var(&opt.Positions, "positions", "only what touches the bytes `A..B` of the .log: batches, and entries of its .index")
	flags.Var(&opt.Times, "times", "only batches, records and entries with timestamps `A..B`: dates, times, or a count since 1970")
	flags.Var(&opt.Epochs, "epochs", "only batches and records of the leader epochs `A..B`, both included; A.., ..B or N")
	flags.Var(&opt.Where, "where", "only lines of which this `EXPR` holds: 'codec == \"zstd\" && offset >= 1000'; see above")
	flags.Var(&opt.Values, "value-format", "how keys and values are shown: "+words.Join(report.ValueFormats, ", ")+"; JSON has base64")
	flags.BoolVar(&opt.Full, "full", false, "do not cut long keys, values and lists")
	flags.BoolVar(&opt.Strict, "strict", false, "exit 1 for records of a type or version that kafsck does not know, and name each")
	flags.Var(&opt.As, "as", "decode every FILE as this `KIND`, whatever its name: "+words.Join(dump.Kinds, ", "))
	addDumpFormat(a, cmd)
	return cmd
}
