package cli

import (
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"kafsck/cli/console"
	"kafsck/cli/dumpcompat"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
	"kafsck/report/dumptext"
)

// dumpFormats are the values of --format.
var dumpFormats = []string{"text", "json", "value", "kafka"}

const formatHelp = `
--format value writes only the values, as they are stored. If there are several, each
ends with a newline. A record is written once, however many replicas have it. On a
terminal, control characters are escaped. Kafka's own logs are left out unless you name
or select them.

--format kafka matches kafka-dump-log of Kafka 4.3.1 byte for byte and takes the same
options (listed below), so a script only has to change the program name: each of them
implies this format. With --kafka 4.4 it matches that release, which prints
transactionStatus as a name. Where kafka-dump-log would stop with an exception, kafsck
says so on stderr and continues. Where kafka-dump-log reports a false mismatch or gap,
kafsck explains that on stderr.
Secrets in metadata records are shown, as in kafka-dump-log. The exit code is 2 if
something could not be read, otherwise 0.
`

// addDumpFormat adds --format, and the options of kafka-dump-log, to dump.
func addDumpFormat(cmd *cobra.Command, o *dumpOptions) {
	flags := cmd.Flags()
	o.ownFlags = ownFlags(flags)
	flags.StringVar(&o.format, "format", "text", "output as `FORMAT`: "+strings.Join(dumpFormats, ", ")+" (like kafka-dump-log); \"json\" is the same as --json")
	addDumpLogFlags(&o.kafka, flags)
	cmd.Long = strings.Replace(cmd.Long, "\nExit codes:", formatHelp+"\nExit codes:", 1)
	cmd.Example += "\n  kafsck dump --format kafka --print-data-log --files orders-0/00000000000000000000.log"
}

// checkFormat refuses the flags that do not go with --format.
func (o *dumpOptions) checkFormat(a *console.App, flags *pflag.FlagSet) error {
	if name := firstGiven(flags, kafkaFlagNames...); name != "" && name != "kafka" && !flags.Changed("format") {
		o.format = "kafka"
	}
	switch o.format = parse.Word(o.format); {
	case !slices.Contains(dumpFormats, o.format):
		return exit.Usagef("--format %s: want %s", o.format, strings.Join(dumpFormats, ", "))
	case o.format == "kafka":
		if name := firstGiven(flags, o.ownFlags...); name != "" {
			return exit.Usagef("--%s cannot be used with --format kafka, which takes only the options of kafka-dump-log", name)
		}
		if a.JSON {
			return exit.Usagef("--json and --format kafka cannot be combined")
		}
		return nil
	case flags.Changed("format") && o.format != "json" && a.JSON:
		return exit.Usagef("--json and --format %s cannot be combined", o.format)
	case o.format == "value":
		if name := firstGiven(flags, "value-format", "indexes"); name != "" {
			return exit.Usagef("--%s cannot be used with --format value, which writes only the stored values", name)
		}
	}
	if name := firstGiven(flags, kafkaFlagNames...); name != "" {
		return exit.Usagef("--%s is an option of kafka-dump-log: it needs --format kafka", name)
	}
	return nil
}

// ownFlags lists the flags that were defined before this point.
func ownFlags(flags *pflag.FlagSet) []string {
	var names []string
	flags.VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
	return names
}

// kafkaFlagNames are the flags that mean something with --format kafka only.
var kafkaFlagNames = []string{
	"files", "deep-iteration", "print-data-log", "skip-record-metadata", "verify-index-only", "index-sanity-check", "max-message-size", "max-bytes",
	"offsets-decoder", "transaction-log-decoder", "cluster-metadata-decoder", "remote-log-metadata-decoder", "share-group-state-decoder",
	"key-decoder-class", "value-decoder-class", "kafka",
}

func addDumpLogFlags(k *dumpcompat.Options, flags *pflag.FlagSet) {
	const only = "with --format kafka: "
	flags.Var(new(versionFlag(dumpcompat.DefaultRelease)), "kafka", only+"match the output of kafka-dump-log from this `RELEASE`, 4.3 or later")
	flags.StringArrayVar(&k.Files, "files", nil, only+"the `FILES` to dump, separated by commas; the same as FILE...")
	flags.BoolVar(&k.Deep, "deep-iteration", false, only+"also print a line for each record")
	flags.BoolVar(&k.Print, "print-data-log", false, only+"also print the keys and values of the records")
	flags.BoolVar(&k.SkipMetadata, "skip-record-metadata", false, only+"print only the keys and values of records")
	flags.BoolVar(&k.VerifyOnly, "verify-index-only", false, only+"check index files against the log without printing their entries")
	flags.BoolVar(&k.SanityOnly, "index-sanity-check", false, only+"only check index files as a starting broker does")
	flags.Int32Var(&k.MaxMessageSize, "max-message-size", 5<<20, only+"how many `BYTES` to search for a batch at the position of an index entry")
	flags.Int32Var(&k.MaxBytes, "max-bytes", math.MaxInt32, only+"read the first `BYTES` of a log")
	flags.BoolVar(&k.Offsets, "offsets-decoder", false, only+"records of __consumer_offsets as JSON")
	flags.BoolVar(&k.Transactions, "transaction-log-decoder", false, only+"records of __transaction_state as JSON")
	flags.BoolVar(&k.Metadata, "cluster-metadata-decoder", false, only+"records of __cluster_metadata as JSON")
	flags.BoolVar(&k.Remote, "remote-log-metadata-decoder", false, only+"records of __remote_log_metadata as text")
	flags.BoolVar(&k.Share, "share-group-state-decoder", false, only+"records of __share_group_state as JSON")
	flags.StringVar(&k.KeyDecoder, "key-decoder-class", dumpcompat.DecoderPackage+string(dumptext.StringDecoder), only+"`CLASS` that decodes keys")
	flags.StringVar(&k.ValueDecoder, "value-decoder-class", dumpcompat.DecoderPackage+string(dumptext.StringDecoder), only+"`CLASS` that decodes values")
}
