package cli

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/parse"
	"kafsck/logdir"
)

// brokerFlag is --broker ID=PATH, repeatable.
type brokerFlag []logdir.BrokerID

func (f *brokerFlag) String() string { return "" }
func (f *brokerFlag) Type() string   { return "ID=PATH" }

func (f *brokerFlag) Set(s string) error {
	id, p, ok := strings.Cut(s, "=")
	n, err := strconv.ParseInt(id, 10, 32)
	if !ok || err != nil || n < 0 || p == "" {
		return fmt.Errorf("want ID=PATH, such as 1=copies/host-a")
	}
	*f = append(*f, logdir.BrokerID{Path: p, ID: int32(n)})
	return nil
}

// leaderFlag is --leader TOPIC-PARTITION=ID, repeatable.
type leaderFlag map[string]int32

func (f *leaderFlag) String() string { return "" }
func (f *leaderFlag) Type() string   { return "PARTITION=ID" }

func (f *leaderFlag) Set(s string) error { return eachItem(s, f.add) }

func (f *leaderFlag) add(s string) error {
	i := strings.LastIndexByte(s, '=')
	name := s[:max(i, 0)]
	id, err := strconv.ParseInt(s[i+1:], 10, 32)
	if err != nil || id < 0 || !isPartitionName(name) {
		return fmt.Errorf("want PARTITION=ID, such as orders-0=2")
	}
	if *f == nil {
		*f = leaderFlag{}
	}
	(*f)[name] = int32(id)
	return nil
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

// inputOptions say which inputs are looked at.
type inputOptions struct {
	brokers    brokerFlag
	topics     globFlag
	partitions globFlag
	manifest   string
}

func (o *inputOptions) addFlags(f *pflag.FlagSet) {
	f.Var(&o.brokers, "broker", "broker id of a directory without meta.properties (repeatable)")
	f.Var(&o.topics, "topic", "only topics that match, such as 'orders*' (repeatable)")
	f.Var(&o.partitions, "partition", "only partitions that match by number or name, such as 3 or 'orders-*' (repeatable)")
}

// addManifest is for verbs whose answer is kept as evidence.
func (o *inputOptions) addManifest(f *pflag.FlagSet) {
	f.StringVar(&o.manifest, "manifest", "", "hold the PATHs against this `FILE` of kafsck manifest first, and cite it; exit code 4 if they differ")
}

// judgeOptions steer the judgement.
type judgeOptions struct {
	leaders          leaderFlag
	minISR           int
	serverProperties fileList
	acks             fileList
	acksComplete     bool
	serverLogs       serverLogFlag
	serverLogZone    string
	all              bool
	failOn           severityFlag
}

func (o *judgeOptions) addFlags(f *pflag.FlagSet) {
	f.Var(&o.leaders, "leader", "take this broker as the leader, whatever the metadata say, such as orders-0=2 (repeatable)")
}

func (o *judgeOptions) addGradeFlags(f *pflag.FlagSet) {
	f.IntVar(&o.minISR, "min-isr", 0, "the brokers' static min.insync.replicas is `N` (it is not in the metadata)")
	f.Var(&o.serverProperties, "server-properties", "read min.insync.replicas, unclean.leader.election.enable and transaction.max.timeout.ms from this `FILE`")
	f.Var(&o.acks, "acks", "acknowledged records are in this `FILE` or folder (JSON Lines, see docs/json.md; repeatable)")
	f.BoolVar(&o.acksComplete, "acks-complete", false, "nothing is missing from the --acks file: what it does not list was not acknowledged")
	o.addServerLogFlags(f)
}

func (o *judgeOptions) addServerLogFlags(f *pflag.FlagSet) {
	f.Var(&o.serverLogs, "server-log", "a broker's own text log, or a folder of them; ID=FILE where its lines do not name the broker (repeatable)")
	f.StringVar(&o.serverLogZone, "server-log-zone", "UTC", "time `ZONE` of --server-log lines that name none, such as +02:00 or Europe/Berlin")
}

func (o *judgeOptions) addAllFlag(f *pflag.FlagSet) {
	f.BoolVar(&o.all, "all", false, "also the differences that cleaning at different times explains")
}

func (o *judgeOptions) addFailOnFlag(f *pflag.FlagSet) {
	o.failOn = severityFlag(finding.Warning)
	f.Var(&o.failOn, "fail-on", "lowest severity that sets exit bit 1: note, warning, damage or loss")
}

// options reads the files that the flags name. A file that the user named and
// that cannot be used is bad usage: the answer would not be the one asked for.
func (o *judgeOptions) options(cmd *cobra.Command) (incident.Options, error) {
	opt := incident.Options{Leaders: o.leaders, All: o.all}
	if cmd.Flags().Changed("min-isr") {
		if o.minISR < 1 {
			return opt, usagef("--min-isr %d: want a number above 0", o.minISR)
		}
		opt.MinISR, opt.MinISRSource = o.minISR, "--min-isr"
	}
	if len(o.serverProperties) > 0 {
		if opt.MinISR > 0 {
			return opt, usagef("--min-isr and --server-properties say the same; give one of them")
		}
		if err := appOf(cmd).readServerProperties(o.serverProperties, &opt); err != nil {
			return opt, err
		}
	}
	if o.acksComplete && len(o.acks) == 0 {
		return opt, usagef("--acks-complete needs --acks FILE")
	}
	var err error
	if opt.Acks, err = appOf(cmd).readAcks(o.acks, o.acksComplete); err != nil {
		return opt, err
	}
	if opt.MaxTransactionTimeout, err = maxTransactionTimeout(cmd, opt.ServerProperties); err != nil {
		return opt, err
	}
	opt.ServerLogs, err = o.readServerLogs(cmd)
	return opt, err
}
