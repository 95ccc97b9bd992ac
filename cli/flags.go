package cli

import (
	"fmt"
	"iter"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"kafsck/broker"
	"kafsck/cli/internal/input"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/base/exit"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/parse"
	"kafsck/internal/base/words"
	"kafsck/serverlog"
)

// leaderFlag is --leader TOPIC-PARTITION=ID, repeatable.
type leaderFlag map[string]int32

func (f *leaderFlag) String() string { return "" }
func (f *leaderFlag) Type() string   { return "PARTITION=ID" }

func (f *leaderFlag) Set(s string) error { return eachItem(s, f.add) }

func (f *leaderFlag) add(s string) error {
	i := strings.LastIndexByte(s, '=')
	name := s[:max(i, 0)]
	id, err := strconv.ParseInt(s[i+1:], 10, 32)
	if err != nil || id < 0 || !input.IsPartitionName(name) {
		return fmt.Errorf("want PARTITION=ID, such as orders-0=2")
	}
	if *f == nil {
		*f = leaderFlag{}
	}
	(*f)[name] = int32(id)
	return nil
}

func (f leaderFlag) values() (values []string) {
	for name, id := range sorted(f) {
		values = append(values, fmt.Sprintf("%s=%d", name, id))
	}
	return values
}

// brokerIDsFlag is a repeatable list of broker ids.
type brokerIDsFlag []int32

func (f *brokerIDsFlag) String() string { return words.Join(*f, ",") }
func (f *brokerIDsFlag) Type() string   { return "ID" }

func (f *brokerIDsFlag) Set(s string) error {
	return eachItem(s, func(item string) error {
		id, err := strconv.ParseInt(item, 10, 32)
		if err != nil || id < 0 {
			return fmt.Errorf("want a broker's id, such as 3")
		}
		*f = lists.Distinct(append(*f, int32(id)))
		return nil
	})
}

// eachItem adds every item of a list to a repeatable flag.
func eachItem(list string, add func(item string) error) error {
	for _, item := range parse.List(list) {
		if err := add(item); err != nil {
			return err
		}
	}
	return nil
}

// durationFlag is a length of time.
type durationFlag time.Duration

func (f *durationFlag) String() string { return time.Duration(*f).String() }
func (f *durationFlag) Type() string   { return "duration" }

func (f *durationFlag) Set(s string) error {
	d, err := parse.Duration(s)
	*f = durationFlag(d)
	return err
}

// severityFlag is --fail-on.
type severityFlag finding.Severity

func (f *severityFlag) String() string { return finding.Severity(*f).String() }
func (f *severityFlag) Type() string   { return "SEVERITY" }

func (f *severityFlag) Set(s string) error {
	v, ok := finding.ParseSeverity(parse.Word(s))
	if !ok {
		return fmt.Errorf("want note, warning, damage or loss")
	}
	*f = severityFlag(v)
	return nil
}

func addInputFlags(o *input.Options, f *pflag.FlagSet) {
	f.Var(&o.Brokers, "broker", "broker id of a directory without meta.properties (repeatable)")
	f.Var(&o.Topics, "topic", "only topics that match, such as 'orders*' (repeatable)")
	f.Var(&o.Partitions, "partition", "only partitions that match by number or name, such as 3 or 'orders-*' (repeatable)")
}

// addManifestFlag is for verbs whose answer is kept as evidence.
func addManifestFlag(o *input.Options, f *pflag.FlagSet) {
	f.StringVar(&o.Manifest, "manifest", "", "first verify the PATHs against this `FILE` from kafsck manifest, and cite it in the output; exit code 4 if they differ")
}

// judgeOptions steer the judgement.
type judgeOptions struct {
	leaders          leadersFlag
	minISR           int
	serverProperties input.FileList
	acks             input.FileList
	acksComplete     bool
	known            input.FileList
	serverLogs       input.ServerLogFlag
	serverLogZone    string
	unfilteredLogs   bool // --topic and --partition do not select the lines of server logs
	all              bool
	failOn           severityFlag
	release          versionFlag
}

func (o *judgeOptions) addFlags(f *pflag.FlagSet) {
	o.leaders.addTo(f)
	f.Var(new(brokerIDsFlag), "dead", "this broker's or controller's disks are gone for good, so the steps go on without them (repeatable)")
	addCommandConfigFlag(f)
}

const commandConfigFlag = "command-config"

func addCommandConfigFlag(f *pflag.FlagSet) {
	f.String(commandConfigFlag, "", "`FILE` with client properties for TLS or SASL, for the printed commands; kafsck does not read it")
}

// commandConfigOf returns the value of --command-config, or "" if the verb lacks it.
func commandConfigOf(cmd *cobra.Command) string {
	file, _ := cmd.Flags().GetString(commandConfigFlag)
	return file
}

const serverPropertiesHelp = "a node's server.properties `FILE`, for its id, directories, roles, voters and topic defaults (repeatable)"

func (o *judgeOptions) addGradeFlags(f *pflag.FlagSet) {
	f.IntVar(&o.minISR, "min-isr", 0, "`N` is min.insync.replicas in the brokers' server.properties, which the metadata does not show")
	f.Var(&o.serverProperties, "server-properties", serverPropertiesHelp)
	f.Var(&o.acks, "acks", "`FILE` or folder of acknowledged records: JSON Lines with topic, partition, offset, and timestamp or value (repeatable)")
	f.BoolVar(&o.acksComplete, "acks-complete", false, "the --acks file is complete, so records that it does not list were not acknowledged")
	o.addStoppedFlag(f)
	o.addServerLogFlags(f)
	o.addKnownFlag(f)
}

const (
	savedFlag   = "saved"
	appliedFlag = "applied"
)

func (o *judgeOptions) addStoppedFlag(f *pflag.FlagSet) {
	f.Bool("stopped", false, "all brokers were down when they were copied; treat those without a clean shutdown as crashed")
	f.Var(new(brokerIDsFlag), "down", "this broker was down when it was copied, whatever the metadata say, and needs a start (repeatable)")
	f.Var(new(brokerIDsFlag), "running", "this broker was running when it was copied, although the files do not show that (repeatable)")
	f.Var(new(brokerIDsFlag), "freed", "space has been freed on this broker, which a full disk had stopped (repeatable)")
	f.Var(new(brokerIDsFlag), "new-disk", "the empty log directory of this broker is on a new disk, and the old one is gone for good (repeatable)")
	f.StringArray("gone", nil, "no disk has a directory of this `PARTITION` any more, so its records count as lost (a list or a pattern; repeatable)")
	f.StringArray("retired-id", nil, "no producer uses this transactional `ID` any more, so it does not matter that its markers are rejected (repeatable)")
	f.Bool("no-outage", false, "do not stop a running broker to extend replicas; their records are exported and restored instead")
	f.Var(new(input.FileList), savedFlag, "an export `FILE` that has lost records; the steps then restore it, and ask only for the records that it lacks (repeatable)")
	f.Var(new(input.FileList), appliedFlag, "a plan `FILE` that has been applied, while its brokers are still down; the steps then include those that it left (repeatable)")
}

func (o *judgeOptions) addKnownFlag(f *pflag.FlagSet) {
	f.Var(&o.known, "known", "`FILE` of known losses, which then do not affect the exit code: a kafsck-restore receipt, earlier loss --json output, or the folder of an incident (repeatable)")
}

func (o *judgeOptions) addServerLogFlags(f *pflag.FlagSet) {
	f.Var(&o.serverLogs, "server-log", "a broker's server.log, or a folder of such logs; use ID=FILE if the log does not show the broker id (repeatable)")
	f.StringVar(&o.serverLogZone, "server-log-zone", "UTC", "time `ZONE` for --server-log timestamps that have none, such as +02:00 or Europe/Berlin")
}

// addClosingFlags adds the flags of the closing check.
func addClosingFlags(f *pflag.FlagSet) {
	f.Var(new(input.FileList), beforeFlag, "the closing check: account for every record of the first evidence in this `PATH` (repeatable)")
	f.Var(new(input.Patterns), acceptFlag, "give up the records that the closing check misses in the topics that match (repeatable)")
}

// sizeFlag is a size that is kept as it was typed.
type sizeFlag string

func (f *sizeFlag) String() string { return string(*f) }
func (f *sizeFlag) Type() string   { return "SIZE" }

func (f *sizeFlag) Set(s string) error {
	_, err := parse.Size(s)
	*f = sizeFlag(s)
	return err
}

func (o *judgeOptions) addAllFlag(f *pflag.FlagSet) {
	f.BoolVar(&o.all, "all", false, "also show differences that are only due to compaction")
}

func (o *judgeOptions) addFailOnFlag(f *pflag.FlagSet) {
	o.failOn = severityFlag(finding.Warning)
	f.Var(&o.failOn, "fail-on", "lowest severity that gives exit code 1: note, warning, damage or loss")
}

func (o *judgeOptions) addReleaseFlag(f *pflag.FlagSet) {
	f.Var(&o.release, "kafka", "the `RELEASE` of Kafka that will start, such as 4.4 before an upgrade (default: what the inputs show)")
	f.Lookup("kafka").DefValue = ""
}

// options reads the files that the flags name. A named file that cannot be used is a usage error, because the answer
// would ignore evidence that the user supplied.
func (o *judgeOptions) options(cmd *cobra.Command) (incident.Options, error) {
	opt := incident.Options{Leaders: o.leaders.ids, All: o.all, Release: broker.Version(o.release), CommandConfig: commandConfigOf(cmd)}
	statedOf(cmd).Apply(&opt)
	if cmd.Flags().Changed("min-isr") {
		if o.minISR < 1 {
			return opt, exit.Usagef("--min-isr %d: want a number above 0", o.minISR)
		}
		opt.MinISR, opt.MinISRSource = o.minISR, "--min-isr"
	}
	if len(o.serverProperties) > 0 {
		if opt.MinISR > 0 {
			return opt, exit.Usagef("--min-isr and --server-properties both set min.insync.replicas; give one of them")
		}
		if err := input.ReadServerProperties(appOf(cmd), o.serverProperties, &opt); err != nil {
			return opt, err
		}
	}
	if o.acksComplete && len(o.acks) == 0 {
		return opt, exit.Usagef("--acks-complete needs --acks FILE")
	}
	var err error
	if opt.Acks, err = input.ReadAcks(appOf(cmd), o.acks, o.acksComplete); err != nil {
		return opt, err
	}
	if opt.Known, err = input.ReadKnown(appOf(cmd), o.known); err != nil {
		return opt, err
	}
	if opt.MaxTransactionTimeout, err = maxTransactionTimeout(cmd, opt.ServerProperties); err != nil {
		return opt, err
	}
	opt.ServerLogs, err = o.readServerLogs(cmd)
	return opt, err
}

// addFullFlag gives --full to a verb whose text is summarised when many partitions are affected.
func addFullFlag(cmd *cobra.Command) {
	cmd.Flags().Bool("full", false, "show every affected partition instead of a summary")
}

// sorted iterates over a map in the order of its keys.
func sorted[V any](m map[string]V) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		for _, k := range lists.SortedKeys(m) {
			if !yield(k, m[k]) {
				return
			}
		}
	}
}

// readServerLogs reads the logs of --server-log in the zone of --server-log-zone.
func (o *judgeOptions) readServerLogs(cmd *cobra.Command) ([]*serverlog.File, error) {
	zone, err := serverLogZone(o.serverLogZone)
	if err != nil {
		return nil, err
	}
	if cmd.Flags().Changed("server-log-zone") && len(o.serverLogs) == 0 {
		return nil, exit.Usagef("--server-log-zone needs --server-log FILE")
	}
	opt := serverlog.Options{Zone: zone}
	if !o.unfilteredLogs {
		opt.Match = selectionOf(cmd)
	}
	return input.ReadServerLogs(cmd.Context(), appOf(cmd), o.serverLogs, opt)
}

func serverLogZone(name string) (*time.Location, error) {
	if name == "" {
		return time.UTC, nil
	}
	zone, err := serverlog.ParseZone(name)
	if err != nil {
		return nil, exit.Usagef("--server-log-zone %s: want UTC, an offset such as +02:00, or a name that this machine knows, such as Europe/Berlin", name)
	}
	return zone, nil
}

// selectionOf is what --topic and --partition of a command select.
func selectionOf(cmd *cobra.Command) func(topic string, partition int32) bool {
	patterns := func(flag string) input.Patterns {
		if f := cmd.Flags().Lookup(flag); f != nil {
			return *f.Value.(*input.Patterns)
		}
		return nil
	}
	return (&input.Options{Topics: patterns("topic"), Partitions: patterns("partition")}).Selects
}
