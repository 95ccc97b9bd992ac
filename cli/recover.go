package cli

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"kafsck/cli/agent"
	"kafsck/cli/collect"
	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/recovery"
	"kafsck/cli/remote"
	"kafsck/cli/request"
	"kafsck/cli/statement"
	"kafsck/internal/exit"
	"kafsck/internal/visible"
)

type recoverOptions struct {
	recovery.Options
	via, operation, nodeBinary string
	// typed are the words of the flags that are no statements, for the command that goes on.
	typed []string
}

func newRecoverCommand(a *console.App) *cobra.Command {
	o := &recoverOptions{}
	cmd := &cobra.Command{
		Use:   "recover FOLDER --nodes FILE",
		Short: "Take all steps of a recovery over ssh, and ask before each change",
		Long: `Collect evidence from all nodes into the incident's FOLDER, keep the records in danger,
repair, restore, close the incident and write the postmortem. You confirm each change,
and start and stop the nodes and applications. Run it again at any time to go on.
Each line of FILE has a host and its log directories, separated by spaces. List every
broker and controller, or a ZooKeeper server with its dataDir and dataLogDir. A line may
also name server logs or their folder; otherwise those of the running broker are used.

--via is split into words, {} stands for the host, and one shell command is appended.
It has to pass on standard input, ask for no password, and run as Kafka's user or root.
If a node lacks this version of kafsck, recover offers to copy itself there.

Without a terminal, it ends where it needs a person. "kafsck FOLDER" prints the same
steps for taking them by hand. The folder remembers the nodes and your statements, but
neither --via nor --bootstrap-server.` + exitHelp(
			"0  the cluster is healthy, or the incident is closed",
			"1  the next step needs a person",
			"2  a node or the cluster failed, or the steps make no progress",
			"4  a patch or the restore was refused, or another run is using FOLDER"),
		Example: `  kafsck recover incident-1 --nodes nodes.txt --bootstrap-server kafka-1:9092
  kafsck recover incident-1 --nodes nodes.txt --via 'ssh {} sudo -n -u kafka'
  kafsck recover incident-1 --nodes pods.txt --via 'kubectl exec -i {} -- sh -c'`,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.typed = typedFlags(cmd.Flags(), "nodes", "via", "node-binary", "bootstrap-server", "yes", quickFlag)
			return runVerb(a, cmd, args, o, runRecover)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.NodesFile, "nodes", "", "`FILE` with a line for each node: HOST LOGDIR...")
	f.StringVar(&o.via, "via", remote.DefaultVia, "the `COMMAND` that reaches the host {}")
	f.StringVar(&o.nodeBinary, "node-binary", "", "the `FILE` of kafsck to copy to nodes of another platform")
	f.StringVar(&o.Bootstrap, "bootstrap-server", "", "`HOST:PORT` of one or more brokers, for watching the start and for the restore")
	f.BoolVar(&o.Yes, "yes", false, "confirm the changes that drop no record and involve no choice")
	f.BoolVar(&o.Quick, quickFlag, true, "read only the end of each log and its leader changes; --quick=false finds damage elsewhere too")
	f.StringVar(&o.operation, remote.ServeFlag, "", "answer a request of kafsck recover on standard input")
	f.Lookup(remote.ServeFlag).Hidden = true
	verdictFlags := pflag.NewFlagSet(verdictVerb, pflag.ContinueOnError)
	new(verdictOptions).addFlags(verdictFlags)
	for _, row := range statement.Table {
		if flag := verdictFlags.Lookup(string(row.Flag)); flag != nil && row.Lifetime != statement.ThisCommand {
			f.AddFlag(flag)
		}
	}
	f.Lookup(string(statement.CommandConfig)).Usage = "`FILE` with client properties for TLS or SASL"
	return cmd
}

func runRecover(ctx context.Context, a *console.App, r *request.Request, o *recoverOptions) (err error) {
	if o.operation != "" {
		return agent.Serve(ctx, a, o.operation)
	}
	if len(r.Paths) != 1 || r.Paths[0] == "" {
		return exit.Usagef("kafsck recover needs one FOLDER for the incident, which may be new").Hint("kafsck recover incident-1 --nodes FILE")
	}
	if err := r.RefuseConflicts(); err != nil {
		return err
	}
	if o.Via, err = remote.ParseVia(o.via); err != nil {
		return exit.Usagef("--via: %v", err).Hint("give the command that reaches a host, such as --via 'ssh -l kafka {}'")
	}
	if o.nodeBinary != "" {
		if o.NodeBinary, err = remote.ReadBinary(o.nodeBinary); err != nil {
			return exit.Usagef("--node-binary: %v", err).Hint("give the file of this same kafsck for the nodes' platform")
		}
	}
	o.Folder = input.NotFlag(filepath.Clean(r.Paths[0]))
	o.Stated = r.Stated.Where(func(s statement.Statement) bool { return s.Flag != statement.Quick })
	o.QuickProbeBytes = quickProbeBytes()
	o.Verbs = nestedVerbs{resources: r.Resources.Words()}
	o.Again = visible.Command(slices.Concat([]string{"kafsck", "recover", o.Folder}, o.typed, r.Resources.Words(), o.Stated.Words())...)
	return recovery.Run(ctx, a, o.Options)
}

// typedFlags returns the words of those flags that were given.
func typedFlags(flags *pflag.FlagSet, names ...string) (words []string) {
	for _, name := range names {
		switch f := flags.Lookup(name); {
		case !f.Changed:
		case f.DefValue == "false" && !isOn(flags, name):
		case f.NoOptDefVal == "":
			words = append(words, "--"+name, f.Value.String())
		case f.NoOptDefVal == f.Value.String():
			words = append(words, "--"+name)
		default:
			words = append(words, "--"+name+"="+f.Value.String())
		}
	}
	return words
}

// nestedVerbs implements recovery.Verbs.
type nestedVerbs struct{ resources []string }

func (v nestedVerbs) Execute(ctx context.Context, a *console.App, args []string) error {
	return execute(ctx, a, slices.Concat(args, v.resources))
}

func (nestedVerbs) Tails(ctx context.Context, a *console.App, folder string, leaders []string) ([]collect.Request, error) {
	var named request.LeaderIDs
	for _, value := range leaders {
		if err := named.Set(value); err != nil {
			return nil, err
		}
	}
	var o collect.Options
	err := readTails(ctx, a, folder, named, &o)
	return o.Ranges, err
}
