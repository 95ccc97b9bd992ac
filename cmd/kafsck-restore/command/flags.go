package command

import (
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/cmd/kafsck-restore/restore"
	"kafsck/format/incidentdir"
	"kafsck/format/restorecall"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// options are the command line.
type options struct {
	export        string
	bootstrap     []string
	commandConfig string
	execute       bool
	wholeIncident bool // export is an incident's folder
	resetGroups   bool
	duplicates    restore.Choice
	spare         []string
	unmoved       []string
	topics        []string
	wanted        []string // --send
	giveUp        []string
	toTopic       string
	rate          float64
	receipt       string
	timeout       time.Duration
	quiet         bool
	help, version bool
	answer        string // see restorecall.Flag

	flags *pflag.FlagSet
	// typed is the command line without --execute.
	typed []string
}

const about = `Write the lost records of an export to the running Kafka cluster

Usage:
  kafsck-restore FOLDER|EXPORT --bootstrap-server HOST:9092 [--execute] [flags]

FOLDER is an incident's folder. For all its plans and exports, kafsck-restore aborts the
hanging transactions, sends the records, resets the groups, and sets back the settings that
its steps asked for. It ends with a check of the running cluster, which names every
other setting that differs from the first evidence.

EXPORT is the file or directory that "kafsck export --lost --out" wrote, in JSON Lines
or Parquet. Without --execute, kafsck-restore checks the cluster, prints what it would
send to each topic, and changes nothing.

It can also be an export of a deleted or -stray topic, which goes to the new topic of
that name or to --to-topic, or of records that retention removed.

It compares the export with the live log. An ordinary topic gets every missing record,
in order. A compacted topic gets each key's last lost value, unless someone else has
written that key since. Records of Kafka's own topics, records of transactions whose
commit is not proved, and records that are already in the log are never sent. Keys, values,
headers, timestamps and partitions are kept; offsets are new.

Groups that had read lost records would skip the records that took their offsets. They
are listed with their current offsets, and --reset-groups resets them, each only once.
It also resets a group that still has a position from a deleted topic to the log start.
A dry run records its resets, and the restore says where its own differ, and why.

A group that commits inside transactions is a pipeline. Lost output that it will write
again from its input is not sent. If that cannot be decided, its topics are held back
until you choose with --duplicates. The result names the time span in which to check its
output, and says if its input, output or commits are partly on no disk.

Records that seem to be the state of Kafka Streams, Connect or MirrorMaker 2 wait for your
choice too, and so do those of topics whose names begin with an underscore. Each
application gets its positions before and after, the offsets of the restored records and
those that it may have skipped, whether to stop it, and what to do with its local state.
--spare lets a group skip the restored copies. For that, pause the producers, let the
group catch up, and stop it.

You can stop or kill it at any moment. Run the same command again to continue; no record
is written twice. It reads back what it sent and writes a receipt. Afterwards,
"kafsck FOLDER" gives the steps that close the incident.

Examples:
  kafsck-restore lost.jsonl --bootstrap-server kafka-1:9092
  kafsck-restore lost.jsonl --bootstrap-server kafka-1:9092 --execute
  kafsck-restore lost.jsonl --bootstrap-server kafka-1:9093 --command-config client.properties
  kafsck-restore lost.jsonl --bootstrap-server kafka-1:9092 --topic orders --to-topic orders-lost

Flags:
%s
Exit codes:
  0   the checks passed; with --execute, nothing is left to do
  1   some records were held back for a transaction or a choice;
      a group could not be reset; a record is in the log twice;
      or the live check has found a problem, or lacks a permission
  2   an input or the cluster failed; the output says what was written
  4   a check failed, and nothing was written
  64  the command line is wrong
`

func newFlags(o *options) *pflag.FlagSet {
	f := pflag.NewFlagSet(program, pflag.ContinueOnError)
	f.SetOutput(io.Discard)
	f.SortFlags = false
	f.StringSliceVar(&o.bootstrap, "bootstrap-server", nil, "`HOST:PORT` of one or more brokers, separated by commas; required")
	f.BoolVar(&o.execute, "execute", false, "send the records")
	f.BoolVar(&o.resetGroups, "reset-groups", false, "with --execute, also reset the stopped groups that have skipped records or would skip them")
	f.Func("duplicates", "`allow` or avoid duplicates in the output of a pipeline or a Streams application, where the restore cannot decide", func(s string) error {
		if o.duplicates = restore.Choice(parse.Word(s)); !o.duplicates.IsValid() {
			return errors.New("want allow or avoid")
		}
		return nil
	})
	f.StringArrayVar(&o.spare, "spare", nil, "move the stopped `GROUP` past the restored copies of what it had processed; may be repeated")
	f.StringArrayVar(&o.unmoved, "no-reset", nil, "leave `GROUP` where it is for good, although it may skip records; may be repeated")
	f.StringSliceVar(&o.wanted, "send", nil, "send the records of `TOPIC`, whatever its name suggests, and even if they may have been deleted or aborted; may be repeated")
	f.StringSliceVar(&o.giveUp, "give-up", nil, "leave out the records of `TOPIC` that are held back because of its name, or because they may have been deleted or aborted; may be repeated")
	f.StringVar(&o.commandConfig, "command-config", "", "`FILE` with Kafka's client properties for TLS and SASL")
	f.StringSliceVar(&o.topics, "topic", nil, "restore only topics that match `GLOB`; may be repeated")
	f.StringVar(&o.toTopic, "to-topic", "", "send the records of one topic to the existing `TOPIC` instead")
	f.Func("rate", "send at most `N` records a second", func(s string) error {
		n, err := parse.Number(strings.TrimSuffix(s, "/s"))
		if o.rate = float64(n); err != nil || n < 1 {
			return errors.New("want a number of records a second, such as 5000")
		}
		return nil
	})
	f.StringVar(&o.receipt, "receipt", "", "write the receipt to `FILE` (default EXPORT.receipt)")
	o.timeout = 90 * time.Second
	f.Func("timeout", "wait up to `TIME` for a leader, replicas, a group to stop or a transaction to end (default 90s)", func(s string) (err error) {
		if o.timeout, err = parse.Duration(s); err != nil || o.timeout < 100*time.Millisecond {
			return errors.New("want a time such as 30s or 5m")
		}
		return nil
	})
	f.BoolVarP(&o.quiet, "quiet", "q", false, "show no progress")
	f.BoolVarP(&o.help, "help", "h", false, "show this help")
	f.BoolVar(&o.version, "version", false, "show the version")
	f.StringVar(&o.answer, restorecall.Flag, "", "answer kafsck in JSON")
	f.Lookup(restorecall.Flag).Hidden = true
	return f
}

func (o *options) usage() string { return fmt.Sprintf(about, o.flags.FlagUsagesWrapped(100)) }

var (
	addressPattern = regexp.MustCompile(`^(?:[0-9A-Za-z%._-]+://)?((?:[A-Za-z0-9_.-]+|\[[0-9A-Za-z:.%]+\]):([0-9]{1,5}))$`)
	topicPattern   = regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`)
)

func parseArguments(args []string) (*options, error) {
	o := &options{}
	o.flags = newFlags(o)
	var flags []string
	err := o.flags.ParseAll(args, func(f *pflag.Flag, value string) error {
		switch {
		case f.Name == "execute", f.Name == restorecall.Flag:
		case f.NoOptDefVal != "" && value == f.NoOptDefVal:
			flags = append(flags, "--"+f.Name)
		case f.NoOptDefVal != "":
			flags = append(flags, "--"+f.Name+"="+value)
		case value == "":
			return fmt.Errorf("--%s needs a value", f.Name)
		default:
			flags = append(flags, "--"+f.Name, value)
		}
		return o.flags.Set(f.Name, value)
	})
	switch {
	case err != nil:
		return nil, exit.Usagef("%v", err)
	case o.help || o.version:
		return o, nil
	case o.answer == restorecall.WantSurvey, o.answer == restorecall.WantBatches:
		return o, o.checkAddresses()
	case o.flags.NArg() != 1 || o.flags.Arg(0) == "":
		return nil, exit.Usagef("give an incident's folder or one export, the file that kafsck export --lost --out wrote")
	case len(o.bootstrap) == 0:
		return nil, exit.Usagef("--bootstrap-server HOST:PORT is required")
	case o.toTopic != "" && !topicPattern.MatchString(o.toTopic):
		return nil, exit.Usagef("--to-topic %q is not the name of a topic", o.toTopic)
	case restore.IsInternal(o.toTopic):
		return nil, exit.Usagef("--to-topic %s: only Kafka writes to its own topics", o.toTopic)
	}
	o.export = o.flags.Arg(0)
	o.typed = append([]string{notFlag(o.export)}, flags...)
	o.wholeIncident = incidentdir.Is(o.export)
	if o.wholeIncident && strings.Join(o.topics, "")+o.toTopic+o.receipt != "" {
		return nil, exit.Usagef("--topic, --to-topic and --receipt are for one export: give that file, and not the incident's folder")
	}
	o.resetGroups = o.resetGroups || o.wholeIncident
	return o, o.checkAddresses()
}

// receiptFor returns the default name of the receipt: beside the export, never inside it.
func receiptFor(export string) string {
	export = filepath.Clean(export)
	if name := filepath.Base(export); name == "." || name == ".." {
		export, _ = filepath.Abs(export)
	} else if strings.HasPrefix(export, "/dev/") && !strings.HasPrefix(export, "/dev/shm/") || strings.HasPrefix(export, "/proc/") {
		export = "lost"
	}
	return export + ".receipt"
}

func (o *options) checkAddresses() error {
	for i, address := range o.bootstrap {
		parts := addressPattern.FindStringSubmatch(strings.TrimSpace(address))
		if parts == nil { // not repeated: a URL may have a password in it
			return exit.Usagef("--bootstrap-server needs HOST:PORT, such as kafka-1:9092")
		}
		if port, _ := strconv.Atoi(parts[2]); port < 1 || port > math.MaxUint16 {
			return exit.Usagef("--bootstrap-server %s: there is no such port", parts[1])
		}
		if strings.HasPrefix(parts[1], "HOST:") {
			return exit.Usagef("--bootstrap-server: replace %s with the address of one of your brokers", parts[1])
		}
		o.bootstrap[i] = parts[1]
	}
	return nil
}

// selectPartitions applies --topic, and checks that --to-topic gets the records of one topic.
func (o *options) selectPartitions(export *lostfile.Export) ([]*lostfile.Partition, error) {
	var all, sources []string
	var selected []*lostfile.Partition
	unused := slices.Clone(o.topics)
	for _, p := range export.Partitions {
		matches := func(pattern string) bool { ok, _ := path.Match(strings.TrimSpace(pattern), p.Topic); return ok }
		all = append(all, p.Topic)
		if len(o.topics) > 0 && !slices.ContainsFunc(o.topics, matches) {
			continue
		}
		selected, unused = append(selected, p), slices.DeleteFunc(unused, matches)
		if p.Count > 0 && !restore.IsInternal(p.Topic) {
			sources = append(sources, p.Topic)
		}
	}
	if len(unused) > 0 {
		return nil, exit.Usagef("--topic %s matches no topic of the export%s", unused[0], words.Prefixed(", which has ", words.Some(lists.Distinct(all), 10)))
	}
	for _, topic := range slices.Concat(o.wanted, o.giveUp) {
		if !slices.Contains(sources, topic) {
			return nil, exit.Usagef("--send and --give-up need a topic with records to restore, and %s is none", topic)
		}
		if slices.Contains(o.wanted, topic) && slices.Contains(o.giveUp, topic) {
			return nil, exit.Usagef("--send and --give-up contradict each other about %s", topic)
		}
	}
	if sources = lists.Distinct(sources); o.toTopic != "" && len(sources) > 1 {
		return nil, exit.Usagef("--to-topic would mix the records of %s: select one of them with --topic", words.Some(sources, 10))
	}
	return selected, nil
}

// wantedTopics returns those of --send. A topic that begins with an underscore also counts if --topic names it.
func (o *options) wantedTopics() []string {
	named := lists.Filter(o.topics, func(topic string) bool { return strings.HasPrefix(topic, "_") && !slices.Contains(o.giveUp, topic) })
	return append(named, o.wanted...)
}

// again returns this command line, without --execute and with extra flags.
func (o *options) again(extra ...string) string {
	return visible.Command(slices.Concat([]string{program}, o.typed, extra)...)
}

// kafkaTool returns the command line of one of Kafka's tools for the same cluster.
func (o *options) kafkaTool(name string, args ...string) string {
	line := []string{name, "--bootstrap-server", strings.Join(o.bootstrap, ",")}
	if o.commandConfig != "" {
		line = append(line, "--command-config", o.commandConfig)
	}
	return visible.Command(append(line, args...)...)
}

func notFlag(path string) string {
	if strings.HasPrefix(path, "-") {
		return "./" + path
	}
	return path
}
