package cli

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"kafsck/broker"
	"kafsck/cli/internal/console"
	"kafsck/cli/internal/input"
	"kafsck/cli/internal/request"
	"kafsck/cli/internal/statement"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/logdir"
)

// This file serves the verbs that do not take a request yet.

// convertedVerbs take a request.
var convertedVerbs = []string{"ls", "epochs", "check", "loss", "diff", "", "verdict", "report", "txns", "groups", "history", "predict start", "predict leader", "predict catchup", "usage", "dump", "grep", "export", "tui", "salvage", "repair epochs", "repair plan", "repair"}

type requestKey struct{}

func acceptFolders(a *console.App, cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		acceptFolders(a, sub)
	}
	run := cmd.RunE
	if cmd.Flags().Lookup("broker") == nil || slices.Contains(convertedVerbs, verbName(cmd)) {
		return
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r, err := readRequest(cmd, args)
		if err != nil {
			return err
		}
		typed := len(r.Stated)
		if err := r.Open(a); err != nil {
			return err
		}
		for _, s := range r.Stated[typed:] {
			if err := cmd.Flags().Set(string(s.Flag), s.Value); err != nil {
				return err
			}
		}
		cmd.SetContext(context.WithValue(cmd.Context(), requestKey{}, r))
		return run(cmd, r.Paths)
	}
}

func contextOf(cmd *cobra.Command) context.Context {
	return cmp.Or(cmd.Context(), context.Background())
}

func requestOf(cmd *cobra.Command) *request.Request {
	if r, ok := contextOf(cmd).Value(requestKey{}).(*request.Request); ok {
		return r
	}
	if cmd.Use == "" {
		return new(request.Request)
	}
	r, _ := readRequest(cmd, nil) // the parser has checked the values
	return r
}

func requestOn(cmd *cobra.Command, args []string) *request.Request {
	r := requestOf(cmd)
	r.Paths = args
	return r
}

func oldOpenCase(a *console.App, cmd *cobra.Command, c *logdir.Case, args []string, in *input.Options, opt incident.Options) (*session, error) {
	return openCase(contextOf(cmd), a, requestOn(cmd, args), c, in, opt)
}

func oldLoadInputs(a *console.App, cmd *cobra.Command, args []string, in *input.Options, judge *judgeOptions) (*logdir.Case, incident.Options, error) {
	opt, err := judge.options(cmd)
	if err != nil {
		return nil, opt, err
	}
	r := requestOf(cmd)
	isView := cmd.Name() == "loss" || cmd.Name() == "diff"
	if !isView || r.Folder != nil || r.Shard.Count > 0 {
		in = &input.Options{Brokers: in.Brokers}
	}
	c, err := input.DiscoverSelected(a, args, in)
	return c, opt, err
}

func (o *judgeOptions) options(cmd *cobra.Command) (incident.Options, error) {
	r := *requestOf(cmd)
	if o.unfilteredLogs {
		r.Input = input.Options{}
	}
	opt, err := r.Options(cmd.Context(), appOf(cmd))
	opt.All, opt.Release = o.all, broker.Version(o.release)
	return opt, err
}

// appKey finds the app in a command's context.
type appKey struct{}

// appOf returns the app that runs cmd.
func appOf(cmd *cobra.Command) *console.App {
	if ctx := cmd.Context(); ctx != nil {
		if a, ok := ctx.Value(appKey{}).(*console.App); ok {
			return a
		}
	}
	return &console.App{}
}

func bindInputFlags(o *input.Options, f *pflag.FlagSet) {
	f.Var(&o.Brokers, "broker", "broker id of a directory without meta.properties (repeatable)")
	f.Var(&o.Topics, "topic", "only topics that match, such as 'orders*' (repeatable)")
	f.Var(&o.Partitions, "partition", "only partitions that match by number or name, such as 3 or 'orders-*' (repeatable)")
}

// bindManifestFlag is for verbs whose answer is kept as evidence.
func bindManifestFlag(o *input.Options, f *pflag.FlagSet) {
	f.StringVar(&o.Manifest, "manifest", "", "first verify the PATHs against this `FILE` from kafsck manifest, and cite it in the output; exit code 4 if they differ")
}

// judgeOptions steer the judgement.
type judgeOptions struct {
	leaders          request.Leaders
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
	addLeaderFlag(f)
	f.Var(new(brokerIDsFlag), "dead", "this broker's or controller's disks are gone for good, so the steps go on without them (repeatable)")
	addCommandConfigFlag(f)
}

func (o *judgeOptions) addGradeFlags(f *pflag.FlagSet) {
	f.IntVar(&o.minISR, "min-isr", 0, "`N` is min.insync.replicas in the brokers' server.properties, which the metadata does not show")
	f.Var(&o.serverProperties, "server-properties", serverPropertiesHelp)
	f.Var(&o.acks, "acks", "`FILE` or folder of acknowledged records: JSON Lines with topic, partition, offset, and timestamp or value (repeatable)")
	f.BoolVar(&o.acksComplete, "acks-complete", false, "the --acks file is complete, so records that it does not list were not acknowledged")
	o.addStoppedFlag(f)
	o.addServerLogFlags(f)
	o.addKnownFlag(f)
}

func (o *judgeOptions) addStoppedFlag(f *pflag.FlagSet) {
	f.Bool("stopped", false, "all brokers were down when they were copied; treat those without a clean shutdown as crashed")
	f.Var(new(brokerIDsFlag), "down", "this broker was down when it was copied, whatever the metadata say, and needs a start (repeatable)")
	f.Var(new(brokerIDsFlag), "running", "this broker was running when it was copied, although the files do not show that (repeatable)")
	f.Var(new(brokerIDsFlag), "freed", "space has been freed on this broker, which a full disk had stopped (repeatable)")
	f.Var(new(brokerIDsFlag), "new-disk", "the empty log directory of this broker is on a new disk, and the old one is gone for good (repeatable)")
	f.StringArray("gone", nil, "no disk has a directory of this `PARTITION` any more, so its records count as lost (a list or a pattern; repeatable)")
	f.StringArray("retired-id", nil, "no producer uses this transactional `ID` any more, so it does not matter that its markers are rejected (repeatable)")
	f.Bool("no-outage", false, "do not stop a running broker to extend replicas; their records are exported and restored instead")
	f.Var(new(input.FileList), "saved", "an export `FILE` that has lost records; the steps then restore it, and ask only for the records that it lacks (repeatable)")
	f.Var(new(input.FileList), "applied", "a plan `FILE` that has been applied, while its brokers are still down; the steps then include those that it left (repeatable)")
}

func (o *judgeOptions) addKnownFlag(f *pflag.FlagSet) {
	f.Var(&o.known, "known", "`FILE` of known losses, which then do not affect the exit code: a kafsck-restore receipt, earlier loss --json output, or the folder of an incident (repeatable)")
}

func (o *judgeOptions) addServerLogFlags(f *pflag.FlagSet) {
	f.Var(&o.serverLogs, "server-log", "a broker's server.log, or a folder of such logs; use ID=FILE if the log does not show the broker id (repeatable)")
	f.StringVar(&o.serverLogZone, "server-log-zone", "UTC", "time `ZONE` for --server-log timestamps that have none, such as +02:00 or Europe/Berlin")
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

// bindMaxTimeoutFlag is for the verbs that report hanging transactions.
func bindMaxTimeoutFlag(cmd *cobra.Command, o *judgeOptions) {
	if cmd.Flags().Lookup("server-properties") == nil {
		cmd.Flags().Var(&o.serverProperties, "server-properties", serverPropertiesHelp)
	}
	cmd.Flags().Var(new(durationFlag(incident.MaxTransactionTimeout)), string(statement.MaxTimeout), "the brokers' transaction.max.timeout.ms, as a `DURATION`")
}

func bindRemoteSegmentsFlag(cmd *cobra.Command, value *input.RemoteListFlag) {
	cmd.Flags().Var(value, "remote-segments", "a partition's remote segments, if __remote_log_metadata is not among the inputs: "+
		"the leader epoch index of the newest one, or a JSON list with startOffset, endOffset and epochs (repeatable)")
}

// oldJudging returns the RunE of a verb that has nothing to do before its inputs are loaded.
func oldJudging[O any](a *console.App, in *input.Options, judge *judgeOptions, o O,
	run func(context.Context, *console.App, *cobra.Command, *logdir.Case, []string, O, incident.Options) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		c, opt, err := oldLoadInputs(a, cmd, args, in, judge)
		if err != nil {
			return err
		}
		return run(cmd.Context(), a, cmd, c, args, o, opt)
	}
}
