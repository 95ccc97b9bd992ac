package cli

import (
	"fmt"
	"iter"
	"strconv"
	"time"

	"github.com/spf13/pflag"

	"kafsck/broker"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/cli/shard"
	"kafsck/cli/statement"
	"kafsck/incident/finding"
	"kafsck/incident/txns"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/words"
)

// The flags that several verbs share, and that are no statements.
const (
	keepFlag  = "keep"
	closeFlag = "close"
	fullFlag  = "full"
	shardFlag = "shard"
)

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

func addCommandConfigFlag(f *pflag.FlagSet) {
	f.String(string(statement.CommandConfig), "", "`FILE` with client properties for TLS or SASL, for the printed commands; kafsck does not read it")
}

// addClosingFlags adds the flags of the closing check.
func addClosingFlags(f *pflag.FlagSet) {
	f.Var(new(input.FileList), string(statement.Before), "the closing check: account for every record of the first evidence in this `PATH` (repeatable)")
	f.Var(new(input.Patterns), string(statement.AcceptLoss), "give up the records that the closing check misses in the topics that match (repeatable)")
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

// versionFlag is --kafka.
type versionFlag broker.Version

func (f *versionFlag) String() string { return broker.Version(*f).String() }

func (f *versionFlag) Type() string { return "VERSION" }

func (f *versionFlag) Set(s string) error {
	v, err := broker.ParseVersion(s)
	if err == nil {
		*f = versionFlag(v)
	}
	return err
}

func addBrokerFlag(f *pflag.FlagSet) {
	f.Var(new(input.BrokerFlag), "broker", "broker id of a directory without meta.properties (repeatable)")
}

func addInputFlags(f *pflag.FlagSet) {
	addBrokerFlag(f)
	addFilterFlags(f)
}

func addFilterFlags(f *pflag.FlagSet) {
	f.Var(new(input.Patterns), "topic", "only topics that match, such as 'orders*' (repeatable)")
	f.Var(new(input.Patterns), "partition", "only partitions that match by number or name, such as 3 or 'orders-*' (repeatable)")
}

// addManifestFlag is for verbs whose answer is kept as evidence.
func addManifestFlag(f *pflag.FlagSet) {
	f.String("manifest", "", "first verify the PATHs against this `FILE` from kafsck manifest, and cite it in the output; exit code 4 if they differ")
}

func addLeaderFlag(f *pflag.FlagSet) {
	f.Var(new(request.Leaders), "leader", "the leader, regardless of the metadata: the path of its copy, or PARTITION=ID such as orders-0=2 (repeatable)")
}

// addJudgeFlags declares the statements. Every verb that judges takes all of them, so that a printed command can pass any on.
func addJudgeFlags(f *pflag.FlagSet) {
	addLeaderFlag(f)
	addCommandConfigFlag(f)
	addServerLogFlags(f)
	addKnownFlag(f)
	f.Var(new(brokerIDsFlag), "dead", "this broker's or controller's disks are gone for good, so the steps go on without them (repeatable)")
	f.Int("min-isr", 0, "`N` is min.insync.replicas in the brokers' server.properties, which the metadata does not show")
	f.Var(new(input.FileList), "server-properties", "a node's server.properties `FILE`, for its id, directories, roles, voters and topic defaults (repeatable)")
	f.Var(new(input.FileList), "acks", "`FILE` or folder of acknowledged records: JSON Lines with topic, partition, offset, and timestamp or value (repeatable)")
	f.Bool("acks-complete", false, "the --acks file is complete, so records that it does not list were not acknowledged")
	f.Bool("stopped", false, "all brokers were down when they were copied; treat those without a clean shutdown as crashed")
	f.Var(new(brokerIDsFlag), "down", "this broker was down when it was copied, whatever the metadata say, and needs a start (repeatable)")
	f.Var(new(brokerIDsFlag), "running", "this broker was running when it was copied, although the files do not show that (repeatable)")
	f.Var(new(brokerIDsFlag), "freed", "space has been freed on this broker, or its oldest records are meant to be gone (repeatable)")
	f.Var(new(brokerIDsFlag), "new-disk", "the empty log directory of this broker is on a new disk, and the old one is gone for good (repeatable)")
	f.StringArray("gone", nil, "no disk has a directory of this `PARTITION` any more, so its records count as lost (a list or a pattern; repeatable)")
	f.StringArray("retired-id", nil, "no producer uses this transactional `ID` any more, so it does not matter that its markers are rejected (repeatable)")
	f.StringArray("disputed", nil, "`NAME=deleted` or NAME=lost says what became of the disputed records of a partition or topic (repeatable)")
	f.Bool("no-outage", false, "do not stop a running broker to extend replicas; their records are exported and restored instead")
	f.Var(new(input.FileList), "saved", "an export `FILE` that has lost records; the steps then restore it, and ask only for the records that it lacks (repeatable)")
	f.Var(new(input.FileList), "applied", "a plan `FILE` that has been applied, while its brokers are still down; the steps then include those that it left (repeatable)")
}

func addKnownFlag(f *pflag.FlagSet) {
	f.Var(new(input.FileList), "known", "`FILE` of known losses, which then do not affect the exit code: a kafsck-restore receipt, earlier loss --json output, or the folder of an incident (repeatable)")
}

func addServerLogFlags(f *pflag.FlagSet) {
	f.Var(new(input.ServerLogFlag), "server-log", "a broker's server.log, or a folder of such logs; use ID=FILE if the log does not show the broker id (repeatable)")
	f.String("server-log-zone", "UTC", "time `ZONE` for --server-log timestamps that have none, such as +02:00 or Europe/Berlin")
}

func addAllFlag(f *pflag.FlagSet, all *bool) {
	f.BoolVar(all, "all", false, "also show differences that are only due to compaction")
}

func addFailOnFlag(f *pflag.FlagSet, failOn *finding.Severity) {
	*failOn = finding.Warning
	f.Var((*severityFlag)(failOn), "fail-on", "lowest severity that gives exit code 1: note, warning, damage or loss")
}

// addKafkaFlag is for verbs that assume the newest release unless they learn of another.
func addKafkaFlag(f *pflag.FlagSet, help string) {
	f.Var(new(versionFlag(broker.Latest)), "kafka", help)
}

// addReleaseFlag is --kafka for verbs that go by the inputs.
func addReleaseFlag(f *pflag.FlagSet) {
	f.Var(new(versionFlag), "kafka", "the `RELEASE` of Kafka that will start, such as 4.4 before an upgrade (default: what the inputs show)")
	f.Lookup("kafka").DefValue = ""
}

// addMaxTimeoutFlag is for the verbs that report hanging transactions.
func addMaxTimeoutFlag(f *pflag.FlagSet) {
	f.Var(new(durationFlag(txns.MaxTransactionTimeout)), string(statement.MaxTimeout), "the brokers' transaction.max.timeout.ms, as a `DURATION`")
}

func addRemoteSegmentsFlag(f *pflag.FlagSet) {
	f.Var(new(input.RemoteListFlag), "remote-segments", "a partition's remote segments, if __remote_log_metadata is not among the inputs: "+
		"the leader epoch index of the newest one, or a JSON list with startOffset, endOffset and epochs (repeatable)")
}

// addFullFlag gives --full to a verb whose text is summarised when many partitions are affected.
func addFullFlag(f *pflag.FlagSet) {
	f.Bool(fullFlag, false, "show every affected partition instead of a summary")
}

func addShardFlag(f *pflag.FlagSet) {
	f.Var(new(shard.Spec), shardFlag, "check only part K of N of the partitions, counting from 1; kafsck merge combines the shards' --json output")
}
